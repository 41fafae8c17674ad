/**
 * Rules of the mark: a walk of all retained trees, which confirms that unclaimed blocks are garbage. Records
 * say what is retained, and claims only nominate blocks for deletion.
 *
 * Invariant: a block is deleted only if it was unclaimed before a mark listed the records, that mark has not
 * reached it, and its claims have not changed since. A later commit claims its blocks, which changes them.
 */
import type { BlockKey } from '../base/block.ts'
import { isUnchanged, type Register } from '../claims/claim.ts'

/** Unclaimed blocks that one mark judges, at about 150 bytes each. The others wait for the next mark. */
export const MARK_CANDIDATES_MAX = 262_144
/** Leaves 2 % of a core to marks, which use up to one and a half while they run. */
export const MARK_COST_FACTOR = 75
/** Idle time that counts towards later marks, ms: one grace period, which pays for 8 s of them. */
const CREDIT_MS = 600_000
/** So that even the largest store frees space every day, ms. */
const PAUSE_MS_MAX = 20 * 3_600_000
/** How long a mark is used, at least, ms. A steady stream of garbage then causes one listing per minute. */
const LIFETIME_MS_MIN = 60_000
/** The fraction of the capacity from which a node is short of space. */
const SHORTAGE_SHARE = 0.95
/** How long such a node lets garbage wait for folders on sleepers, ms. Other holders have marked by then. */
export const SLEEPING_FOLDER_WAIT_MS = 7 * 86_400_000
/** The share of the stored bytes that makes a batch of garbage, and the longest wait for one, ms. */
const BATCH_SHARE = 0.05
const BATCH_WAIT_MS = 4 * 86_400_000
/** The share of the capacity from which garbage does not wait. The rest is for the repair of a lost disk. */
const BATCHING_CAPACITY_SHARE = 0.7

/**
 * `garbage` may be deleted. `retained`: a final record reaches the block, so its claims are wrong.
 * `doubtful`: a record that may be outdated reaches it, or it may be in a tree that could not be read.
 */
export type Verdict = 'garbage' | 'doubtful' | 'retained'

export interface Candidate {
  /** Its tombstones before the mark began. */
  readonly claims: readonly Register[]
  verdict: Verdict
  /** Whether they are older than `SLEEPING_FOLDER_WAIT_MS`, or among friends than a lock. */
  isOverdue?: boolean
}

export type Candidates = Map<BlockKey, Candidate>

/** Retained blocks that a mark could not visit. */
export interface MarkGap {
  /** The cause and the remedy, for the user. */
  readonly reason: string
  /** The claimants of the name concerned. Empty if it is not known. */
  readonly claimants: readonly string[]
  /** Whether the gap concerns only blocks of these claimants, even on a node that has space. */
  readonly isLimited: boolean
  /** Whether sleepers have all the folders that could not be read. */
  readonly isAsleep?: boolean
}

/** Undefined if the mark says nothing about the block with these claims. */
export function verdictOf(
  candidates: Candidates,
  { key, claims }: { key: BlockKey; claims: readonly Register[] }
): Verdict | undefined {
  const candidate = candidates.get(key)
  return candidate !== undefined && isUnchanged(candidate.claims, claims) ? candidate.verdict : undefined
}

/** Raises a verdict, and never lowers one. */
export function withhold(candidate: Candidate, verdict: Exclude<Verdict, 'garbage'>): void {
  if (candidate.verdict !== 'retained') candidate.verdict = verdict
}

/**
 * Any block may be hidden in a gap, so all of them wait. A node that is short of space must still free what
 * its users delete: there, only the blocks that the names concerned have once claimed wait. They do not
 * wait for sleepers for ever, because this node may never be online together with those.
 * @returns the reason of a gap for which some block waits
 */
export function applyGaps(
  candidates: Iterable<Candidate>,
  gaps: readonly MarkGap[],
  isShort: boolean
): string | undefined {
  const general = isShort ? undefined : gaps.find(({ isLimited }) => !isLimited)
  const indexed = (some: readonly MarkGap[]) =>
    new Map(some.flatMap((gap) => gap.claimants.map((one) => [one, gap] as const)))
  const [all, awake] = [indexed(gaps), indexed(gaps.filter(({ isAsleep }) => !isAsleep))]
  let reason: string | undefined
  for (const candidate of candidates) {
    const byClaimant = isShort && candidate.isOverdue ? awake : all
    const gap = general ?? candidate.claims.map(({ claimant }) => byClaimant.get(claimant)).find(Boolean)
    if (gap === undefined) continue
    withhold(candidate, 'doubtful')
    reason ??= gap.reason
  }
  return reason
}

export interface MarkSchedule {
  /** When the next mark may begin. */
  readonly nextMs: number
  /** The same if this one could not judge all garbage. Up to a day's marks are then taken on credit. */
  readonly backlogMs: number
  /** Until when this one is used. */
  readonly expiresMs: number
}

/**
 * Each mark costs `MARK_COST_FACTOR` times its duration, and idle time pays for that in advance, up to
 * `CREDIT_MS`. So marks of a few seconds never wait.
 * @param lastNextMs the `nextMs` of the previous mark
 * @param isOnCredit it has begun early because of a backlog
 */
export function markSchedule(
  lastNextMs: number,
  {
    startedMs,
    finishedMs,
    isOnCredit = false
  }: { startedMs: number; finishedMs: number; isOnCredit?: boolean }
): MarkSchedule {
  const owedFromMs = Math.max(lastNextMs, startedMs - CREDIT_MS)
  // A mark that a user or a shortage of space has brought forward does not add the rest to the next pause.
  const paidUntilMs = isOnCredit ? owedFromMs : Math.min(startedMs, owedFromMs)
  const costMs = MARK_COST_FACTOR * (finishedMs - startedMs)
  const nextMs = Math.min(paidUntilMs + costMs, finishedMs + PAUSE_MS_MAX)
  const backlogMs = Math.min(nextMs, nextMs + costMs - PAUSE_MS_MAX)
  return { nextMs, backlogMs, expiresMs: Math.max(nextMs, finishedMs + LIFETIME_MS_MIN) }
}

/** Whether more garbage probably waits. Blocks that a mark withholds would only fill the next one again. */
export function hasBacklog(candidates: Candidates): boolean {
  if (candidates.size < MARK_CANDIDATES_MAX) return false
  return [...candidates.values()].filter(({ verdict }) => verdict === 'garbage').length > candidates.size / 2
}

/**
 * A mark fetches the folders of all its names, however little it frees. Daily backups leave a little garbage
 * every day, so on home lines a mark for each would cost more than the backups. The wait ends long before the
 * other holders' tombstones expire.
 */
export function mayWaitForBatch(
  usage: { full: boolean; bytes: number; diskBytes: number; capacity: number },
  garbage: { bytes: number; ageMs: number }
): boolean {
  const hasSpace = !isShortOfSpace(usage) && usage.bytes < BATCHING_CAPACITY_SHARE * usage.capacity
  return hasSpace && garbage.bytes < BATCH_SHARE * usage.bytes && garbage.ageMs < BATCH_WAIT_MS
}

export function isShortOfSpace(usage: { full: boolean; diskBytes: number; capacity: number }): boolean {
  return usage.full || usage.diskBytes >= SHORTAGE_SHARE * usage.capacity
}
