/**
 * Drafting of a ref's next record from its entry: a successor, a settlement of rivals or a recovery, unless
 * an uncommitted proposal must be finished first. The key's owner signs the result.
 */
import type { PeerId } from '../../base/block.ts'
import type { KnownRef, RefEntry } from './entry.ts'
import { isContested } from './finality.ts'
import { asMaintenance, hasSeenLastWrite } from './last-write.ts'
import { facetsOf, recordType } from './meaning.ts'
import { copiedState, metadataAfter } from './promotion.ts'
import {
  compareRefs,
  HISTORY_MAX,
  majorityOf,
  PREDECESSORS_MAX,
  type RefBody,
  type RefPast,
  type RefRecord,
  votersAfter
} from './record.ts'
import { withRecovery } from './recoveries.ts'

/** Earlier states that a new name retains. */
export const DEFAULT_EARLIER_STATES = 1

/** The parts of an update that a user chooses. */
export interface RefUpdateOptions {
  replicas?: number | undefined
  /** Milliseconds; 0 is unlimited. */
  lifetimeMs?: number | undefined
  /** Number of earlier roots whose blocks are retained. */
  keep?: number | undefined
  /** Compare-and-swap: no write has followed this sequence. 0 for a ref that must not exist yet. */
  ifSequence?: number | undefined
  /** Supersede conflicting proposals of which none is committed. */
  settle?: boolean | undefined
  /** Appoint new voters without a quorum of the old ones. This may fork the ref. */
  recover?: boolean | undefined
  /** For a ref with a single voter: give it a normal configuration from now on. */
  share?: boolean | undefined
}

/** A requested update. Omitted fields keep their values, unless it re-creates the name (`recreation.ts`). */
export interface RefWant extends RefUpdateOptions {
  owner: PeerId
  name: string
  /** The bytes of a CID; `same` for the present root; undefined to remove the ref. */
  root: Uint8Array | 'same' | undefined
  metadata?: RefBody['metadata'] | undefined
  /** Compare-and-swap on the root. */
  ifRoot?: Uint8Array | undefined
  /**
   * Maintenance records do not fail `ifSequence`. That suits users, but not a node that has computed claims
   * or metadata from the very record that it means to follow.
   */
  ignoresMaintenance?: boolean | undefined
  /** No user has requested the update, and it leaves the content and the settings as they are. */
  isMaintenance?: boolean | undefined
  /** Skip the proof of absence, because a second first record would do no harm. For pins. */
  anew?: boolean | undefined
  /** Eight random hexadecimal digits, which tell this recovery from one on the other side of a partition. */
  recoveryId?: string | undefined
  /** For a recovery: the record of a mirror, which it continues or copies (`promotion.ts`). */
  promoted?: RefRecord | undefined
}

export type Draft =
  | { type: 'draft'; body: RefBody; chain: KnownRef[] }
  /** An uncommitted proposal, from any holder of the key. It must be finished first. */
  | { type: 'finish'; record: RefRecord; chain: KnownRef[] }
  /** Several proposals conflict, and none has a majority. */
  | { type: 'split'; rivals: RefRecord[] }
  /** The compare-and-swap condition failed. */
  | { type: 'moved'; best: KnownRef | undefined }
  | { type: 'absent' }

export interface DraftContext {
  network: string
  /** The default replication factor of a new ref. */
  replicas: number
  /** The next configuration for a replication factor. */
  electorate(replicas: number): PeerId[]
}

export function draftRef(entry: RefEntry, want: RefWant, context: DraftContext): Draft {
  const { best } = entry
  const before = best?.record
  if (want.recover === true) return draftRecovery(entry, want, context)
  const heads = headsToResolve(entry)
  const [first, second] = heads
  // A single first record has nothing to be settled with. A voter that chose another reports it in its
  // refusal.
  const isSoleFirstRecord = best === undefined && second === undefined
  if (first !== undefined && (want.settle !== true || isSoleFirstRecord)) {
    if (second !== undefined) return { type: 'split', rivals: heads.map(({ record }) => record) }
    return { type: 'finish', record: first.record, chain: chainOf(entry, first.record) }
  }
  // Its proposer may be about to report a rival as unanimous, so only contested ones are settled.
  const uncontested = heads.find((rival) => !isContested(entry, rival))?.record
  if (uncontested !== undefined)
    return { type: 'finish', record: uncontested, chain: chainOf(entry, uncontested) }
  if (failsCondition(before, want)) return { type: 'moved', best }
  if (want.root === 'same' && before?.root === undefined) return { type: 'absent' }
  const predecessors = predecessorsOf(entry, heads).slice(0, PREDECESSORS_MAX)
  const records = predecessors.map(({ record }) => record)
  const maxSequence = records.reduce((max, { sequence }) => Math.max(max, sequence), 0)
  const body = bodyOf(want, context, { before, predecessors: records, sequence: maxSequence + 1 })
  const draft = { ...body, voters: records.length === 0 ? [body.electorate] : votersAfter(records) }
  return { type: 'draft', body: draft, chain: chainOf(entry, draft) }
}

/** A pin's recovery repeats an update that has failed. It replaces that rival, and needs no settlement. */
function headsToResolve(entry: RefEntry): KnownRef[] {
  const heads = headsOf(entry)
  const latest = heads.at(-1)?.record
  if (latest === undefined || recordType(latest) !== 'pin') return heads
  return heads.filter(({ record }) => record.epoch === latest.epoch)
}

/**
 * The predecessors tell a voter which commit a settlement is built on: `best` is among them, unless two of
 * them follow it directly.
 */
function predecessorsOf({ best, rivals }: RefEntry, heads: readonly KnownRef[]): KnownRef[] {
  const isNext = ({ record }: KnownRef) => record.sequence === (best?.record.sequence ?? 0) + 1
  if (heads.filter(isNext).length > 1) return [...heads]
  return [...new Set([...(best === undefined ? rivals.filter(isNext) : [best]), ...heads])]
}

/** The rivals that no other rival settles. */
export function headsOf({ rivals }: Pick<RefEntry, 'rivals'>): KnownRef[] {
  const followed = new Set(rivals.flatMap(({ record }) => record.predecessors))
  return rivals.filter(({ record }) => !followed.has(record.hash))
}

/**
 * The rivals that silent voters may have committed. Each voter in `responders` has reported all its votes,
 * except those that it lost in a rollback. Of a unanimous record a majority remains then, unless it had two
 * voters.
 */
export function maybeAcknowledged(entry: RefEntry, responders: ReadonlySet<PeerId>): RefRecord[] {
  const undecided = entry.rivals.filter((rival) =>
    rival.record.voters.every((group) => {
      const hasVoted = (peer: PeerId) => rival.receipts.has(peer)
      if (group.length === 2 && group.some(hasVoted) && !isContested(entry, rival)) return true
      return group.filter((peer) => hasVoted(peer) || !responders.has(peer)).length >= majorityOf(group)
    })
  )
  return headsOf({ rivals: undecided }).map(({ record }) => record)
}

function failsCondition(before: RefRecord | undefined, want: RefWant): boolean {
  const { ifSequence, ifRoot, ignoresMaintenance } = want
  const holds = (sequence: number): boolean =>
    ignoresMaintenance === true ? hasSeenLastWrite(before, sequence) : sequence === (before?.sequence ?? 0)
  if (ifSequence !== undefined && !holds(ifSequence)) return true
  return ifRoot !== undefined && before?.root?.join() !== ifRoot.join()
}

function bodyOf(
  want: RefWant,
  context: DraftContext,
  ancestry: { before: RefRecord | undefined; predecessors: readonly RefRecord[]; sequence: number }
): RefBody {
  const { before, predecessors, sequence } = ancestry
  const replicas = want.replicas ?? before?.replicas ?? context.replicas
  const root = want.root === 'same' ? before?.root : want.root
  const metadata = metadataAfter(before?.metadata ?? [], {
    metadata: want.metadata,
    share: want.share === true || want.recover === true
  })
  const { soleVoter } = facetsOf(metadata)
  const body = {
    network: context.network,
    owner: want.owner,
    name: want.name,
    epoch: before?.epoch ?? 0,
    since: before?.since ?? 1,
    sequence,
    root,
    predecessors: predecessors.map(({ hash }) => hash),
    replicas,
    lifetimeMs: want.lifetimeMs ?? before?.lifetimeMs ?? 0,
    electorate: soleVoter === undefined ? context.electorate(replicas) : [soleVoter],
    voters: [],
    keep: want.keep ?? before?.keep ?? DEFAULT_EARLIER_STATES,
    history: historyOf(before, predecessors),
    metadata
  }
  return want.isMaintenance === true ? asMaintenance(body, before) : body
}

/** The ref's earlier roots, newest first: settled rivals, then their ancestors. */
function historyOf(before: RefRecord | undefined, predecessors: readonly RefRecord[]): RefPast[] {
  const ancestors =
    before === undefined || predecessors.some(({ hash }) => hash === before.hash)
      ? predecessors
      : [...predecessors, before]
  const latest = [...ancestors].sort((a, b) => compareRefs(b, a))
  const past = latest.map(({ sequence, root }) => ({ sequence, root }))
  const all = [...past, ...(before?.history ?? [])]
  // Repeated roots, as reconfigurations leave them, are dropped first, so that they evict no others.
  for (let i = all.length - 1; i > 0 && all.length > HISTORY_MAX; i--) {
    if (all[i]?.root?.join() === all[i - 1]?.root?.join()) all.splice(i - 1, 1)
  }
  return all.slice(0, HISTORY_MAX)
}

function draftRecovery(entry: RefEntry, want: RefWant, context: DraftContext): Draft {
  const before = want.promoted ?? entry.best?.record ?? proposalToRecover(entry)
  if (before === undefined) return { type: 'absent' }
  if (before.id !== entry.id) return draftCopy(entry, before, want, context)
  const known = bestAndRivals(entry)
  const epoch = epochAfter([before, ...known.map(({ record }) => record)])
  const sequence = before.sequence + 1
  // All records of a pin have one root, so its recoveries need not be told apart.
  const id = recordType(before) === 'pin' ? undefined : want.recoveryId
  const metadata =
    id === undefined ? before.metadata : withRecovery(before.metadata, { epoch, since: sequence, id })
  const body = bodyOf(want, context, { before: { ...before, metadata }, predecessors: [before], sequence })
  // The recovery builds on `before`. Any other committed record from this sequence on is a fork.
  return { type: 'draft', body: { ...body, epoch, since: sequence, voters: [body.electorate] }, chain: known }
}

/** A recovery that creates a name with the state of another. It may continue the records of a removed one. */
function draftCopy(entry: RefEntry, original: RefRecord, want: RefWant, context: DraftContext): Draft {
  const { best } = entry
  if (best?.record.root !== undefined) return { type: 'moved', best }
  const known = bestAndRivals(entry)
  const epoch = epochAfter(known.map(({ record }) => record))
  const sequence = (best?.record.sequence ?? 0) + 1
  const state = copiedState(original)
  const { recoveryId: id } = want
  const former = best?.record.metadata ?? []
  const inherited = id === undefined ? former : withRecovery(former, { epoch, since: sequence, id })
  const electorate = context.electorate(state.replicas)
  const body: RefBody = {
    ...state,
    network: context.network,
    owner: want.owner,
    name: want.name,
    epoch,
    since: sequence,
    sequence,
    predecessors: best === undefined ? [] : [best.record.hash],
    electorate,
    voters: [electorate],
    metadata: metadataAfter(inherited, { metadata: state.metadata, share: true })
  }
  return { type: 'draft', body, chain: known }
}

function bestAndRivals({ best, rivals }: RefEntry): KnownRef[] {
  return best === undefined ? [...rivals] : [...rivals, best]
}

function epochAfter(records: readonly RefRecord[]): number {
  return records.reduce((max, { epoch }) => Math.max(max, epoch), 0) + 1
}

/** The latest proposal. A creation goes before its own withdrawal, so that a recovery keeps the data. */
function proposalToRecover({ rivals }: RefEntry): RefRecord | undefined {
  const last = rivals.at(-1)?.record
  if (last === undefined) return undefined
  const isCreation = ({ record }: KnownRef) => record.root !== undefined && compareRefs(record, last) === 0
  return rivals.findLast(isCreation)?.record ?? last
}

/** The ancestors that a voter needs to validate a record, back to a committed one. */
export function chainOf(entry: RefEntry, { predecessors }: Pick<RefRecord, 'predecessors'>): KnownRef[] {
  const { best, rivals } = entry
  if (predecessors.length === 0) return []
  if (best !== undefined && predecessors.length === 1 && best.record.hash === predecessors[0]) return [best]
  return [...rivals.slice(0, PREDECESSORS_MAX), ...(best === undefined ? [] : [best])]
}
