/**
 * Incremental scan for unclaimed blocks. The store is listed page by page, and each scan visits only slots
 * that changed since the previous one began, so blocks waiting out their grace period cost nothing.
 * Only half of the table is for waiting. A larger backlog waits in the store, where the age of its tombstones
 * measures the grace period, so the size of the table does not limit the rate of collection.
 */
import { type BlockKey, type PeerId, SLOTS, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { isUnchanged, type Register } from '../claims/claim.ts'
import type { TombstonedCopy } from './tombstones.ts'
import type { Copy } from './trim.ts'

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

export interface Scan {
  /** Unclaimed blocks in query order. */
  readonly known: Map<BlockKey, UnclaimedBlock>
  /** Their keys by slot. */
  readonly bySlot: Map<number, BlockKey[]>
  /** The token of the pending page, and the keys removed since its request, which it may still contain. */
  listing: number | undefined
  readonly forgotten: Set<BlockKey>
  fromSlot: number
  since: number
  /** The version on the first page of this scan. The next scan asks for what changed since. */
  version: number | undefined
  /** Some blocks were dropped because the table was full. */
  missed: boolean
  /** Some blocks were left to the next full scan, because too many wait already. */
  hasDeferred: boolean
  /** When the backlog began. No block counts as older, so a jump of the wall clock cannot start one early. */
  backlogSinceMs: number | undefined
  /** When the next full scan is due. It finds blocks that the store failed to delete. */
  allDueMs: number
  /** Remaining scans that skip the grace period, for `gc --now`. */
  hurried: number
  nextMs: number
  /** The claims of the last recorded block, shared with following blocks if equal. */
  claims: readonly Register[]
}

export function createScan(): Scan {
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
 * `gc --now`: the current and the next scan skip the grace period.
 * @param isStuck the previous request freed nothing, so all slots are scanned
 */
export function expediteScan(scan: Scan, isStuck: boolean): void {
  const isBetween = scan.fromSlot === 0 && scan.listing === undefined
  scan.hurried = isBetween ? 1 : 2
  scan.nextMs = Number.NEGATIVE_INFINITY
  if (isStuck || scan.hasDeferred) scan.allDueMs = Number.NEGATIVE_INFINITY
  for (const one of scan.known.values()) one.sinceMs = Number.NEGATIVE_INFINITY
}

/** Whether to request the next page. */
export function isPageDue(
  scan: Scan,
  { collectIntervalMs, collectGraceMs }: Pick<DataConfig, 'collectIntervalMs' | 'collectGraceMs'>,
  nowMs: number
): boolean {
  if (scan.listing !== undefined || nowMs < scan.nextMs) return false
  scan.nextMs = nowMs + collectIntervalMs
  if (scan.missed && scan.known.size > RESUME_SIZE) return false
  if (scan.fromSlot > 0) return true
  if (!scan.missed && nowMs < scan.allDueMs) return !scan.hasDeferred
  Object.assign(scan, { since: 0, allDueMs: nowMs + collectGraceMs, missed: false, hasDeferred: false })
  return true
}

/** Applies one page of the listing. */
export function recordFound(scan: Scan, found: UnclaimedListing, nowMs: number, graceMs: number): void {
  scan.listing = undefined
  scan.version ??= found.version
  const bySlot = new Map<number, TombstonedCopy[]>()
  for (const copy of found.copies) {
    const slot = slotOf(copy.key)
    const copies = bySlot.get(slot)
    if (copies === undefined) bySlot.set(slot, [copy])
    else copies.push(copy)
  }
  const isCovered = (slot: number): boolean => slot >= scan.fromSlot && slot < (found.next ?? SLOTS)
  const slots = found.slots ?? [...[...scan.bySlot.keys()].filter(isCovered), ...bySlot.keys()]
  const knownBefore = scan.known.size
  for (const slot of new Set(slots)) recordSlot(scan, slot, bySlot.get(slot) ?? [], { nowMs, graceMs })
  scan.forgotten.clear()
  scan.fromSlot = found.next ?? 0
  if (found.next !== undefined) {
    const isMostlyDeferred = scan.hasDeferred && scan.known.size - knownBefore < found.copies.length / 2
    const isThrottled = isMostlyDeferred && scan.hurried === 0
    scan.nextMs = isThrottled ? Math.min(scan.nextMs, nowMs + BACKLOG_PAGE_MS) : nowMs
    return
  }
  scan.since = scan.version ?? 0
  scan.version = undefined
  if (!scan.missed) scan.hurried = Math.max(0, scan.hurried - 1)
  if (!scan.missed && !scan.hasDeferred) scan.backlogSinceMs = undefined
}

interface Grace {
  nowMs: number
  graceMs: number
}

/** When the grace period of a newly found block began. Undefined if the table has no place for it. */
function admit(scan: Scan, ageMs: number, { nowMs, graceMs }: Grace): number | undefined {
  const { size } = scan.known
  if (size >= WAITING_MAX && scan.backlogSinceMs === undefined) {
    scan.backlogSinceMs = nowMs
    if (scan.hurried === 0) scan.allDueMs = nowMs + graceMs
  }
  const sinceMs = Math.max(nowMs - ageMs, scan.backlogSinceMs ?? nowMs)
  if (size >= WAITING_MAX && scan.hurried === 0 && nowMs < sinceMs + graceMs) scan.hasDeferred = true
  else if (size >= LIMITS.endedKnown) scan.missed = true
  else return sinceMs
  return undefined
}

/** Replaces the recorded blocks of a slot. */
function recordSlot(scan: Scan, slot: number, copies: readonly TombstonedCopy[], grace: Grace): void {
  const { known, bySlot } = scan
  const before = bySlot.get(slot)
  if (before !== undefined) {
    const gone = new Set(before)
    for (const { key } of copies) gone.delete(key)
    for (const key of gone) known.delete(key)
  }
  const keys: BlockKey[] = []
  for (const { key, replicas, claims: listed, forMs } of copies) {
    if (scan.forgotten.has(key)) continue
    const last = known.get(key)
    const foundMs = last === undefined ? admit(scan, forMs, grace) : grace.nowMs
    if (foundMs === undefined) continue
    // blocks removed together have equal claims, so share one array
    if (!isUnchanged(scan.claims, listed)) scan.claims = listed
    const { claims } = scan
    const isSame = last !== undefined && isUnchanged(last.claims, claims)
    const sinceMs = scan.hurried > 0 ? Number.NEGATIVE_INFINITY : isSame ? last.sinceMs : foundMs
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

export function unclaimedOf({ known }: Scan, key: BlockKey): UnclaimedBlock | undefined {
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
export function forgetUnclaimed(scan: Scan, key: BlockKey): void {
  if (scan.listing !== undefined) scan.forgotten.add(key)
  remove(scan, key)
}

/** Returns whether the block was known. */
function remove({ known, bySlot }: Scan, key: BlockKey): boolean {
  if (!known.delete(key)) return false
  const slot = slotOf(key)
  const keys = bySlot.get(slot) as BlockKey[]
  keys.splice(keys.indexOf(key), 1)
  if (keys.length === 0) bySlot.delete(slot)
  return true
}

/** Moves a block to the end of the query order. */
export function moveToEnd({ known }: Scan, key: BlockKey): void {
  const one = known.get(key)
  if (one === undefined) return
  known.delete(key)
  known.set(key, one)
}

/**
 * Postpones a block that got no quorum. During a backlog the listing pauses, so its claims may be outdated
 * for good. It then makes way for another block, and the next full scan finds it again.
 */
export function postpone(scan: Scan, key: BlockKey): void {
  if (scan.backlogSinceMs === undefined) moveToEnd(scan, key)
  else if (remove(scan, key)) scan[scan.hurried > 0 ? 'missed' : 'hasDeferred'] = true
}

/** All known unclaimed blocks, in query order. */
export function allUnclaimed({ known }: Scan): Iterable<UnclaimedBlock> {
  return known.values()
}
