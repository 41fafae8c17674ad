/**
 * Batch: the requests of several callers on one node, committed atomically. Its outcome is stored as bits in
 * the bucket's deduplication table, so a batch that is sent again gets its original answer.
 */
import { CairnError } from '../base/errors.ts'
import { fromRefName } from '../refs/rules/name.ts'
import type { BatchStamp, RefVersion } from './dedup.ts'
import type { BatchOutcome, BucketRecord, RequestTraits } from './ports.ts'

export interface WriteBatch<Request> extends BatchStamp {
  /** Another copy may be in flight, so the batch is recorded even if it changes nothing. */
  readonly resent: boolean
  readonly callers: readonly Request[]
}

/** `expired`: the batch's base is too old, and no copy that went this way was applied. */
export type BatchReply =
  | { type: 'committed'; outcome: BatchOutcome; version: RefVersion }
  | { type: 'expired' }
  | { type: 'failed'; error: CairnError }

/** `interrupted`: the log has ended under the batch, which must be committed again as a copy. */
export type CommitReply = BatchReply | 'interrupted'

/** Conditional callers per batch. Each takes one bit in the deduplication table. */
export const CONDITIONAL_CALLERS_MAX = 50
/** Callers per batch. At up to four bits each, their outcomes fit into the table's 512 characters. */
export const CALLERS_MAX = 400
/** Set if the bits below it cannot express the outcome. The palette above it does. */
const EXTENDED = 1n << BigInt(CONDITIONAL_CALLERS_MAX + 1)
/** Bits of the palette, which is the set of the kinds that occur. */
const PALETTE_BITS = 16n
/** Stored by index, so new kinds go at the end. */
const KINDS = [
  [undefined, ''],
  ['FULL', 'the cluster is full'],
  ['PRECONDITION_FAILED', 'the precondition failed'],
  ['OBJECT_LOCKED', 'it is locked'],
  ['QUOTA_EXCEEDED', "the bucket's quota is used up"],
  ['CLOCK_UNCONFIRMED', 'the other nodes have not confirmed the time'],
  ['BAD_REQUEST', 'the request is not valid for this bucket'],
  ['TOO_LARGE', 'its attributes are too large'],
  ['enabled', ''],
  ['suspended', ''],
  ['DATA_LOST', 'the key is in a lost range, so its condition cannot be checked']
] as const
const FULL_HINT = 'delete objects, add capacity, or empty the trash: cairn trash purge --all'
const [APPLIED, FULL, PRECONDITION_FAILED] = [0, 1, 2]

/** Bit 0: the cluster was full, so only removals were applied. Then one bit per conditional caller. */
export function outcomeBits<R>(
  traits: RequestTraits<R>,
  callers: readonly R[],
  outcome: BatchOutcome
): bigint {
  const codes = outcome.map((one) => (typeof one === 'object' ? one.code : one))
  const kinds = codes.map((one) => KINDS.findIndex(([code]) => code === one))
  let bits = kinds.includes(FULL) ? 1n : 0n
  let bit = 1n
  for (const [i, request] of callers.entries()) {
    if (!traits.isConditional(request)) continue
    if (kinds[i] !== APPLIED) bits |= 1n << bit
    bit++
  }
  if (kindsOfBits(traits, callers, bits).every((kind, i) => kind === kinds[i])) return bits
  return bits + EXTENDED + 2n * EXTENDED * encodePalette(kinds)
}

/** Undefined if the outcome was not recorded in full. */
export function outcomeFromBits<R>(
  traits: RequestTraits<R>,
  callers: readonly R[],
  bits: bigint
): BatchOutcome | undefined {
  const kinds =
    bits < EXTENDED
      ? kindsOfBits(traits, callers, bits)
      : decodePalette(bits / (2n * EXTENDED), callers.length)
  if (kinds.length !== callers.length || kinds.some((kind) => kind >= KINDS.length)) return undefined
  return kinds.map((kind) => {
    const [code, why] = KINDS[kind] ?? []
    if (code === 'enabled' || code === 'suspended') return code
    const hint = kind === FULL ? FULL_HINT : 'read the object again and retry'
    return code && CairnError.from({ code, message: `the object was not changed: ${why}`, hint })
  })
}

function kindsOfBits<R>(traits: RequestTraits<R>, callers: readonly R[], bits: bigint): number[] {
  let bit = 1n
  return callers.map((request) => {
    const isRefused = traits.isConditional(request) && ((bits >> bit++) & 1n) === 1n
    if ((bits & 1n) === 1n && !traits.isRemoval(request)) return FULL
    return isRefused ? PRECONDITION_FAILED : APPLIED
  })
}

const widthOf = (palette: readonly number[]): bigint => BigInt(Math.ceil(Math.log2(palette.length)))

/** The palette, and above it each caller's index in it. Returns 0 if a kind is unknown or does not fit. */
function encodePalette(kinds: readonly number[]): bigint {
  if (kinds.includes(-1) || kinds.length > CALLERS_MAX) return 0n
  const palette = [...new Set(kinds)].sort((a, b) => a - b)
  const width = widthOf(palette)
  const indexes = kinds.reduceRight((bits, kind) => (bits << width) | BigInt(palette.indexOf(kind)), 0n)
  return palette.reduce((bits, kind) => bits | (1n << BigInt(kind)), indexes << PALETTE_BITS)
}

function decodePalette(bits: bigint, callers: number): number[] {
  const palette = [...Array(Number(PALETTE_BITS)).keys()].filter((kind) => (bits >> BigInt(kind)) & 1n)
  if (palette.length === 0) return []
  const width = widthOf(palette)
  return Array.from({ length: callers }, (_, i) => {
    const index = BigInt.asUintN(Number(width), bits >> (PALETTE_BITS + width * BigInt(i)))
    return palette[Number(index)] ?? KINDS.length
  })
}

export function failedReply(cause: unknown): BatchReply {
  const error = CairnError.is(cause) ? cause : new CairnError('INTERNAL', `${cause}`, { cause })
  return { type: 'failed', error }
}

/** A copy of the batch may have been applied, so a definite refusal becomes "outcome unknown". */
export function inDoubt(name: string, reply: BatchReply): BatchReply {
  if (reply.type === 'committed') return reply
  return { type: 'failed', error: outcomeUnknown(name, reply.type === 'failed' ? reply.error : undefined) }
}

/** TOO_FEW_REPLICAS never promises that a write was not applied, so such a cause is returned as it is. */
export function outcomeUnknown(name: string, cause?: CairnError): CairnError {
  if (cause?.code === 'TOO_FEW_REPLICAS') return cause
  const why = cause?.message ?? 'its confirmation was lost'
  const message = `the outcome of the write to ${fromRefName(name)} is unknown: ${why}`
  const hint = 'read the object to see whether the write took effect'
  return new CairnError('TOO_FEW_REPLICAS', message, { hint, cause })
}

/** @param last the last version of a bucket that has existed */
export function noSuchBucket(name: string, last?: Pick<BucketRecord, 'expired'>): CairnError {
  const quoted = JSON.stringify(fromRefName(name))
  if (last?.expired === true)
    return new CairnError('NOT_FOUND', `the bucket ${quoted} has expired`, { hint: 'create it again' })
  return new CairnError('NOT_FOUND', `there is no bucket ${quoted}`, { hint: 'list the names: cairn ref ls' })
}
