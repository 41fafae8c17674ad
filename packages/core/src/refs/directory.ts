/**
 * Life cycle of the directory of names: finding it, creating it once, and replacing its registrars. A record
 * that changes the registrars gets a successor only after the new ones have adopted all names.
 */
import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { advanceAdoption, isAdopted } from './adoption.ts'
import { needsReconfiguration, nextConfiguration } from './configuration.ts'
import type { DirectoryMessage } from './directory-messages.ts'
import type { NameDirectory } from './directory-state.ts'
import { catchingUp } from './eligibility.ts'
import { directoryRecord } from './learners.ts'
import type { RefMessage } from './messages.ts'
import { advanceRegistration, directoryBytes } from './registration.ts'
import { createNodeRoster, type NodeRoster } from './roster.ts'
import { hasMajorities, isOpening, needsAdoption } from './rules/directory.ts'
import { type Draft, draftRef, type RefWant } from './rules/draft.ts'
import type { RefEntry } from './rules/entry.ts'
import { encodeFields, metadataEntries } from './rules/metadata.ts'
import type { RefRecord } from './rules/record.ts'
import { DIRECTORY_NAME } from './rules/system-names.ts'
import type { LoopbackContext, RefAction, RefContext, Refs } from './state.ts'

/** Interval between checks while work is pending, ms. */
const CHECK_MS = 1_000
/** Nodes asked for the directory per check: a few, or many once their answers can create it. */
const QUERIED_FEW = 3
const QUERIED_MAX = 64
/** Delay per position before the next node tries to write a record that is due, ms. */
const STAGGER_MS = 2_000
/** Longest backoff between one node's attempts, ms. */
const ATTEMPT_MAX_MS = 30_000

const isOnline = (holders: Holders) => (peer: PeerId) => isPeerOnline(holders, peer)

const rosterOf = ({ roster = createNodeRoster() }: Refs): NodeRoster => roster

function isRosterOnline(refs: Refs, holders: Holders): boolean {
  return [...rosterOf(refs).nodes.keys()].every(isOnline(holders))
}

/** Whether a name's absence needs a majority of its first voters by the roster, as before the directory. */
export function isRosterInForce({ table }: Refs): boolean {
  const record = directoryRecord(table)
  return record === undefined || isOpening(record)
}

/** Whether the network may have a directory that this node has not received yet. */
export function isDirectoryUnknown({ table, directory }: Refs): boolean {
  return directory?.isOlderNetwork === false && directoryRecord(table) === undefined
}

/**
 * `absent`: the network has no directory yet. `unknown`: this node cannot tell. `changing`: a change of
 * registrars is due or under way. `settled`: the registrars are those that the roster calls for.
 */
export type DirectoryPhase = 'absent' | 'unknown' | 'no-quorum' | 'changing' | 'settled'

export function directoryPhase(refs: Refs, holders: Holders): DirectoryPhase {
  const record = directoryRecord(refs.table)
  if (record === undefined) return isDirectoryUnknown(refs) ? 'unknown' : 'absent'
  if (!hasMajorities([record.electorate], isOnline(holders))) {
    // A node that is joining may get the record before it hears of the registrars.
    const isKnown = (peer: PeerId) => refs.roster?.nodes.has(peer) || refs.roster?.removed.has(peer)
    return record.electorate.every(isKnown) ? 'no-quorum' : 'unknown'
  }
  return needsAdoption(record) || hasBetterRegistrars(refs, holders, record) ? 'changing' : 'settled'
}

function hasBetterRegistrars(refs: Refs, holders: Holders, record: RefRecord): boolean {
  return needsReconfiguration({ holders, roster: rosterOf(refs) }, record, refs.table.replicas)
}

/** Whether all other nodes have answered that they have no directory. A node that joined needs some. */
function mayCreate(
  refs: Refs,
  context: RefContext,
  { hasRoster, joined, peersWithoutDirectory }: NameDirectory
): boolean {
  const { nodes, removed } = rosterOf(refs)
  if (!hasRoster || context.isStarting || (joined && nodes.size + removed.size < 2)) return false
  const others = [...nodes.keys()].filter((peer) => peer !== refs.table.self)
  return isRosterOnline(refs, context.holders) && others.every((peer) => peersWithoutDirectory.has(peer))
}

/** The next directory record. Of a caller's request only `settle` and `recover` count. */
export function draftDirectory(
  refs: Refs,
  context: RefContext,
  entry: RefEntry,
  { owner, name, settle, recover = false }: RefWant
): Draft | { type: 'unknown' } {
  const { table, directory } = refs
  const { network, replicas } = table
  const before = entry.best?.record
  if (directory === undefined) return { type: 'unknown' }
  const isAllowed = before === undefined ? mayCreate(refs, context, directory) : isAdopted(directory, before)
  // A rival shows that its writer has found the same condition met.
  if (!isAllowed && !recover && entry.rivals.length === 0) return { type: 'unknown' }
  const metadata = before === undefined || recover ? metadataEntries(encodeFields({ isOpening: true })) : []
  const view = { holders: context.holders, roster: rosterOf(refs), behind: catchingUp(refs) }
  const electorate = () =>
    nextConfiguration(view, entry.id, replicas, recover ? [] : (before?.electorate ?? []))
  const want = { owner, name, root: undefined, keep: 0, replicas, metadata, settle, recover }
  return draftRef(entry, want, { network, replicas, electorate })
}

export function directoryDeadline({ checkAtMs, registrations }: NameDirectory): number {
  return [...registrations.values()].reduce((next, { retryAtMs }) => Math.min(next, retryAtMs), checkAtMs)
}

export function nameDirectoryTick(
  refs: Refs,
  context: LoopbackContext,
  directory: NameDirectory
): RefAction[] {
  const { nowMs, holders } = context
  const { registrations, checked } = directory
  const actions = [...registrations.values()].flatMap((one) =>
    advanceRegistration(refs, context, directory, one)
  )
  const record = directoryRecord(refs.table)
  const current = { view: holders.version, roster: refs.roster?.version ?? 0, hash: record?.hash }
  const isSame =
    checked?.view === current.view && checked.roster === current.roster && checked.hash === current.hash
  if (isSame && nowMs < directory.checkAtMs) return actions
  if (!isSame) directory.attempt = undefined
  directory.checked = current
  const isIdle = directoryPhase(refs, holders) === 'settled'
  directory.checkAtMs = isIdle ? Number.POSITIVE_INFINITY : nowMs + CHECK_MS
  if (isIdle) return actions
  const work =
    record === undefined
      ? queryForDirectory(refs, context, directory)
      : advanceAdoption(refs, context, directory)
  return [...actions, ...work, ...writeIfDue(refs, context, directory)]
}

/** Asks other nodes for the directory, in turn. */
function queryForDirectory(
  refs: Refs,
  { holders, nowMs }: RefContext,
  directory: NameDirectory
): RefAction[] {
  if (nowMs < directory.findAtMs) return []
  const others = [...rosterOf(refs).nodes.keys()].filter((peer) => {
    return peer !== refs.table.self && isOnline(holders)(peer) && !directory.peersWithoutDirectory.has(peer)
  })
  const isMany = directory.isOlderNetwork && isRosterOnline(refs, holders)
  const length = Math.min(others.length, isMany ? QUERIED_MAX : QUERIED_FEW)
  if (length > 0) directory.findAtMs = nowMs + CHECK_MS
  return Array.from({ length }, () => {
    const to = others[directory.nextPeer++ % others.length] as PeerId
    return { type: 'send', to, message: { type: 'ref-find-directory' } }
  })
}

export function onFindDirectory(refs: Refs, { holders }: RefContext, directory: NameDirectory): RefMessage {
  if (directoryRecord(refs.table) !== undefined) {
    return { type: 'ref-push', token: undefined, entry: directoryBytes(refs, directory) }
  }
  const isUpgraded = directory.hasRoster && isRosterOnline(refs, holders)
  return { type: 'ref-no-directory', isOlderNetwork: !isDirectoryUnknown(refs), isRosterUpgraded: isUpgraded }
}

export function onNoDirectory(
  directory: NameDirectory,
  from: PeerId,
  message: DirectoryMessage & { type: 'ref-no-directory' }
): void {
  directory.isOlderNetwork ||= message.isOlderNetwork
  if (!message.isRosterUpgraded || directory.peersWithoutDirectory.has(from)) return
  directory.peersWithoutDirectory.add(from)
  directory.checked = undefined
}

/** Requests the next directory record. The nodes that could write it take turns, so that one usually does. */
function writeIfDue(refs: Refs, context: RefContext, directory: NameDirectory): RefAction[] {
  const { nowMs } = context
  const position = writersOf(refs, context, directory).indexOf(refs.table.self)
  if (position < 0) return []
  directory.attempt ??= { atMs: nowMs + position * STAGGER_MS, waitMs: STAGGER_MS }
  const { atMs, waitMs } = directory.attempt
  if (nowMs < atMs) return []
  directory.attempt = { atMs: nowMs + waitMs, waitMs: Math.min(2 * waitMs, ATTEMPT_MAX_MS) }
  return [{ type: 'renew-ref', owner: directory.owner, name: DIRECTORY_NAME }]
}

function writersOf(refs: Refs, context: RefContext, directory: NameDirectory): PeerId[] {
  const { holders } = context
  const record = directoryRecord(refs.table)
  if (record === undefined)
    return mayCreate(refs, context, directory) ? [...rosterOf(refs).nodes.keys()].sort() : []
  const isDue = directoryPhase(refs, holders) === 'changing' && isAdopted(directory, record)
  return isDue ? record.electorate.filter(isOnline(holders)) : []
}
