/**
 * Comparison of the refs that two nodes share: one digest of all, then digests of ranges, then a list of the
 * ranges that differ, then the records that differ. Few refs, or many differences, are listed whole in pages.
 */
import type { PeerId } from '../base/block.ts'
import { createLru, type Lru } from '../base/lru.ts'
import type { Holders } from '../placement/holders.ts'
import { REF_PAGE, REF_RANGES, type RefMessage } from './messages.ts'
import { writeEntry } from './rules/entry.ts'
import {
  idsAfter,
  idsIn,
  itemsOf,
  rangeDigests,
  type SharedRefs,
  sharedWith,
  totalDigest
} from './shared-refs.ts'
import { digestOf, type RefTable, storedRef } from './table.ts'

/** Refs sent or requested per round. The next round finds the rest. */
const ROUND_MAX = 64
/** A ref that a peer keeps leaving out of its list is exchanged at doubling intervals, up to these rounds. */
const UNLISTED = { roundsMax: 16, refsMax: 16_384 }
/** Up to this many refs are listed at once. The digests of their ranges would save little. */
const LISTED_AT_ONCE_MAX = 128
const BEFORE_FIRST_ID = '0'.repeat(64)

export type ComparisonMessage = RefMessage & {
  type: 'ref-compare' | 'ref-ranges' | 'ref-range-list' | 'ref-page' | 'ref-next' | 'ref-want'
}
type Items = readonly { id: string; digest: string }[]

export interface Comparisons {
  readonly shared: Map<PeerId, SharedRefs>
  /** The rounds in which a peer has not listed one version of a ref. */
  readonly unlisted: Lru<string, number>
}

export interface ComparisonContext {
  holders: Holders
  hasArchive?(peer: PeerId): boolean
}

export function createComparisons(): Comparisons {
  return { shared: new Map(), unlisted: createLru({ max: UNLISTED.refsMax }) }
}

/** The first message of a round. Undefined if the peer shares no ref with this node. */
export function startComparison(
  state: Comparisons,
  table: RefTable,
  context: ComparisonContext,
  peer: PeerId
): ComparisonMessage | undefined {
  const shared = sharedWith(state.shared, table, context.holders, peer, context.hasArchive?.(peer))
  if (shared.size === 0) return undefined
  return { type: 'ref-compare', digest: totalDigest(shared, formOf(shared)) }
}

/** Returns the replies. */
export function onComparisonMessage(
  state: Comparisons,
  table: RefTable,
  context: ComparisonContext,
  from: PeerId,
  message: ComparisonMessage
): RefMessage[] {
  if (message.type === 'ref-want') return message.ids.slice(0, ROUND_MAX).flatMap((id) => pushOf(table, id))
  const shared = sharedWith(state.shared, table, context.holders, from, context.hasArchive?.(from))
  switch (message.type) {
    case 'ref-compare': {
      const form = formOf(shared)
      if (totalDigest(shared, form) === message.digest) return []
      return [form === 'list' ? pageAfter(shared) : { type: 'ref-ranges', digests: rangeDigests(shared) }]
    }
    case 'ref-ranges':
      return listDifferingRanges(shared, message.digests)
    case 'ref-range-list': {
      const ours = [...new Set(message.ranges)].flatMap((range) => idsIn(shared, range))
      return exchange(state, table, { from, ours }, message.items)
    }
    case 'ref-next':
      return [pageAfter(shared, message.after)]
    case 'ref-page': {
      const { after, items, last } = message
      const upTo = last ? undefined : items.at(-1)?.id
      const replies = exchange(state, table, { from, ours: idsAfter(shared, after, { upTo }) }, items)
      return upTo === undefined ? replies : [...replies, { type: 'ref-next', after: upTo }]
    }
  }
}

const formOf = ({ size }: SharedRefs) => (size > LISTED_AT_ONCE_MAX ? 'tree' : 'list')

/** Lists as many as fit into a page. If most differ, the peer's pages repair more refs per round. */
function listDifferingRanges(shared: SharedRefs, theirs: readonly string[]): RefMessage[] {
  const differing = rangeDigests(shared).flatMap((digest, range) => (digest === theirs[range] ? [] : range))
  if (differing.length === 0) return []
  if (differing.length > REF_RANGES / 2 || differing.some((range) => idsIn(shared, range).length > REF_PAGE))
    return [{ type: 'ref-next', after: BEFORE_FIRST_ID }]
  const first = shared.nextRange
  const [ranges, ids] = [[] as number[], [] as string[]]
  for (const range of differing.sort((a, b) => Number(a < first) - Number(b < first))) {
    if (ids.length + idsIn(shared, range).length > REF_PAGE) break
    ranges.push(range)
    ids.push(...idsIn(shared, range))
    shared.nextRange = range + 1
  }
  return [{ type: 'ref-range-list', ranges, items: itemsOf(shared, ids) }]
}

function pageAfter(shared: SharedRefs, after?: string): RefMessage {
  const ids = idsAfter(shared, after, { count: REF_PAGE + 1 })
  return {
    type: 'ref-page',
    after,
    items: itemsOf(shared, ids.slice(0, REF_PAGE)),
    last: ids.length <= REF_PAGE
  }
}

/**
 * Exchanges the refs that are missing or differ on either side. This includes refs that only one side
 * considers shared: after a partition a node may have an old record that names none of the current voters.
 * Those differ for as long as the placements do, so their exchange backs off.
 */
function exchange(
  { unlisted }: Comparisons,
  table: RefTable,
  { from, ours }: { from: PeerId; ours: readonly string[] },
  items: Items
): RefMessage[] {
  const theirs = new Map(items.map(({ id, digest }) => [id, digest]))
  const isDue = (id: string): boolean => {
    const local = storedRef(table, id)
    if (local === undefined) return true
    const digest = digestOf(table, local)
    const key = `${from} ${id} ${digest}`
    if (theirs.has(id)) {
      unlisted.delete(key)
      return digest !== theirs.get(id)
    }
    const rounds = unlisted.get(key) ?? 0
    unlisted.set(key, rounds + 1)
    return isPowerOfTwo(rounds) || rounds % UNLISTED.roundsMax === 0
  }
  const differing: string[] = []
  for (const id of new Set([...theirs.keys(), ...ours]))
    if (differing.length < ROUND_MAX && isDue(id)) differing.push(id)
  if (differing.length === 0) return []
  return [...differing.flatMap((id) => pushOf(table, id)), { type: 'ref-want', ids: differing }]
}

const isPowerOfTwo = (n: number): boolean => (n & (n - 1)) === 0

function pushOf(table: RefTable, id: string): RefMessage[] {
  const local = storedRef(table, id)
  return local === undefined ? [] : [{ type: 'ref-push', token: undefined, entry: writeEntry(local.entry) }]
}
