/** Walk of a name's trees that finds their lost blocks. No block is visited twice, and no leaf is read. */
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { cidSet } from '../base/cid-set.ts'
import { isLeaf, NOTHING } from '../blocks/dag.ts'
import { isLost, lostAmong } from '../blocks/lost-blocks.ts'
import type { Shell } from '../shell/shell.ts'
import { createFound, findBelow } from './trees.ts'

/** Leaves that the other nodes are asked about at a time. */
const LEAVES_AT_ONCE = 2_048

export interface LossScan {
  /** Walks trees that the name retains. @throws as `lostAmong` does */
  add(roots: readonly CID[]): Promise<void>
  /** Walks other trees. Their missing blocks may have been collected, so they are not counted. */
  addOthers(roots: readonly CID[]): Promise<void>
  has(cid: CID): boolean
  isLost(cid: CID): boolean
  count(): number
}

export function createLossScan(
  shell: Shell,
  { gone, signal }: { gone?: readonly PeerId[] | undefined; signal?: AbortSignal | undefined }
): LossScan {
  const found = createFound()
  const lost = cidSet()
  let count = 0
  const get = (cid: CID) =>
    shell.reads.get(cid, signal).catch(async (error: unknown) => {
      if (!(await isLost(shell, cid, error, gone))) throw error
      lost.add(cid)
      return NOTHING
    })
  const walk = async (roots: readonly CID[]): Promise<void> => {
    const leaves: CID[] = []
    const check = async (): Promise<void> => {
      signal?.throwIfAborted()
      for (const cid of await lostAmong(shell, leaves.splice(0), gone)) lost.add(cid)
    }
    for (const root of roots)
      for await (const { cids } of findBelow(root, found, get))
        if (leaves.push(...cids.filter(isLeaf)) >= LEAVES_AT_ONCE) await check()
    await check()
  }
  return {
    async add(roots) {
      const before = lost.size
      await walk(roots)
      count += lost.size - before
    },
    addOthers: walk,
    has: (cid) => found.blocks.has(cid),
    isLost: (cid) => lost.has(cid),
    count: () => count
  }
}
