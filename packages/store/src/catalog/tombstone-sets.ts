/**
 * Intern table of tombstone sets, by id. Blocks that are deleted together have the same tombstones, which the
 * slot cache then stores once.
 */
import { isUnchanged } from '@cairn/core'
import type { Fingerprinted } from './slot-digest.ts'

export type Ending = Pick<Fingerprinted, 'replicas' | 'claims'>

/** Number of most recent sets retained. A long deletion adds one per second. */
const ENDINGS_MAX = 1_024
/** Larger sets are not retained, which bounds the table at 1 MB. */
const CLAIMS_MAX = 4
const NOT_KEPT = 0

export class TombstoneSets {
  readonly #byNumber = new Map<number, Ending>()
  #last = NOT_KEPT

  numberOf({ replicas, claims }: Ending): number {
    if (claims.length > CLAIMS_MAX) return NOT_KEPT
    const last = this.#byNumber.get(this.#last)
    const isSame =
      last?.replicas === replicas &&
      isUnchanged(last.claims, claims) &&
      claims.every(({ tombstonedAtS }, i) => tombstonedAtS === last.claims[i]?.tombstonedAtS)
    if (isSame) return this.#last
    this.#byNumber.set(++this.#last, { replicas, claims })
    this.#byNumber.delete(this.#last - ENDINGS_MAX)
    return this.#last
  }

  /** Undefined if the set is no longer retained. */
  of(number: number): Ending | undefined {
    return this.#byNumber.get(number)
  }
}
