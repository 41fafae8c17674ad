/**
 * Batch: the writes of several callers on one node, committed atomically. Its outcome is stored as bits in
 * the bucket's deduplication table, so a batch that is sent again gets its original answer.
 */
import { isConditional, isRemoval } from '@cairn/blocks'
import { type BatchStamp, CairnError, fromRefName, type RefVersion } from '@cairn/core'
import type { Change } from '../api/buckets.ts'

export interface Batch extends BatchStamp {
  /** Another copy may be in flight, so the batch is recorded even if it changes nothing. */
  readonly resent: boolean
  /** For each caller, the changes that are applied together. */
  readonly callers: readonly (readonly Change[])[]
}

/** For each caller, in order, why its changes were refused. Undefined if they were applied. */
export type Outcome = readonly (CairnError | undefined)[]

/** `expired`: the batch's base is too old, and no copy that went this way was applied. */
export type Reply =
  | { type: 'committed'; outcome: Outcome; version: RefVersion }
  | { type: 'expired' }
  | { type: 'failed'; error: CairnError }

/** Conditional callers per batch. Each takes one bit in the deduplication table. */
export const CONDITIONAL_CALLERS_MAX = 50

/** Bit 0: the cluster was full, so only removals were applied. Then one bit per conditional caller. */
export function outcomeBits({ callers }: Batch, outcome: Outcome): bigint {
  let bits = outcome.some((error) => error?.code === 'FULL') ? 1n : 0n
  let bit = 1n
  for (const [i, changes] of callers.entries()) {
    if (!isConditional(changes)) continue
    if (outcome[i] !== undefined) bits |= 1n << bit
    bit++
  }
  return bits
}

export function outcomeFromBits({ callers }: Batch, bits: bigint): Outcome {
  let bit = 1n
  return callers.map((changes) => {
    const isRefused = isConditional(changes) && ((bits >> bit++) & 1n) === 1n
    if ((bits & 1n) === 1n && !isRemoval(changes)) {
      return new CairnError('FULL', 'the object was not stored: the cluster is full', {
        hint: 'delete objects, or add capacity'
      })
    }
    if (!isRefused) return undefined
    return new CairnError('PRECONDITION_FAILED', 'the object was not changed: the precondition failed', {
      hint: 'read the object again and retry'
    })
  })
}

/** A copy of the batch may have been applied, so a definite refusal becomes "outcome unknown". */
export function inDoubt(name: string, reply: Reply): Reply {
  if (reply.type === 'committed') return reply
  const cause = reply.type === 'failed' ? reply.error : undefined
  // The sender handles WRONG_SECRET by committing the batch itself.
  if (cause?.code === 'TOO_FEW_REPLICAS' || cause?.code === 'WRONG_SECRET') return reply
  return { type: 'failed', error: outcomeUnknown(name, cause?.message ?? 'its confirmation was lost', cause) }
}

export function outcomeUnknown(name: string, why: string, cause?: CairnError): CairnError {
  const message = `the outcome of the write to ${fromRefName(name)} is unknown: ${why}`
  const hint = 'read the object to see whether the write took effect'
  return new CairnError('TOO_FEW_REPLICAS', message, { hint, cause })
}
