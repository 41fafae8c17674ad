/**
 * Incremental sweep for unclaimed blocks. The store is listed page by page, and each sweep visits only slots
 * that changed since the previous one began, so blocks waiting out their grace period cost nothing.
 * Only half of the table is for waiting. A larger backlog waits in the store, where the age of its tombstones
 * measures the grace period, so the size of the table does not limit the rate of collection.
 */
import { type BlockKey, type PeerId, SLOTS, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { isUnchanged, type Register } from '../claims/claim.ts'
import type { Copy } from './release.ts'
import type { TombstonedCopy } from './tombstones.ts'

const WAITING_MAX = LIMITS.endedKnown / 2
/** After an overflow, the listing resumes at this size of the table. */
const RESUME_SIZE = 0.75 * LIMITS.endedKnown
/** Pause after a page of a backlog whose blocks must mostly still wait, ms. */
const BACKLOG_PAGE_MS = 500

/**
 * Members whose recent queries showed the same claims, so that they need not be asked. Blocks that were
 * queried together share one object.
 */
interface AgreeingPeers {
  readonly sinceMs: number
  readonly ids: readonly PeerId[]
}

/** A locally stored unclaimed block. */
export interface UnclaimedBlock extends Copy {
  sinceMs: number
  alike: AgreeingPeers | undefined
  /** Its claims may have changed since the listing, so they must be read from the store. */
  isDoubted: boolean
}

/** One page of the store's listing. */
export interface UnclaimedListing {
  token: number
  copies: readonly TombstonedCopy[]
  /** The scanned slots. If absent, all slots from the requested one up to `next`. */
  slots?: readonly number[] | undefined
  next: number | undefined
  /** The store's version. Passing it as `since` lists only later changes. */
  version?: number | undefined
}

export interface Sweep {
  /** Unclaimed blocks in query order. */
  readonly known: Map<BlockKey, UnclaimedBlock>
  /** Their keys by slot. */
  readonly bySlot: Map<number, BlockKey[]>
  /** The token of the pending page, and the keys removed since its request, which it may still contain. */
  listing: number | undefined
  readonly forgotten: Set<BlockKey>
  fromSlot: number
  since: number
  /** The version on the first page of this sweep. The next sweep asks for what changed since. */
  version: number | undefined
  /** Some blocks were dropped because the table was full. */
  missed: boolean
  /** Some blocks were left to the next full scan, because too many wait already. */
  hasDeferred: boolean
  /** When the backlog began. No block counts as older, so a jump of the wall clock cannot start one early. */
  backlogSinceMs: number | undefined
  /** When the next full scan is due. It finds blocks that the store failed to delete. */
  allDueMs: number
  /** Remaining sweeps that skip the grace period, for `gc --now`. */
  hurried: number
  nextMs: number
  /** The claims of the last recorded block, shared with following blocks if equal. */
  claims: readonly Register[]
}

export function createSweep(): Sweep {
  const none = { listing: undefined, version: undefined, missed: false, hurried: 0 }
  return {
    known: new Map(),
    bySlot: new Map(),
    forgotten: new Set(),
    ...none,
    hasDeferred: false,
    backlogSinceMs: undefined,
    fromSlot: 0,
    since: 0,
    allDueMs: 0,
    nextMs: 0,
    claims: []
  }
}

/**
 * `gc --now`: the current and the next sweep skip the grace period.
 * @param isStuck the previous request freed nothing, so all slots are scanned
 */
export function expediteSweep(sweep: Sweep, isStuck: boolean): void {
  const isBetween = sweep.fromSlot === 0 && sweep.listing === undefined
  sweep.hurried = isBetween ? 1 : 2
  sweep.nextMs = Number.NEGATIVE_INFINITY
  if (isStuck || sweep.hasDeferred) sweep.allDueMs = Number.NEGATIVE_INFINITY
  for (const one of sweep.known.values()) one.sinceMs = Number.NEGATIVE_INFINITY
}

/** Whether to request the next page. */
export function isPageDue(
  sweep: Sweep,
  { collectIntervalMs, collectGraceMs }: Pick<DataConfig, 'collectIntervalMs' | 'collectGraceMs'>,
  nowMs: number
): boolean {
  if (sweep.listing !== undefined || nowMs < sweep.nextMs) return false
  sweep.nextMs = nowMs + collectIntervalMs
  if (sweep.missed && sweep.known.size > RESUME_SIZE) return false
  if (sweep.fromSlot > 0) return true
  if (!sweep.missed && nowMs < sweep.allDueMs) return !sweep.hasDeferred
  Object.assign(sweep, { since: 0, allDueMs: nowMs + collectGraceMs, missed: false, hasDeferred: false })
  return true
}

/** Applies one page of the listing. */
export function recordFound(sweep: Sweep, found: UnclaimedListing, nowMs: number, graceMs: number): void {
  sweep.listing = undefined
  sweep.version ??= found.version
  const bySlot = new Map<number, TombstonedCopy[]>()
  for (const copy of found.copies) {
    const slot = slotOf(copy.key)
    const copies = bySlot.get(slot)
    if (copies === undefined) bySlot.set(slot, [copy])
    else copies.push(copy)
  }
  const isCovered = (slot: number): boolean => slot >= sweep.fromSlot && slot < (found.next ?? SLOTS)
  const slots = found.slots ?? [...[...sweep.bySlot.keys()].filter(isCovered), ...bySlot.keys()]
  const knownBefore = sweep.known.size
  for (const slot of new Set(slots)) recordSlot(sweep, slot, bySlot.get(slot) ?? [], { nowMs, graceMs })
  sweep.forgotten.clear()
  sweep.fromSlot = found.next ?? 0
  if (found.next !== undefined) {
    const isMostlyDeferred = sweep.hasDeferred && sweep.known.size - knownBefore < found.copies.length / 2
    const isThrottled = isMostlyDeferred && sweep.hurried === 0
    sweep.nextMs = isThrottled ? Math.min(sweep.nextMs, nowMs + BACKLOG_PAGE_MS) : nowMs
    return
  }
  sweep.since = sweep.version ?? 0
  sweep.version = undefined
  if (!sweep.missed) sweep.hurried = Math.max(0, sweep.hurried - 1)
  if (!sweep.missed && !sweep.hasDeferred) sweep.backlogSinceMs = undefined
}

interface Grace {
  nowMs: number
  graceMs: number
}

/** When the grace period of a newly found block began. Undefined if the table has no place for it. */
function admit(sweep: Sweep, ageMs: number, { nowMs, graceMs }: Grace): number | undefined {
  const { size } = sweep.known
  if (size >= WAITING_MAX && sweep.backlogSinceMs === undefined) {
    sweep.backlogSinceMs = nowMs
    if (sweep.hurried === 0) sweep.allDueMs = nowMs + graceMs
  }
  const sinceMs = Math.max(nowMs - ageMs, sweep.backlogSinceMs ?? nowMs)
  if (size >= WAITING_MAX && sweep.hurried === 0 && nowMs < sinceMs + graceMs) sweep.hasDeferred = true
  else if (size >= LIMITS.endedKnown) sweep.missed = true
  else return sinceMs
  return undefined
}

/** Replaces the recorded blocks of a slot. */
function recordSlot(sweep: Sweep, slot: number, copies: readonly TombstonedCopy[], grace: Grace): void {
  const { known, bySlot } = sweep
  const before = bySlot.get(slot)
  if (before !== undefined) {
    const gone = new Set(before)
    for (const { key } of copies) gone.delete(key)
    for (const key of gone) known.delete(key)
  }
  const keys: BlockKey[] = []
  for (const { key, replicas, claims: listed, forMs } of copies) {
    if (sweep.forgotten.has(key)) continue
    const last = known.get(key)
    const foundMs = last === undefined ? admit(sweep, forMs, grace) : grace.nowMs
    if (foundMs === undefined) continue
    // blocks removed together have equal claims, so share one array
    if (!isUnchanged(sweep.claims, listed)) sweep.claims = listed
    const { claims } = sweep
    const isSame = last !== undefined && isUnchanged(last.claims, claims)
    const sinceMs = sweep.hurried > 0 ? Number.NEGATIVE_INFINITY : isSame ? last.sinceMs : foundMs
    const one = last?.key ?? key // reuse the string that the map already holds
    known.set(one, {
      key: one,
      replicas,
      claims,
      sinceMs,
      alike: isSame ? last.alike : undefined,
      isDoubted: false
    })
    keys.push(one)
  }
  // Copy to trim: a grown array has 16 spare elements, and there may be 100,000 slots.
  if (keys.length > 0) bySlot.set(slot, keys.slice())
  else bySlot.delete(slot)
}

export function unclaimedOf({ known }: Sweep, key: BlockKey): UnclaimedBlock | undefined {
  return known.get(key)
}

/** Records that another member has the same claims on these blocks. Valid for `freshMs`. */
export function recordAgreement(
  blocks: readonly UnclaimedBlock[],
  id: PeerId,
  { nowMs, freshMs }: { nowMs: number; freshMs: number }
): void {
  const after = new Map<AgreeingPeers | undefined, AgreeingPeers>()
  for (const one of blocks) {
    const before = one.alike !== undefined && nowMs - one.alike.sinceMs < freshMs ? one.alike : undefined
    if (before?.ids.includes(id)) continue
    const agreeing = after.get(before) ?? {
      sinceMs: before?.sinceMs ?? nowMs,
      ids: [...(before?.ids ?? []), id]
    }
    after.set(before, agreeing)
    one.alike = agreeing
  }
}

/** Removes a block that was deleted or whose claims changed. */
export function forgetUnclaimed(sweep: Sweep, key: BlockKey): void {
  if (sweep.listing !== undefined) sweep.forgotten.add(key)
  remove(sweep, key)
}

/** Returns whether the block was known. */
function remove({ known, bySlot }: Sweep, key: BlockKey): boolean {
  if (!known.delete(key)) return false
  const slot = slotOf(key)
  const keys = bySlot.get(slot) as BlockKey[]
  keys.splice(keys.indexOf(key), 1)
  if (keys.length === 0) bySlot.delete(slot)
  return true
}

/** Moves a block to the end of the query order. */
export function moveToEnd({ known }: Sweep, key: BlockKey): void {
  const one = known.get(key)
  if (one === undefined) return
  known.delete(key)
  known.set(key, one)
}

/**
 * Postpones a block that got no quorum. During a backlog the listing pauses, so its claims may be outdated
 * for good. It then makes way for another block, and the next full scan finds it again.
 */
export function postpone(sweep: Sweep, key: BlockKey): void {
  if (sweep.backlogSinceMs === undefined) moveToEnd(sweep, key)
  else if (remove(sweep, key)) sweep[sweep.hurried > 0 ? 'missed' : 'hasDeferred'] = true
}

/** All known unclaimed blocks, in query order. */
export function allUnclaimed({ known }: Sweep): Iterable<UnclaimedBlock> {
  return known.values()
}
