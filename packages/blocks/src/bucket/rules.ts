/**
 * Rules of a bucket write: from the bucket's state and one caller's request to a refusal or plain key
 * changes. The rules run again after every conflict, so they depend on their arguments alone.
 */
import type { CairnError } from '@cairn/core'
import type { StoredObject } from './object.ts'
import { type Condition, type MadeChange, settle } from './preconditions.ts'

export type RequestedChange = MadeChange & Condition

export interface BucketView {
  get(key: string): Promise<StoredObject | undefined>
  /** The first objects with the prefix, in key order. `after` is an exclusive lower bound. */
  range(options: { prefix: string; after?: string; limit: number }): Promise<readonly StoredObject[]>
}

export type Decision =
  | { type: 'accepted'; changes: readonly MadeChange[] }
  | { type: 'refused'; error: CairnError }

/** @param view includes the changes of earlier callers in the same commit */
export async function decide(
  view: BucketView,
  requested: readonly RequestedChange[],
  _nowMs: number
): Promise<Decision> {
  const { changes, refused } = await settle([requested], view.get)
  return refused[0] === undefined ? { type: 'accepted', changes } : { type: 'refused', error: refused[0] }
}

/** True if the request only frees space, so that a full cluster accepts it. */
export function isRemoval(requested: readonly RequestedChange[]): boolean {
  return requested.every(({ object }) => object === undefined)
}

/** True if the request can fail with PRECONDITION_FAILED. */
export function isConditional(requested: readonly RequestedChange[]): boolean {
  return requested.some(({ ifMatch, ifNoneMatch }) => ifMatch !== undefined || ifNoneMatch !== undefined)
}
