/**
 * Registration of new names. A record without a committed ancestor is stored by a majority of the registrars
 * before any voter sees it. It is only proposed if its voters include those of every rival that they report.
 * So any two such proposals share a group of voters, whatever rosters their writers had.
 */
import type { PeerId } from '../base/block.ts'
import { isPeerOnline } from '../placement/holders.ts'
import type { DirectoryMessage } from './directory-messages.ts'
import type { NameDirectory, Registration } from './directory-state.ts'
import { eligibilityFor } from './eligibility.ts'
import { directoryRecord } from './learners.ts'
import { ABSTAINED, isAbstention } from './messages.ts'
import { propose } from './proposer.ts'
import { afterCheck } from './rollback-check.ts'
import { hasMajorities, isListed, isSameGroup, registrarGroups, unanimous } from './rules/directory.ts'
import { ENTRY_BYTES_MAX, type RefEntryBytes, writeEntry } from './rules/entry.ts'
import type { RefRecord } from './rules/record.ts'
import {
  isWriteFailure,
  mayStillWrite,
  nextRetryMs,
  PROPOSE_RETRY_MS,
  PROPOSE_TIMEOUT_MS,
  QUORUM_TIMEOUT_MS,
  UPDATES_MAX,
  type UpdateOutcome
} from './rules/update.ts'
import {
  type AfterPersist,
  type LoopbackContext,
  mergePeerEntry,
  mergeRecords,
  persist,
  type RefAction,
  type Refs,
  sendTo
} from './state.ts'
import { ensureRef, knownRef, refusalOf, verifyEntry } from './table.ts'

/** Bytes of a message that are left for the directory record and its receipts. */
const DIRECTORY_BYTES_MAX = 20 * 1024
export const NO_ENTRY: RefEntryBytes = { records: [] }

/** The directory record with its receipts, for a message. */
export function directoryBytes({ table }: Refs, { id }: NameDirectory): RefEntryBytes {
  const best = table.stored.get(id)?.entry.best
  return writeEntry({ id, best, rivals: [], forks: [] }, DIRECTORY_BYTES_MAX)
}

/** Proposes a record, after registering it if it would create a name. */
export function registerAndPropose(
  refs: Refs,
  context: LoopbackContext,
  proposal: Registration['proposal']
): RefAction[] {
  const { directory } = refs
  const { request, record } = proposal
  // `propose` refuses a record for which this node has no space.
  if (directory === undefined || !createsName(refs, directory, record) || refusalOf(refs.table, record))
    return propose(refs, context, proposal)
  if (directory.registrations.size >= UPDATES_MAX) {
    const reason = `this node is already creating ${UPDATES_MAX} names`
    return [{ type: 'ref-updated', request, outcome: { type: 'failed', reason } }]
  }
  const { nowMs } = context
  const registration: Registration = {
    proposal,
    directoryHash: undefined,
    responders: new Set(),
    failedWriters: new Set(),
    startedMs: nowMs,
    retryAtMs: nowMs
  }
  directory.registrations.set(request, registration)
  return advanceRegistration(refs, context, directory, registration)
}

function createsName({ table }: Refs, directory: NameDirectory, record: RefRecord): boolean {
  if (knownRef(table, record.id)?.entry.best !== undefined || record.epoch > 0) return false
  return isListed(record) && (record.id === directory.id || directoryRecord(table) !== undefined)
}

/** Completes a registration, gives it up, or asks the registrars that have not answered. */
export function advanceRegistration(
  refs: Refs,
  context: LoopbackContext,
  directory: NameDirectory,
  registration: Registration
): RefAction[] {
  const { table, roster } = refs
  const { proposal, responders, startedMs } = registration
  const { request, record } = proposal
  const { nowMs, holders } = context
  if (directory.registrations.get(request) !== registration) return []
  const current = directoryRecord(table)
  if (current?.hash !== registration.directoryHash) {
    // A registrar that answered under an earlier record may have adopted more names since.
    responders.clear()
    registration.directoryHash = current?.hash
    registration.retryAtMs = nowMs
  }
  // The directory's own first record is registered with every node.
  const groups = current === undefined ? unanimous(roster?.nodes.keys() ?? []) : registrarGroups(current)
  const end = (outcome: UpdateOutcome | undefined): RefAction[] => {
    directory.registrations.delete(request)
    return outcome === undefined
      ? propose(refs, context, proposal)
      : [{ type: 'ref-updated', request, outcome }]
  }
  const { best, rivals = [] } = knownRef(table, record.id)?.entry ?? {}
  const refused: UpdateOutcome = { type: 'refused', record, receipts: [], refusals: [] }
  // A successor gets here if this node has dropped its entry since the draft, for example after a handover.
  if (best !== undefined)
    return end([record.hash, ...record.predecessors].includes(best.record.hash) ? undefined : refused)
  if (hasMajorities(groups, (peer) => responders.has(peer))) {
    return end(rivals.every((rival) => includesVoters(record, rival.record)) ? undefined : refused)
  }
  if (nowMs < registration.retryAtMs) return []
  const silent = [...new Set(groups.flat())].filter((peer) => !responders.has(peer))
  const mayAnswer = (peer: PeerId): boolean =>
    isPeerOnline(holders, peer) && mayStillWrite(registration, peer, nowMs)
  const isQuorumPossible = hasMajorities(groups, mayAnswer)
  if (nowMs >= startedMs + (isQuorumPossible ? QUORUM_TIMEOUT_MS : PROPOSE_TIMEOUT_MS)) {
    return end({ type: 'too-few', record, receipts: [], silent })
  }
  registration.retryAtMs = nextRetryMs(registration, PROPOSE_RETRY_MS + (context.slackMs ?? 0), nowMs)
  const message: DirectoryMessage = {
    type: 'ref-register',
    token: request,
    directory: directoryBytes(refs, directory),
    entry: { records: [{ record: record.bytes, receipts: [] }] }
  }
  return silent.flatMap((to) => sendTo(refs, context, to, message))
}

function includesVoters(record: RefRecord, rival: RefRecord): boolean {
  return rival.voters.every((group) => record.voters.some((own) => isSameGroup(own, group)))
}

export function onLookup(
  refs: Refs,
  outer: LoopbackContext,
  directory: NameDirectory,
  { from, message }: { from: PeerId; message: DirectoryMessage & { type: 'ref-lookup' } }
): RefAction[] {
  return afterCheck(refs, outer, {
    eligibility: (context) => eligibilityFor(refs, context, message.id),
    respond: (context, isEligible) =>
      sendTo(refs, context, from, lookupReply(refs, directory, message, isEligible))
  })
}

/** A registrar's answer to a lookup. */
function lookupReply(
  refs: Refs,
  directory: NameDirectory,
  { token, id, under }: { token: number; id: string; under: string | undefined },
  isEligible: boolean
): DirectoryMessage {
  const entry = knownRef(refs.table, id)?.entry
  const isSame = directoryRecord(refs.table)?.hash === under
  return {
    type: 'ref-lookup-reply',
    token: isEligible ? token : token + ABSTAINED,
    id,
    under,
    directory: isSame ? NO_ENTRY : directoryBytes(refs, directory),
    entry: entry === undefined ? NO_ENTRY : writeEntry(entry, ENTRY_BYTES_MAX - DIRECTORY_BYTES_MAX)
  }
}

/** Stores a record as a rival, without voting for it, and answers once it is durable. */
export function onRegister(
  refs: Refs,
  context: LoopbackContext,
  directory: NameDirectory,
  { from, message }: { from: PeerId; message: DirectoryMessage & { type: 'ref-register' } }
): RefAction[] {
  const { table } = refs
  const actions = mergePeerEntry(refs, context, directory.id, message.directory)
  const directoryHash = verifyEntry(table, message.directory)[0]?.record.hash
  const [known] = verifyEntry(table, message.entry)
  if (known === undefined) return actions
  // A node that forgot in a crash that it is a registrar would hand the name over and drop it.
  const hash = directoryRecord(table)?.hash
  if (hash !== undefined && hash !== directory.durable) {
    actions.push(...persist(refs, ensureRef(table, directory.id, true), { type: 'directory', hash }))
  }
  const { id } = known.record
  const local = ensureRef(table, id, true)
  actions.push(...mergeRecords(refs, context, local, [known]))
  const stored = afterCheck(refs, context, {
    eligibility: (later) => eligibilityFor(refs, later, id),
    respond(_now, isEligible) {
      const reply = lookupReply(
        refs,
        directory,
        { token: message.token, id, under: directoryHash },
        isEligible
      )
      return persist(refs, local, { type: 'reply', to: from, message: reply })
    }
  })
  return [...actions, ...stored]
}

/** A registrar that could not store the record abstains. The proposer then waits less long for it. */
export function onReplyNotStored(
  refs: Refs,
  context: LoopbackContext,
  { to, message }: AfterPersist & { type: 'reply' }
): RefAction[] {
  if (message.type !== 'ref-lookup-reply') return []
  const token = isAbstention(message.token) ? message.token : message.token + ABSTAINED
  return sendTo(refs, context, to, { ...message, token, directory: NO_ENTRY, entry: NO_ENTRY })
}

export function onRegistered(
  refs: Refs,
  context: LoopbackContext,
  directory: NameDirectory,
  { from, message }: { from: PeerId; message: DirectoryMessage & { type: 'ref-lookup-reply' } }
): RefAction[] {
  const abstains = isAbstention(message.token)
  const registration = directory.registrations.get(abstains ? message.token - ABSTAINED : message.token)
  if (registration?.proposal.record.id !== message.id) return []
  if (abstains && isWriteFailure(message)) registration.failedWriters.add(from)
  else registration.failedWriters.delete(from)
  if (abstains) return []
  const merged = mergePeerEntry(refs, context, message.id, message.entry)
  if (message.under === registration.directoryHash) registration.responders.add(from)
  return [...merged, ...advanceRegistration(refs, context, directory, registration)]
}
