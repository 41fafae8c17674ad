/**
 * The claims of unclaimed blocks, by a number. What is removed together has the same ones, which are kept
 * once for all of it.
 */
import { isUnchanged } from '@cairn/core'
import type { Fingerprinted } from './slot-digest.ts'

export type Ending = Pick<Fingerprinted, 'replicas' | 'claims'>

/** The last so many are kept. A long removal needs one a second. */
const ENDINGS_MAX = 1_024
/** One with more claims is not kept, so that all take 1 MB at most. */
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
      claims.every(({ endedAtS }, i) => endedAtS === last.claims[i]?.endedAtS)
    if (isSame) return this.#last
    this.#byNumber.set(++this.#last, { replicas, claims })
    this.#byNumber.delete(this.#last - ENDINGS_MAX)
    return this.#last
  }

  /** Undefined if it is not kept any more. */
  of(number: number): Ending | undefined {
    return this.#byNumber.get(number)
  }
}
