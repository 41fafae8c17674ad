/**
 * The search of `recover` for the lost blocks of a name. It is the scan behind `status`, and in addition
 * proves each loss. Only the lost blocks are held in memory.
 */
import { cidOfKey, keyOf } from '@cairn/blocks'
import type { PeerId } from '@cairn/core'
import { type LostBlocks, NO_LOST_BLOCKS, withLostBlock } from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { cidSet } from '../base/cid-set.ts'
import { type BlockScanDeps, createBlockScan } from '../blocks/block-scan.ts'
import { type LostBlocksDeps, lostAmong } from '../blocks/lost-blocks.ts'
import { withScratchSet } from '../home/scratch.ts'
import type { Shell } from '../shell/shell.ts'

export type LossScanDeps = BlockScanDeps & LostBlocksDeps & Pick<Shell, 'home'>

/** Prefix of the walked blocks in the scratch set. The scan uses lower ones. */
const FOUND = '10'

export interface LossScan {
  /** Walks trees that the name retains. @throws as `lostAmong` does */
  add(roots: readonly CID[]): Promise<void>
  /** Walks other trees. Their missing blocks may have been collected, so they are not counted. */
  addOthers(roots: readonly CID[]): Promise<void>
  /** Those of the blocks that are in none of the walked trees. */
  outside(cids: readonly CID[]): Promise<CID[]>
  isLost(cid: CID): boolean
  /** Whether it is among the lost blocks of the retained trees. */
  isCounted(cid: CID): boolean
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
  const counted = cidSet()
  const addLost = (cid: CID, isRetained: boolean): void => {
    if (!lost.add(cid)) return
    summary = withLostBlock(summary, keyOf(cid))
    if (isRetained) counted.add(cid)
  }
  const entryOf = (cid: CID) => FOUND + keyOf(cid)
  const scan = createBlockScan({ ...shell, reads: shell.reads.uncached }, set, {
    signal,
    async confirmMissing(keys) {
      const cids = keys.map((key) => cidOfKey(key, 'raw'))
      return (await lostAmong(shell, cids, gone)).map(keyOf)
    },
    onGap(_reason, readError) {
      throw readError // with `confirmMissing`, a gap is a folder that exists and cannot be read now
    }
  })
  const walk = async (roots: readonly CID[], isRetained: boolean): Promise<void> => {
    for await (const blocks of scan.blocksBelow(roots, '')) {
      await set.add(blocks.map(({ cid }) => entryOf(cid)))
      for (const { cid, held } of blocks) if (!held) addLost(cid, isRetained)
    }
  }
  return {
    add: (roots) => walk(roots, true),
    addOthers: (roots) => walk(roots, false),
    async outside(cids) {
      const isFound = await set.has(cids.map(entryOf))
      return cids.filter((_, i) => !isFound[i])
    },
    isLost: (cid) => lost.has(cid),
    isCounted: (cid) => counted.has(cid),
    count: () => counted.size,
    lost: () => summary
  }
}
