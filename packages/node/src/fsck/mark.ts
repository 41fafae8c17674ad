/**
 * One mark, by the rules in `core/src/gc/mark.ts`. It first notes the unclaimed blocks on this disk, then
 * lists the records page by page, and walks their trees. Memory depends on that garbage and on the names, and
 * not on the number of pins or the size of the trees.
 */
import {
  applyGaps,
  type Candidate,
  type Candidates,
  ELECTORATE_MIN,
  isShortOfSpace,
  isUnchanged,
  LOCK_MS,
  MARK_CANDIDATES_MAX,
  type MarkGap,
  type PeerId,
  type RefRecord,
  type Register,
  type Retention,
  SLEEPING_FOLDER_WAIT_MS,
  slotOf
} from '@cairn/core'
import type { KnownCopy } from '@cairn/store'
import { registersOf } from '../blocks/surplus-replicas.ts'
import { hex, type VisitedSet } from '../blocks/tree-walk.ts'
import { allPeers } from '../health/all-peers.ts'
import { isAmongFriends } from '../home/network.ts'
import { withScratchSet } from '../home/scratch.ts'
import { type ListedPage, listRecords, type RecordListingDeps } from '../names/record-listing.ts'
import { namesOf } from '../shell/peer-names.ts'
import { type MarkFallbacksDeps, markFallbacks } from './mark-fallbacks.ts'
import { withholdLockedBlocks } from './mark-locks.ts'
import { isComplete, type PartialMark, resumeMark } from './mark-resume.ts'
import { type MarkScope, type MarkScopesDeps, scopesOf } from './mark-scopes.ts'
import { emptyResult, type MarkWalk, type MarkWalkDeps, markNames, type ScopeResult } from './mark-walk.ts'

type MarkDeps = MarkWalkDeps & MarkScopesDeps & MarkFallbacksDeps & RecordListingDeps

/** Unclaimed blocks per read of the store. */
const PAGE_BLOCKS = 1_024
/** Visited nodes that stay in memory if the disk may have no space for them, at about 300 bytes each. */
const VISITED_IN_MEMORY_MAX = 500_000

interface ScopeRun {
  readonly walk: MarkWalk
  readonly scope: MarkScope
  /** The records other than pins and claim groups, which may have fallbacks. */
  readonly names: RefRecord[]
  /** A claim group only repeats the trees of its pins, so it comes last, when little is left to read. */
  readonly groups: Retention[]
  readonly result: ScopeResult
}

interface ListingGaps extends Pick<ListedPage, 'unfolded'> {
  /** The nodes that were absent from a page that may lack records. */
  readonly absent: readonly PeerId[]
}

export interface Mark {
  readonly candidates: Candidates
  /** The names that reach unclaimed blocks, with the keys that can claim them again. */
  readonly underclaimed: { record: RefRecord; signers: readonly PeerId[] }[]
  /** For each scope with gaps, by its signers: what the next mark can continue. */
  readonly partial: Map<string, PartialMark>
  /** Why some candidates are `doubtful`. */
  doubt: string | undefined
}

/**
 * @param due the blocks that wait for this mark. It judges as many others as it can.
 * @param earlier the `partial` of the previous mark
 */
export async function runMark(
  shell: MarkDeps,
  due: readonly KnownCopy[],
  { earlier, signal }: { earlier: Mark['partial']; signal: AbortSignal }
): Promise<Mark> {
  const candidates = await listCandidates(shell, due)
  const mark: Mark = { candidates, underclaimed: [], partial: new Map(), doubt: undefined }
  const isShort = isShortOfSpace(shell.store.usage())

  const judgeScope = async ({ walk, scope, names, groups, result }: ScopeRun, listing: ListingGaps) => {
    const { signers } = scope
    const { absent } = listing
    await markNames(walk, scope, groups, result)
    await withholdLockedBlocks(walk, scope, { result, isShort, nameOf: shell.nameOf })
    await markFallbacks(shell, walk, scope, { names, result, isShort })
    const { hidden, underclaimed, doubt } = result
    const gaps = [...gapsOfListing(shell, listing), ...result.gaps]
    let confirmed: Candidates = new Map()
    if (gaps.length > 0 && hidden !== undefined && listing.unfolded.length === 0) {
      const missed = { absent, hidden, candidates: scope.candidates }
      const partial = await resumeMark(walk, earlier.get(signers.join()), missed)
      mark.partial.set(signers.join(), partial)
      if (isComplete(partial)) confirmed = partial.unreached
    }
    const unconfirmed = [...scope.candidates].flatMap(([key, one]) => (confirmed.has(key) ? [] : one))
    const reason = applyGaps(unconfirmed, gaps, isShort)
    mark.doubt ??= reason ?? doubt
    for (const record of underclaimed) mark.underclaimed.push({ record, signers })
  }
  const judgeScopes = async (visited: VisitedSet): Promise<void> => {
    const runs = (await scopesOf(shell, candidates)).map((scope, i): ScopeRun => {
      const walk = { shell, signal, visited: partOf(visited, i), generation: 0 }
      return { walk, scope, names: [], groups: [], result: emptyResult() }
    })
    const listing = await markRecords(shell, runs, signal)
    // A state may have been locked and removed while the earlier pages were walked.
    await shell.locks.sync()
    for (const run of runs) await judgeScope(run, listing)
  }
  await withScratchSet(shell.home.path, judgeScopes, isShort ? VISITED_IN_MEMORY_MAX : undefined)
  return mark
}

/** The scopes take turns at each page, and must not skip each other's nodes. */
function partOf(visited: VisitedSet, scopeNumber: number): VisitedSet {
  const prefixed = (entries: readonly string[]) => entries.map((entry) => hex(scopeNumber, 4) + entry)
  return {
    add: (entries) => visited.add(prefixed(entries)),
    has: (entries) => visited.has(prefixed(entries))
  }
}

/** Walks every name and pin, each in the scopes that include it. */
async function markRecords(
  shell: MarkDeps,
  runs: readonly ScopeRun[],
  signal: AbortSignal
): Promise<ListingGaps> {
  const absent = new Set<PeerId>()
  const unfolded: string[] = []
  for await (const page of listRecords(shell, { signal })) {
    for (const peer of absentNodes(shell, page)) absent.add(peer)
    unfolded.push(...page.unfolded)
    for (const { walk, scope, names, groups, result } of runs) {
      const included = page.names.filter(({ record, trees }) => trees.length > 0 && scope.includes(record))
      const { name = [], pin = [], 'claim-group': group = [] } = Object.groupBy(included, ({ kind }) => kind)
      names.push(...name.map(({ record }) => record))
      groups.push(...group)
      await markNames(walk, scope, [...name, ...pin], result)
    }
  }
  return { absent: [...absent], unfolded }
}

/** The collector goes through the slots in order, so the blocks that follow `due` are needed next. */
async function listCandidates({ store, network }: MarkDeps, due: readonly KnownCopy[]): Promise<Candidates> {
  const waitMs = isAmongFriends(network) ? LOCK_MS : SLEEPING_FOLDER_WAIT_MS
  const candidates: Candidates = new Map()
  let shared: readonly Register[] = []
  const add = ({ key, claims }: KnownCopy): Candidate => {
    // Blocks that were removed together have equal claims.
    if (!isUnchanged(shared, claims)) shared = registersOf(claims)
    const candidate = candidates.get(key) ?? { claims: shared, verdict: 'garbage' }
    candidates.set(key, candidate)
    return candidate
  }
  const addSlots = async (first: number, end: number): Promise<void> => {
    let fromSlot: number | undefined = first
    while (fromSlot !== undefined && fromSlot < end && candidates.size < MARK_CANDIDATES_MAX) {
      const { blocks, next } = await store.ended({ collected: false, fromSlot, limit: PAGE_BLOCKS })
      for (const block of blocks) {
        const candidate = add(block)
        if (block.forMs > waitMs && isUnchanged(candidate.claims, block.claims)) candidate.isOverdue = true
      }
      fromSlot = next
    }
  }
  for (const block of due) add(block)
  const firstSlot = Math.min(...due.map(({ key }) => slotOf(key)))
  await addSlots(firstSlot, Number.POSITIVE_INFINITY)
  await addSlots(0, firstSlot)
  return candidates
}

/**
 * A record is on at least `ELECTORATE_MIN` nodes, so fewer absent nodes hide none. Among friends a holder
 * marks from the records that it can list, because other people's absence must not stop a deletion.
 */
function absentNodes(shell: MarkDeps, { responders }: ListedPage): PeerId[] {
  const { online, offline } = allPeers(shell)
  const absent = [...offline, ...online.filter((id) => !responders.includes(id))]
  return shell.claimer.shared && absent.length >= ELECTORATE_MIN ? absent : []
}

function gapsOfListing(shell: MarkDeps, { absent, unfolded }: ListingGaps): MarkGap[] {
  const advice = 'Start them, or run cairn forget NODE for a lost one'
  const unlisted = `the names on ${namesOf(shell, absent)} could not be listed. ${advice}`
  const reasons = absent.length > 0 ? [unlisted, ...unfolded] : unfolded
  return reasons.map((reason) => ({ reason, claimants: [], isLimited: false }))
}
