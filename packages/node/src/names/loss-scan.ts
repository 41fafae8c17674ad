/**
 * Walk of a name's trees that finds their lost blocks. No block is checked twice, and no leaf is read. Only
 * the lost blocks are held in memory.
 */
import { keyOf } from '@cairn/blocks'
import type { PeerId } from '@cairn/core'
import { type LostBlocks, NO_LOST_BLOCKS, withLostBlock } from '@cairn/core/internal'
import type { ScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { cidSet } from '../base/cid-set.ts'
import { isLeaf, NOTHING } from '../blocks/dag.ts'
import { isLost, type LostBlocksDeps, lostAmong } from '../blocks/lost-blocks.ts'
import { addNew, walkTrees } from '../blocks/tree-walk.ts'
import { withScratchSet } from '../home/scratch.ts'
import type { Shell } from '../shell/shell.ts'

export type LossScanDeps = LostBlocksDeps & Pick<Shell, 'home'>

/** Leaves that the other nodes are asked about at a time. */
const LEAVES_AT_ONCE = 2_048
/** Prefixes of entries in the scratch set. */
const [FOUND, VISITED] = ['01', '02']

export interface LossScan {
  /** Walks trees that the name retains. @throws as `lostAmong` does */
  add(roots: readonly CID[]): Promise<void>
  /** Walks other trees. Their missing blocks may have been collected, so they are not counted. */
  addOthers(roots: readonly CID[]): Promise<void>
  /** Those of the blocks that are in none of the walked trees. */
  outside(cids: readonly CID[]): Promise<CID[]>
  isLost(cid: CID): boolean
  count(): number
  /** The lost blocks of all walked trees. */
  lost(): LostBlocks
}

interface ScanOptions {
  gone?: readonly PeerId[] | undefined
  signal?: AbortSignal | undefined
}

export function withLossScan<T>(
  shell: LossScanDeps,
  options: ScanOptions,
  work: (scan: LossScan) => Promise<T>
) {
  return withScratchSet(shell.home.path, (set) => work(createLossScan(shell, set, options)))
}

function createLossScan(shell: LossScanDeps, set: ScratchSet, { gone, signal }: ScanOptions): LossScan {
  const lost = cidSet()
  let summary = NO_LOST_BLOCKS
  let count = 0
  const addLost = (cid: CID): void => {
    if (lost.add(cid)) summary = withLostBlock(summary, keyOf(cid))
  }
  const entryOf = (cid: CID) => FOUND + keyOf(cid)
  const read = (cid: CID) =>
    shell.reads.get(cid, signal).catch(async (error: unknown) => {
      if (!(await isLost(shell, cid, error, gone))) throw error
      addLost(cid)
      return NOTHING
    })
  const walk = async (roots: readonly CID[]): Promise<void> => {
    let leaves: CID[] = []
    const check = async (): Promise<void> => {
      signal?.throwIfAborted()
      for (const cid of await lostAmong(shell, leaves.splice(0, LEAVES_AT_ONCE), gone)) addLost(cid)
    }
    for await (const found of walkTrees(roots, { visited: set, prefix: VISITED, read })) {
      const cids = found.map(({ cid }) => cid)
      leaves = leaves.concat((await addNew(set, cids, entryOf)).filter(isLeaf))
      while (leaves.length >= LEAVES_AT_ONCE) await check()
    }
    await check()
  }
  return {
    async add(roots) {
      const before = lost.size
      await walk(roots)
      count += lost.size - before
    },
    addOthers: walk,
    async outside(cids) {
      const isFound = await set.has(cids.map(entryOf))
      return cids.filter((_, i) => !isFound[i])
    },
    isLost: (cid) => lost.has(cid),
    count: () => count,
    lost: () => summary
  }
}
