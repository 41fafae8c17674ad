/**
 * The mark of a name that a recovery has set back, because its latest state was on no online node. If the
 * bypassed voters return with that state, it is a fork, although the name descends from its record.
 */
import { toHex } from '../../base/bytes.ts'
import type { RefRecord } from './record.ts'

/** Metadata key. Its value is the epoch of the recovery, a space, and the end of the abandoned root. */
export const SET_BACK_MARK = 'recovered.without'
const ROOT_BYTES = 8

const endOf = (root: Uint8Array): string => toHex(root.subarray(-ROOT_BYTES))

export function setBackMarkOf({ epoch, root }: { epoch: number; root: Uint8Array }): string {
  return `${epoch} ${endOf(root)}`
}

/** Whether the record is from before the recovery of `best`, and has the state that was given up. */
export function isAbandonedState({ epoch, root }: RefRecord, best: RefRecord): boolean {
  if (root === undefined || epoch >= best.epoch) return false
  const [recovery, end] = best.metadata.find(({ key }) => key === SET_BACK_MARK)?.value.split(' ') ?? []
  return epoch < Number(recovery) && end === endOf(root)
}
