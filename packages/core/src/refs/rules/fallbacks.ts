/**
 * Fallbacks of a name: earlier states that it retains because its latest state lacks copies. An update
 * replaces the folders or index blocks above what it changes. If the new ones have a single copy, the loss of
 * one node would take everything below them along, so the old ones stay until the new ones have their copies.
 *
 * Invariant: a state is released only if a later one has been counted, or if it was written while too few
 * nodes could store it. `collector/README.md` has an example.
 */
import { equalBytes, toHex } from '../../base/bytes.ts'
import type { Task } from '../../base/task.ts'
import {
  type Holders,
  isWriteTarget,
  onlineStoringMembers,
  onlyCounted,
  sleepingStoringMembers
} from '../../placement/holders.ts'
import type { LoggedRoot, NameClaimer } from './claims.ts'
import { decodeRecord } from './meaning.ts'
import type { RefRecord } from './record.ts'
import { claimSequence } from './retention.ts'

/** Fallbacks per name: the two oldest, and the latest others. */
export const FALLBACKS_MAX = 16

/** A root, and the sequence of a record that had it. */
export interface NameState {
  readonly root: Uint8Array
  readonly sequence: number
}

/** How many copies a name's blocks need, and how many nodes could have them now. */
export interface Availability {
  /** The replication factor, or the number of storing nodes if that is lower. */
  readonly needed: number
  /** The nodes whose copies count: the online ones, and the sleepers. */
  readonly online: number
  /** Those of the online nodes that are not full. */
  readonly writable: number
  readonly isAllOnline: boolean
}

/** What one review leaves for the next. Only `states` must be durable. */
export interface Fallbacks {
  /** Oldest first. The first is the last state that had its copies. */
  readonly states: readonly NameState[]
  /** While there are no fallbacks: the latest state that was counted. */
  readonly counted?: NameState | undefined
  /** Whether enough nodes accepted writes at that review. */
  readonly wasWritable?: boolean
  /** The history of the first record since then that was committed while too few did. */
  readonly beforeShortage?: readonly NameState[]
}

export interface FallbackPorts {
  /** The name's claim on a root. `unknown` if no online holder has one. */
  claimOn(root: Uint8Array): Task<'live' | 'tombstone' | 'unknown'>
  /** Whether each block below `root` that is not below `base` has the needed copies. */
  hasCopies(root: Uint8Array, base: Uint8Array): Task<boolean>
}

export interface FallbackReview {
  readonly latest: NameState
  /** The result of `earlierStates`. */
  readonly earlier: readonly NameState[]
  readonly availability: Availability
}

/**
 * A pin never changes, the states of a backup are pins, and the network's own refs are rebuilt in other ways.
 * An earlier state of the credentials would also bring back revoked keys.
 */
export function mayHaveFallbacks(
  { name, root, metadata }: RefRecord,
  { parseCid }: Pick<NameClaimer, 'parseCid'>
): boolean {
  const { type, backupReport } = decodeRecord({ name, metadata })
  if (root === undefined || (type !== 'name' && type !== 'trash')) return false
  // Any update copies the report of a backup, but only a backup sets the root that it names.
  return !equalBytes(root, parseCid(backupReport?.root ?? '') ?? new Uint8Array())
}

export function availabilityOf(holders: Holders, replicas: number, storingNodes: number): Availability {
  const online = onlyCounted(holders, onlineStoringMembers(holders))
  return {
    needed: Math.min(replicas, storingNodes),
    online: online.length + onlyCounted(holders, sleepingStoringMembers(holders)).length,
    writable: online.filter((id) => isWriteTarget(holders, id)).length,
    isAllOnline: online.length >= storingNodes
  }
}

/**
 * The states before a record, oldest first: its history, and before that the roots in this node's log.
 */
export function earlierStates(record: RefRecord, logged: readonly LoggedRoot[] = []): NameState[] {
  const epochStart = claimSequence({ epoch: record.epoch, sequence: 0 })
  const historyStart = record.history.at(-1)?.sequence ?? 0
  const beforeHistory = logged
    .map(({ root, sequence }) => ({ root, sequence: sequence - epochStart }))
    .filter(({ sequence }) => sequence > 0 && sequence <= historyStart)
  const history = record.history.flatMap(({ root, sequence }) => (root ? { root, sequence } : []))
  return continuedStates(record, [...beforeHistory, ...history])
}

/** Drops the states from before a removal. Oldest first. */
export function continuedStates(record: RefRecord, states: readonly NameState[]): NameState[] {
  const removal = record.history.find(({ root }) => root === undefined)?.sequence ?? 0
  return distinct(states.filter(({ sequence }) => sequence > removal))
}

/** The union of the lists of several nodes. */
export function mergedStates(lists: readonly (readonly NameState[])[]): NameState[] {
  return withinLimit(distinct(lists.flat()))
}

/** The roots to release when these states replace the lists. The lists together may exceed the limit. */
export function droppedRoots(
  lists: readonly (readonly NameState[])[],
  states: readonly NameState[]
): Uint8Array[] {
  const retained = new Set(states.map(({ root }) => toHex(root)))
  return distinct(lists.flat()).flatMap(({ root }) => (retained.has(toHex(root)) ? [] : [root]))
}

/**
 * Call with each new record of a name that this node collects. A burst of commits can push the states that
 * matter out of the history before the next review.
 */
export function observeRecord<T extends Pick<Fallbacks, 'beforeShortage'>>(
  last: T,
  record: RefRecord,
  { writable, needed }: Availability
): T {
  if (writable >= needed || last.beforeShortage !== undefined) return last
  return { ...last, beforeShortage: earlierStates(record) }
}

type ClaimTest = (state: NameState) => Task<boolean>

/** Decides which earlier states a name must retain. Call it before anything of the name is released. */
export function* reviewFallbacks(
  before: Fallbacks,
  review: FallbackReview,
  ports: FallbackPorts
): Task<Fallbacks> {
  const { latest, availability } = review
  const isWritable = availability.writable >= availability.needed
  const earlier = candidates(before, review.earlier, isWritable)
  const hasCopies = function* (state: NameState, base: NameState): Task<boolean> {
    if (availability.needed <= 1 || equalBytes(state.root, base.root)) return true
    return availability.online >= availability.needed && (yield* ports.hasCopies(state.root, base.root))
  }

  // All copies of a root may be on offline nodes, and its claim with them.
  const mayBeClaimed: ClaimTest = function* ({ root }) {
    const claim = yield* ports.claimOn(root)
    return claim === 'live' || (claim === 'unknown' && !availability.isAllOnline)
  }

  if (isOutdated(latest, before)) return before

  const listed = yield* unreleased(before.states, mayBeClaimed)
  const base = listed[0] ?? (yield* lastCounted(before, { latest, earlier }, mayBeClaimed))
  if (base === undefined || (yield* hasCopies(latest, base))) return { states: [], counted: latest }

  // Where copies lag behind a busy writer, the latest state never has them, but an older one soon does.
  const [, second] = listed
  const hasAdvanced = second !== undefined && (yield* hasCopies(second, base))
  const retained = listed.length === 0 ? [base] : listed.slice(hasAdvanced ? 1 : 0)
  // What was written while too few nodes could store it never had its copies, and needs no fallback.
  const mayHaveHadCopies = listed.length === 0 || isWritable || before.wasWritable === true
  const newest = retained.at(-1) as NameState
  const later = [...earlier, latest].filter(({ sequence }) => sequence > newest.sequence)
  const added = mayHaveHadCopies ? yield* unreleased(later.slice(-FALLBACKS_MAX), mayBeClaimed) : []
  return { states: withinLimit(distinct([...retained, ...added])), wasWritable: isWritable }
}

/** The earlier states that may have had their copies. Those of a shortage would displace them. */
function candidates({ beforeShortage = [] }: Fallbacks, earlier: readonly NameState[], isWritable: boolean) {
  const end = isWritable ? undefined : beforeShortage.at(-1)?.sequence
  return distinct([
    ...beforeShortage,
    ...earlier.filter(({ sequence }) => end === undefined || sequence < end)
  ])
}

/** A node that has just returned may collect for an old record. That must not drop later fallbacks. */
function isOutdated({ sequence }: NameState, { states, counted }: Fallbacks): boolean {
  const [first] = states
  if (first !== undefined && sequence <= first.sequence) return true
  return sequence < Math.max(counted?.sequence ?? 0, states.at(-1)?.sequence ?? 0)
}

/** The state with which the latest is compared. After a restart, that is the oldest one still claimed. */
function* lastCounted(
  { counted }: Fallbacks,
  { latest, earlier }: Pick<FallbackReview, 'latest' | 'earlier'>,
  mayBeClaimed: ClaimTest
): Task<NameState | undefined> {
  if (counted !== undefined && equalBytes(counted.root, latest.root)) return counted
  for (const state of counted === undefined ? earlier : [counted, ...earlier]) {
    if (!equalBytes(state.root, latest.root) && (yield* mayBeClaimed(state))) return state
  }
  return undefined
}

/** Leaves out the states that a collector has released. */
function* unreleased(states: readonly NameState[], mayBeClaimed: ClaimTest): Task<NameState[]> {
  const remaining: NameState[] = []
  for (const state of states) if (yield* mayBeClaimed(state)) remaining.push(state)
  return remaining
}

/** Oldest first, and each root once, with its latest sequence. */
function distinct(states: readonly NameState[]): NameState[] {
  const bySequence = (a: NameState, b: NameState) => a.sequence - b.sequence
  const byRoot = new Map(states.toSorted(bySequence).map((state) => [toHex(state.root), state]))
  return [...byRoot.values()].sort(bySequence)
}

/** The second state stays, so that it can replace the first once it has its copies. */
function withinLimit(states: readonly NameState[]): NameState[] {
  const excess = Math.max(0, states.length - FALLBACKS_MAX)
  return states.toSpliced(2, excess)
}
