/**
 * Fallbacks of names: runs the core's review (`refs/rules/fallbacks.ts`) before a name's blocks are released,
 * stores its result, and frees what the fallbacks need not retain.
 */
import { canName, keyOf, promiseTask, runTask } from '@cairn/blocks'
import {
  type Availability,
  availabilityOf,
  type BlockKey,
  bestRef,
  CairnError,
  claimantOf,
  continuedStates,
  createLru,
  droppedRoots,
  earlierStates,
  equalBytes,
  FALLBACKS_MAX,
  type FallbackPorts,
  type Fallbacks,
  fromRefName,
  type LoggedRoot,
  type Lru,
  mayHaveFallbacks,
  mergedStates,
  type NameState,
  observeRecord,
  type PeerId,
  possibleHolderCount,
  type RefRecord,
  reviewFallbacks,
  type TreeClaims,
  uploadToAbandon
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { pauseAfter } from '../base/duty-cycle.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import { claimOf, type KnownClaimsDeps } from '../blocks/known-claims.ts'
import { type FallbackFiles, isSameList, openFallbackFiles } from '../home/fallback-files.ts'
import { type OwnKeysDeps, ownKeys } from '../shell/own-keys.ts'
import type { ClaimedRoots } from './claimed-roots.ts'
import { isCollectorOf } from './collector.ts'
import { type DeletedLeavesDeps, releaseDeletedLeaves } from './deleted-leaves.ts'
import { type Copies, createFallbackCopies, type FallbackCopies } from './fallback-copies.ts'
import { copyCountOf, hasCopies, type StateCopiesDeps } from './state-copies.ts'
import type { TombstoneWriter } from './tombstones.ts'
import { nameClaimer } from './trees.ts'

type FallbacksDeps = OwnKeysDeps & KnownClaimsDeps & StateCopiesDeps & DeletedLeavesDeps

/** Names whose last review is remembered. Any other starts from its oldest state that is still claimed. */
const REVIEWS_MAX = 10_000
/**
 * Former fallbacks per name that wait for their tombstones. Further ones are released like any other root.
 */
const DROPPED_MAX = 4 * FALLBACKS_MAX

export interface NameFallbacks {
  start(): void
  /** Call with each new record. */
  observe(record: RefRecord): void
  /** Decides which earlier states a final record needs. Those that are no longer needed are released. */
  review(record: RefRecord): Promise<void>
  /**
   * Reviews the record unless that has been done, and ends these claims except on the blocks of its
   * fallbacks. No review runs meanwhile, so no root becomes a fallback while this node tombstones it.
   */
  endClaims(record: RefRecord, claims: TreeClaims): Promise<void>
  /** Ends the claims on the data of deleted files that only fallbacks have. */
  freeDeleted(record: RefRecord, forks: readonly RefRecord[]): Promise<void>
  /** For a name that was removed or has expired: has `release` end the claims on its fallbacks. */
  drop(record: RefRecord, release: (roots: Uint8Array[]) => Promise<void>): Promise<void>
  /** The ids of the names with fallbacks that this node collects. */
  collected(): Promise<string[]>
  /** Those of them for which another review may free something. */
  due(): Promise<string[]>
  /** Ends all pauses. */
  expedite(): void
  /** The earlier states that a name still claims, newest first. */
  claimedStates(record: RefRecord): Promise<NameState[]>
  listed: FallbackCopies['readAll']
}

/** What this node has learned about one name since its start. */
interface Review {
  last: Omit<Fallbacks, 'states'>
  copies: Copies
  /** The placement's version when they were read. After a change, another node may have collected. */
  copiesVersion?: number
  /** The record and the placement's version at the last review, and whether too few nodes were online. */
  reviewed?: { hash: string; version: number; hadShortage: boolean } | undefined
  /**
   * Former fallbacks that wait for their tombstones. A lagging holder may have shown a tombstoned root as
   * claimed.
   */
  dropped: readonly Uint8Array[]
  /** The root and the fallbacks for which the deleted files were last freed. */
  freed?: { root: Uint8Array; states: readonly NameState[] }
}

interface Deps {
  readonly shell: FallbacksDeps
  readonly home: string
  readonly claimedRoots: ClaimedRoots
  readonly tombstones: TombstoneWriter
}

interface State extends Deps {
  readonly files: FallbackFiles
  readonly peers: FallbackCopies
  readonly reviews: Lru<string, Review>
  /** By kind of work and name. A pause also ends when a node comes or goes. */
  readonly pauses: Lru<string, { untilMs: number; version: number }>
}

type Rooted = RefRecord & { root: Uint8Array }

export function createNameFallbacks(deps: Deps): NameFallbacks {
  const { shell, home } = deps
  const files = openFallbackFiles(home, (text) => shell.log('warn', text))
  const state: State = {
    ...deps,
    files,
    peers: createFallbackCopies(shell, files),
    reviews: createLru({ max: REVIEWS_MAX }),
    pauses: createLru({ max: REVIEWS_MAX })
  }
  const serial = serialQueueByKey()
  return {
    start: state.peers.serve,
    observe: (record) => observe(state, record),
    review: (record) => serial(record.id, async () => void (await review(state, record))),
    endClaims: (record, claims) => serial(record.id, () => endClaims(state, record, claims)),
    freeDeleted: (record, forks) => freeDeleted(state, record, forks),
    drop: (record, release) =>
      serial(record.id, async () => {
        const before = await files.get(record.id)
        const states = after(record, before)
        await release(before.filter((one) => !states.includes(one)).map(({ root }) => root))
        await save(state, record, { before, states })
      }),
    collected: async () => (await collected(state)).map(({ id }) => id),
    due: () => due(state),
    expedite: () => state.pauses.clear(),
    claimedStates: (record) => claimedStates(state, record),
    listed: state.peers.readAll
  }
}

function observe(state: State, record: RefRecord): void {
  const { shell } = state
  if (record.history.length === 0 || !isCollectorOf(shell, record)) return
  const known = reviewOf(state, record.id)
  known.last = observeRecord(known.last, record, availabilityFor(shell, record))
}

function availabilityFor({ core }: FallbacksDeps, { replicas }: RefRecord): Availability {
  return availabilityOf(core.holders, replicas, possibleHolderCount(core, replicas))
}

async function endClaims(state: State, record: RefRecord, claims: TreeClaims): Promise<void> {
  const known = reviewOf(state, record.id)
  const states = isReviewed(state, record) ? await state.files.get(record.id) : await review(state, record)
  const fallbacks = states.map(({ root }) => root)
  await state.tombstones.end({
    ...claims,
    unfinished: known.dropped,
    except: [...claims.except, ...fallbacks]
  })
  known.dropped = []
}

/** Whether the last review was of this record, and no node has come or gone since. */
function isReviewed(state: State, { id, hash }: RefRecord): boolean {
  const { reviewed } = reviewOf(state, id)
  return reviewed?.hash === hash && reviewed.version === state.shell.core.holders.version
}

async function review(state: State, record: RefRecord): Promise<readonly NameState[]> {
  const { shell, files, claimedRoots } = state
  const known = reviewOf(state, record.id)
  const { version } = shell.core.holders
  const { online, needed } = availabilityFor(shell, record)
  known.reviewed = undefined
  const isEligible = mayHaveFallbacks(record, nameClaimer(shell))
  const lists = isEligible ? await listsOf(state, record) : [await files.get(record.id)]
  const before = mergedStates(lists)
  const states = isEligible ? await decideThrottled(state, record as Rooted, before) : after(record, before)
  // First, so that a crash leaks nothing.
  const dropped = droppedRoots(lists, states)
  await claimedRoots.releaseLater(record, dropped)
  known.dropped = [...known.dropped, ...dropped].slice(-DROPPED_MAX)
  await save(state, record, { before, states })
  known.reviewed = { hash: record.hash, version, hadShortage: isEligible && online < needed }
  return states
}

/** The fallbacks that a record cannot end: the name may have been removed by it, and created again since. */
function after({ sequence }: RefRecord, states: readonly NameState[]): readonly NameState[] {
  return states.filter((one) => one.sequence > sequence)
}

function reviewOf({ reviews }: State, id: string): Review {
  const found = reviews.get(id) ?? { last: {}, copies: new Map(), dropped: [] }
  reviews.set(id, found)
  return found
}

/** This node's list, and those that earlier collectors have left elsewhere. Strangers collect no names. */
async function listsOf(state: State, { id }: RefRecord): Promise<(readonly NameState[])[]> {
  const { shell } = state
  const known = reviewOf(state, id)
  const { version } = shell.core.holders
  if (!shell.claimer.shared || known.copiesVersion === version) return [await state.files.get(id)]
  const { copies, isComplete } = await state.peers.read(id)
  known.copies = copies
  if (isComplete) known.copiesVersion = version
  return [await state.files.get(id), ...known.copies.values()]
}

/**
 * Only the count of copies pauses. The rest of the review precedes every release, because it adds the states
 * that may have had their copies, and drops those that another collector has released.
 */
async function decideThrottled(state: State, record: Rooted, listed: readonly NameState[]) {
  const withCount = () => decide(state, record, listed, { counts: true })
  if (listed.length === 0) return await withCount()
  return (
    (await throttled(state, 'count', record, withCount)) ?? decide(state, record, listed, { counts: false })
  )
}

async function decide(
  state: State,
  record: Rooted,
  listed: readonly NameState[],
  { counts }: { counts: boolean }
): Promise<readonly NameState[]> {
  const { shell } = state
  const known = reviewOf(state, record.id)
  const { root, sequence } = record
  const availability = availabilityFor(shell, record)
  const waits = listed.length === 0 && availability.writable >= availability.needed
  const count = { ...copyCountOf(shell, record), waits }
  const ports: FallbackPorts = {
    claimOn: (one) => promiseTask(claimOnRoot(shell, record, one, [shell.claimer.id])),
    *hasCopies(one, base) {
      const trees = { root: CID.decode(one), base: CID.decode(base) }
      return counts && (yield* promiseTask(hasCopies(shell, trees, count)))
    }
  }
  const logged = known.last.counted === undefined ? await loggedRoots(state, record) : []
  const before = { ...known.last, states: continuedStates(record, listed) }
  const request = { latest: { root, sequence }, earlier: earlierStates(record, logged), availability }
  const { states, ...last } = await runTask(reviewFallbacks(before, request, ports))
  // A shortage may have begun during the review.
  const { beforeShortage } = known.last
  known.last = beforeShortage && beforeShortage !== before.beforeShortage ? { ...last, beforeShortage } : last
  return states
}

async function loggedRoots({ claimedRoots }: State, record: RefRecord): Promise<readonly LoggedRoot[]> {
  await claimedRoots.takeOver(record)
  return await claimedRoots.locked(record.id, (log) => log.read())
}

async function claimOnRoot(
  shell: FallbacksDeps,
  { id, replicas }: RefRecord,
  root: Uint8Array,
  signers: readonly PeerId[]
) {
  const cid = CID.decode(root)
  const claimants = signers.map((owner) => claimantOf({ kind: 'ref', owner, id }, shell.crypto.sha256))
  const claim = canName(cid) ? await claimOf(shell, keyOf(cid), { claimants, replicas }) : undefined
  if (claim === undefined) return 'unknown'
  return claim.live ? 'live' : 'tombstone'
}

/** Stores a list here, and on each of the name's other nodes that does not have it. */
async function save(
  state: State,
  { id, name, root }: RefRecord,
  { before, states }: Record<'before' | 'states', readonly NameState[]>
): Promise<void> {
  if (before.length === 0 && states.length === 0) return
  const { shell } = state
  await state.files.set(id, states)
  if (before.length === 0)
    shell.log('info', `${fromRefName(name)} retains an earlier state until its latest has all its copies`)
  else if (states.length === 0 && root !== undefined)
    shell.log('info', `${fromRefName(name)} no longer needs its earlier state, which is now freed`)
  await state.peers.write(id, states, reviewOf(state, id).copies)
}

async function freeDeleted(state: State, record: RefRecord, forks: readonly RefRecord[]): Promise<void> {
  const { shell, home, files, tombstones } = state
  const { id, root } = record
  const states = await files.get(id)
  if (root === undefined || states.length === 0) return
  const known = reviewOf(state, id)
  if (isFreed(known, root, states)) return
  const release = async (blocks: readonly BlockKey[]): Promise<void> => {
    // Like the blocks of an abandoned upload, they form no tree.
    const claims = uploadToAbandon(nameClaimer(shell), { best: record, forks }, { sequence: 0, blocks })
    if (claims !== undefined) await tombstones.end(claims)
  }
  const trees = { home, earlier: states.map((one) => CID.decode(one.root)), latest: CID.decode(root) }
  await throttled(state, 'freeing', record, async () => {
    await releaseDeletedLeaves(shell, trees, release).catch((error: unknown) => {
      if (!CairnError.is(error, 'WRONG_SECRET')) throw error // without the key, every file counts as replaced
    })
    known.freed = { root, states }
  })
}

function isFreed({ freed }: Review, root: Uint8Array, states: readonly NameState[]): boolean {
  return freed !== undefined && equalBytes(freed.root, root) && isSameList(freed.states, states)
}

/** Runs work that grows with the age of a fallback, unless the pause after its last run still lasts. */
async function throttled<T>(
  { shell, pauses }: State,
  kind: 'count' | 'freeing',
  { id }: RefRecord,
  work: () => Promise<T>
): Promise<T | undefined> {
  const { version } = shell.core.holders
  const startedMs = performance.now()
  const pause = pauses.get(`${kind} ${id}`)
  if (pause?.version === version && startedMs < pause.untilMs) return undefined
  try {
    return await work()
  } finally {
    const nowMs = performance.now()
    pauses.set(`${kind} ${id}`, { untilMs: nowMs + pauseAfter(nowMs - startedMs), version })
  }
}

/** An idle name gains no copies until a node returns, so its night costs no work. */
async function due(state: State): Promise<string[]> {
  const found: string[] = []
  for (const record of await collected(state)) {
    const { id, root } = record
    const known = reviewOf(state, id)
    const isUnchanged = isReviewed(state, record) && known.reviewed?.hadShortage === true
    if (!isUnchanged || root === undefined || !isFreed(known, root, await state.files.get(id))) found.push(id)
  }
  return found
}

async function collected({ shell, files, claimedRoots }: State): Promise<RefRecord[]> {
  const ids = await files.ids()
  // Without a shared key, each node ends the claims that it has made.
  const claimed = new Set(ids.length === 0 || shell.claimer.shared ? [] : await claimedRoots.names())
  const found: RefRecord[] = []
  for (const id of ids) {
    const best = bestRef(shell.core.refs, id)
    if (best !== undefined && (claimed.has(id) || isCollectorOf(shell, best))) found.push(best)
    // Among strangers nobody reads or clears the copy on a node that no longer stores the name.
    if (best === undefined && !shell.claimer.shared) await files.set(id, [])
  }
  return found
}

/** The name's own claim on a root also shows that a list from a stranger is genuine. */
async function claimedStates(state: State, record: RefRecord): Promise<NameState[]> {
  const { shell } = state
  if (!mayHaveFallbacks(record, nameClaimer(shell))) return []
  const { copies } = await state.peers.read(record.id, { fresh: true })
  const candidates = [earlierStates(record), await state.files.get(record.id), ...copies.values()]
  const signers = [record.owner, ...ownKeys(shell).map(({ id }) => id)]
  const found: NameState[] = []
  for (const one of continuedStates(record, candidates.flat()).toReversed()) {
    if ((await claimOnRoot(shell, record, one.root, signers)) === 'live') found.push(one)
  }
  return found
}
