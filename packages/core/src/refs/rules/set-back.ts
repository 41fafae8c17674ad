/**
 * A name that a recovery has set back, because its latest state was on no online node. If the
 * bypassed voters return with that state, it is a fork, although the name descends from its record.
 */
import { toHex } from '../../base/bytes.ts'
import type { Fields } from './fields.ts'
import { facetsOf } from './meaning.ts'
import type { RefRecord } from './record.ts'

const ROOT_BYTES = 8

const endOf = (root: Uint8Array): string => toHex(root.subarray(-ROOT_BYTES))

export function setBackOf({ epoch, root }: { epoch: number; root: Uint8Array }): Fields['setBack'] {
  return { epoch, rootEnd: endOf(root) }
}

/** Whether the record is from before the recovery of `best`, and has the state that was given up. */
export function isAbandonedState({ epoch, root }: RefRecord, best: RefRecord): boolean {
  if (root === undefined || epoch >= best.epoch) return false
  const { setBack } = facetsOf(best.metadata)
  return setBack !== undefined && epoch < setBack.epoch && setBack.rootEnd === endOf(root)
}
