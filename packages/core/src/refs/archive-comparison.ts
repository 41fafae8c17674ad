/**
 * Anti-entropy for archived refs: range-based set reconciliation. A range is a prefix of ids, and its sum is
 * that of the digests of the entries that both nodes must store. One node descends into the ranges whose
 * sums differ, and both exchange the entries that differ. Down to a slot the sums are in memory, so a
 * comparison reads only the slots that differ, and its traffic follows the differences.
 */
import {
  type Codec,
  type Decoded,
  hex,
  list,
  struct,
  tagged,
  tagsOf,
  text,
  union,
  varint
} from '../base/codec.ts'
import { SHA256_BYTES } from '../base/crypto.ts'
import type { Random } from '../base/random.ts'
import type { Task } from '../base/task.ts'

/** Sums have 48 bits, so that adding two is exact. */
const SUM_DIGITS = 12
const SUM_MODULUS = 16 ** SUM_DIGITS
const SLOT_DIGITS = 4
const DIGITS = [...'0123456789abcdef']
/** The longest prefix. Ids are hashes, so no honest range of that length has many. */
const PREFIX_DIGITS_MAX = 16
/** Ranges per request. */
const RANGES_MAX = 32
/** A range with so few refs is listed: that costs about as much as two more levels of sums. */
const LISTED_MAX = 12
/** The same for a requester that has none of them. */
const LISTED_TO_EMPTY_MAX = 512
/** Entries per exchange. Verifying their signatures takes about 15 ms. */
export const EXCHANGED_MAX = 64
/** Requests in a row that lead to no change, after which a comparison ends. Writes in flight cause those. */
const FRUITLESS_MAX = 128

const item = struct({ id: hex(SHA256_BYTES), digest: hex(8) })
export type ArchivedItem = Decoded<typeof item>

const SUMMARIES = {
  sums: tagged(0, { sums: list(varint, DIGITS.length) }),
  items: tagged(1, { items: list(item, LISTED_TO_EMPTY_MAX) })
}
export const rangeRequestCodec = list(struct({ prefix: text(PREFIX_DIGITS_MAX), sum: varint }), RANGES_MAX)
export const rangeSummariesCodec: Codec<RangeSummary[]> = list(
  union(SUMMARIES, tagsOf(SUMMARIES)),
  RANGES_MAX
)

/** A range, with the requester's sum. */
export type RangeRequest = Decoded<typeof rangeRequestCodec>[number]
/** The sums of a range's sixteen parts, or its refs. */
export type RangeSummary = { type: 'sums'; sums: number[] } | { type: 'items'; items: ArchivedItem[] }

export const sumOfDigest = (digest: string): number => Number.parseInt(digest.slice(0, SUM_DIGITS), 16)

/** @param change may be negative */
export const addToSum = (sum: number, change: number): number => (sum + change + SUM_MODULUS) % SUM_MODULUS

/** The part of this node's archive that one peer must store too. */
export interface SharedArchive {
  /** The sum of the slots from `first` up to, but without, `end`. They have a common prefix. */
  sumOfSlots(first: number, end: number): number
  /** The refs whose ids begin with a prefix that names at least a slot. */
  items(prefix: string): Task<ArchivedItem[]>
}

export interface ComparisonPorts {
  readonly shared: SharedArchive
  readonly random: Random
  /** Has the peer call `summarizeRanges`. */
  query(ranges: RangeRequest[]): Task<RangeSummary[]>
  /** Sends the entries of these refs, and merges the peer's. Returns whether either node has learned any. */
  exchange(ids: string[]): Task<boolean>
}

/** `equal`: no range differed. `repaired`: some did, and an entry has changed. */
export type ComparisonResult = 'equal' | 'repaired' | 'unchanged'

export function* compareArchives(ports: ComparisonPorts): Task<ComparisonResult> {
  const { shared, random } = ports
  const pending: RangeRequest[] = [{ prefix: '', sum: totalSum(shared) }]
  let result: ComparisonResult = 'equal'
  for (let fruitless = 0; pending.length > 0 && fruitless < FRUITLESS_MAX; fruitless++) {
    const ranges = pending.splice(-RANGES_MAX)
    const summaries = yield* ports.query(ranges)
    const differing: string[] = []
    for (const [index, { prefix }] of ranges.entries()) {
      const theirs = summaries[index]
      if (theirs?.type === 'sums' && prefix.length < PREFIX_DIGITS_MAX)
        pending.push(...differingParts(prefix, yield* partSums(shared, prefix), theirs.sums, random))
      else if (theirs?.type === 'items' && prefix.length >= SLOT_DIGITS)
        differing.push(...differingIds(yield* shared.items(prefix), theirs.items))
    }
    if (result === 'equal' && pending.length + differing.length > 0) result = 'unchanged'
    while (differing.length > 0) {
      if (!(yield* ports.exchange(differing.splice(0, EXCHANGED_MAX)))) continue
      result = 'repaired'
      fruitless = 0
    }
  }
  return result
}

/** The answer to a peer's request. A prefix that is not hexadecimal has no refs. */
export function* summarizeRanges(
  shared: SharedArchive,
  ranges: readonly RangeRequest[]
): Task<RangeSummary[]> {
  const summaries: RangeSummary[] = []
  for (const { prefix, sum } of ranges) {
    if (!/^[0-9a-f]*$/.test(prefix)) summaries.push({ type: 'items', items: [] })
    else if (prefix.length < SLOT_DIGITS) summaries.push({ type: 'sums', sums: slotSums(shared, prefix) })
    else {
      const items = yield* shared.items(prefix)
      const isListed = items.length <= (sum === 0 ? LISTED_TO_EMPTY_MAX : LISTED_MAX)
      summaries.push(isListed ? { type: 'items', items } : { type: 'sums', sums: itemSums(items, prefix) })
    }
  }
  return summaries
}

export function totalSum(shared: SharedArchive): number {
  return slotSums(shared, '').reduce(addToSum, 0)
}

function* partSums(shared: SharedArchive, prefix: string): Task<number[]> {
  return prefix.length < SLOT_DIGITS
    ? slotSums(shared, prefix)
    : itemSums(yield* shared.items(prefix), prefix)
}

function slotSums(shared: SharedArchive, prefix: string): number[] {
  const first = Number.parseInt(prefix.padEnd(SLOT_DIGITS, '0'), 16)
  const slotsPerPart = 16 ** (SLOT_DIGITS - prefix.length - 1)
  return DIGITS.map((_, part) =>
    shared.sumOfSlots(first + part * slotsPerPart, first + (part + 1) * slotsPerPart)
  )
}

function itemSums(items: readonly ArchivedItem[], prefix: string): number[] {
  const sums = DIGITS.map(() => 0)
  for (const { id, digest } of items) {
    const part = Number.parseInt(id.charAt(prefix.length), 16)
    sums[part] = addToSum(sums[part] as number, sumOfDigest(digest))
  }
  return sums
}

/** They begin at a random part, so that ranges which always differ hide no others. */
function differingParts(prefix: string, ours: number[], theirs: number[], random: Random): RangeRequest[] {
  const start = Math.floor(random() * DIGITS.length)
  return DIGITS.flatMap((_, offset) => {
    const part = (start + offset) % DIGITS.length
    const sum = ours[part] as number
    return sum === theirs[part] ? [] : { prefix: prefix + DIGITS[part], sum }
  })
}

function differingIds(ours: readonly ArchivedItem[], theirs: readonly ArchivedItem[]): string[] {
  const linesOf = (items: readonly ArchivedItem[]) =>
    new Set(items.map(({ id, digest }) => `${id} ${digest}`))
  const lines = linesOf(ours).symmetricDifference(linesOf(theirs))
  return [...new Set(lines.values().map((line) => line.slice(0, 2 * SHA256_BYTES)))]
}
