/** The size of names without deduplication, from the cumulative sizes in the links of their roots. */
import { linksOf } from '@cairn/blocks'
import { CairnError, isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import { pinOf } from '../claims/pin-record.ts'
import { rootsOfView } from '../claims/trees.ts'
import type { Shell } from '../shell/shell.ts'

/**
 * A name's root that is also pinned counts once, because a backup's name points to its newest state. Too low
 * where links have no sizes, as in DAG-CBOR, or a root cannot be read.
 */
export async function logicalSizeOf(
  { reads }: Pick<Shell, 'reads'>,
  refs: readonly RefRecordView[],
  signal: AbortSignal | undefined
): Promise<number> {
  const pinned = new Set(refs.flatMap((ref) => (pinOf(ref) ? rootsOfView(ref).map(String) : [])))
  const isCounted = (ref: RefRecordView, root: CID) => pinOf(ref) !== undefined || !pinned.has(`${root}`)
  let total = 0
  for (const root of refs.flatMap((ref) => rootsOfView(ref).filter((one) => isCounted(ref, one)))) {
    try {
      const bytes = await reads.get(root, signal)
      total += linksOf(root, bytes).reduce((sum, { size = 0 }) => sum + size, bytes.length)
    } catch (error) {
      if (!isUnreadable(error) && !CairnError.is(error, 'BAD_DAG')) throw error // the walk reports these
    }
  }
  return total
}
