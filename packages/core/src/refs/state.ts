/**
 * What the refs of one member consist of: what is known, what is under way, and what is being written to
 * disk. Also how news is taken. What follows from it is decided in `voter.ts`, `proposer.ts` and
 * `quorum-read.ts`.
 */

import type { PeerId } from '../base/block.ts'
import type { Holders } from '../placement/holders.ts'
import type { Loads } from '../transfer/peer-load.ts'
import type { RtoEstimator } from '../transfer/rto.ts'
import type { AntiEntropy, SpreadAction } from './anti-entropy.ts'
import type { RefGc, Tidied, UpkeepAction } from './gc.ts'
import type { RefMessage } from './messages.ts'
import type { NodeRoster } from './roster.ts'
import type { Proposal } from './rules/ballot.ts'
import type { Draft, RefWant } from './rules/draft.ts'
import { type KnownRef, markForks, type RefEntry, type RefEntryBytes } from './rules/entry.ts'
import type { RefRecord } from './rules/record.ts'
import type { Proof } from './rules/rollback-detection.ts'
import type { Update, UpdateOutcome } from './rules/update.ts'
import {
  carriersOf,
  type HeldRef,
  holdRef,
  knownRef,
  learn,
  type RefTable,
  readTold,
  stateBytes
} from './table.ts'

/**
 * How long news of a ref waits to be written, unless a vote is written before, ms. It could be asked for
 * again. By then all voters and carriers have told theirs, on a loaded machine too: what follows a vote on a
 * new name is one write, not five.
 */
const KEEP_TOLD_MS = 5_000

export type RefEvent =
  /**
   * Reads a ref by its id. With `latest`, a majority of its voters is asked. `own`: this member's key owns
   * it.
   */
  | { type: 'ref-read'; request: number; id: string; latest: boolean; own?: boolean }
  /** Asks for the next record of a ref, to be signed by whoever has the key. */
  | { type: 'ref-draft'; request: number; want: RefWant }
  /** Puts a signed record to the vote. */
  | { type: 'ref-propose'; request: number; record: RefRecord }
  /** Lists the refs that any member carries, of one owner or of all. */
  | { type: 'ref-list'; request: number; owner: PeerId | undefined }
  /** The state of a `keep-ref` is on disk, or could not be written. */
  | { type: 'ref-kept'; token: number; atMs: number; failed?: string }
  /** The work of a `tidy-ref` is done, or failed. */
  | ({ type: 'ref-tidied' } & Tidied)
  /** The time of day, said every now and then. */
  | { type: 'ref-clock'; atMs: number }
  /** An operator has declared these nodes lost for good. Names stop waiting for them. */
  | { type: 'ref-forget-nodes'; ids: readonly PeerId[] }

export type RefAction =
  | SpreadAction
  | UpkeepAction
  /**
   * Write this in place of what is on disk of the ref. With `awaited`, `ref-kept` is to say once it is
   * durable; else it may be written a moment later.
   */
  | { type: 'keep-ref'; token: number; id: string; bytes: Uint8Array; awaited: boolean }
  /**
   * Write how often this member has started, once all refs before are durable, and which start was the first
   * after its disk was restored. The next start adds one.
   */
  | { type: 'keep-boot'; boot: number; restored: number | undefined }
  /**
   * `begun`: what may have been acknowledged beyond the best record, though nobody who answered knows it. Who
   * reads the latest puts a single one to the vote, and has several settled, before telling anything.
   */
  | { type: 'ref-read-over'; request: number; entry: RefEntry; quorum: boolean; begun: readonly RefRecord[] }
  | { type: 'ref-drafted'; request: number; draft: Draft | { type: 'unknown' } }
  | { type: 'ref-updated'; request: number; outcome: UpdateOutcome | { type: 'failed'; reason: string } }
  /** Update this ref to the same root, because one of its voters is gone. */
  | { type: 'renew-ref'; owner: PeerId; name: string }
  /** The acknowledged state of a ref has changed. */
  | { type: 'ref-changed'; record: RefRecord; forks: RefRecord[] }

export interface QuorumRead {
  readonly request: number
  readonly id: string
  /** Undefined for a read. */
  readonly want: RefWant | undefined
  readonly latest: boolean
  /** When each member was first asked, ms. */
  readonly asked: Map<PeerId, number>
  readonly heard: Set<PeerId>
  /** When others are asked than those whose answers would be enough. Undefined once they are. */
  widenAtMs: number | undefined
  againAtMs: number
  readonly startedMs: number
  untilMs: number
}

export type AfterKept =
  | { type: 'vote'; id: string; hash: string; to: PeerId; token: number }
  /** `voted`: the same write has this member's vote for it. */
  | { type: 'update'; request: number; id: string; hash: string; voted: boolean }
  | { type: 'taken'; to: PeerId; token: number }

export interface Waiting {
  readonly proof: Proof
  readonly proposals: { from: PeerId; token: number; proposal: Proposal }[]
}

export interface Refs {
  readonly table: RefTable
  /** Undefined in a public network, where nodes come and go without notice. */
  readonly roster: NodeRoster | undefined
  readonly spread: AntiEntropy
  readonly upkeep: RefGc
  /** The number of this start. The next one has a higher one. */
  readonly boot: number
  readonly start: string
  readonly startedMs: number
  bootKept: number
  /** The first start after an older state was put on this disk. Undefined if that never was noticed. */
  restored: number | undefined
  readonly updates: Map<number, Update>
  readonly gathers: Map<number, QuorumRead>
  /** How soon each member answers what it is asked about refs, and how soon an answer is late. */
  readonly loads: Loads
  readonly pace: RtoEstimator
  readonly proofs: Map<string, Waiting>
  readonly kept: Map<number, AfterKept>
  /** Refs of which more is known than is on disk, and when that is to be written. */
  readonly unkept: Map<string, number>
  /** Refs whose last update was made here and acknowledged. The next one need not ask anybody first. */
  readonly mine: Set<string>
  nextToken: number
  renewAtMs: number
  /** Refs whose voters could not be replaced yet, when the next try is, and how long to wait after it. */
  readonly renewals: Map<string, { atMs: number; waitMs: number }>
  /** In these versions of the table and of the holders no ref was to be renewed. */
  settled: { table: number; view: number; roster: number } | undefined
}

/** What a step needs to know besides the refs. */
export interface RefScene {
  holders: Holders
  nowMs: number
  /** There are other members, and none was heard since the start. Nobody knows what they have. */
  apart: boolean
  /** This member started a moment ago, and may not know all other members yet. */
  young: boolean
}

/** The same for the functions in this room. What a member sends to itself arrives at once. */
export interface RefStage extends RefScene {
  receive(from: PeerId, message: RefMessage): RefAction[]
}

/** Sends a message to a member, which may be this one. */
export function post(refs: Refs, scene: RefStage, to: PeerId, message: RefMessage): RefAction[] {
  return to === refs.table.self ? scene.receive(to, message) : [{ type: 'send', to, message }]
}

export function keep(refs: Refs, held: HeldRef, after?: AfterKept): RefAction[] {
  const token = refs.nextToken++
  refs.unkept.delete(held.entry.id)
  if (after !== undefined) refs.kept.set(token, after)
  const awaited = after !== undefined
  return [{ type: 'keep-ref', token, id: held.entry.id, bytes: stateBytes(held), awaited }]
}

/** Has a ref written to disk soon. Nobody waits for it. */
export function keepSoon({ unkept }: Refs, { nowMs }: Pick<RefScene, 'nowMs'>, { entry }: HeldRef): void {
  if (!unkept.has(entry.id)) unkept.set(entry.id, nowMs + KEEP_TOLD_MS)
}

/** What a member that stops must still write to disk. */
export function unkeptRefs({ unkept, table }: Refs): { id: string; bytes: Uint8Array }[] {
  const all = [...unkept.keys()].map((id) => table.carried.get(id))
  return all.flatMap((held) => (held === undefined ? [] : { id: held.entry.id, bytes: stateBytes(held) }))
}

/** Writes what has waited long enough. */
export function keepDue(refs: Refs, nowMs: number): RefAction[] {
  const actions: RefAction[] = []
  for (const [id, atMs] of refs.unkept) {
    if (atMs > nowMs) break // they are in the order of their times
    refs.unkept.delete(id)
    const held = refs.table.carried.get(id)
    if (held !== undefined) actions.push(...keep(refs, held))
  }
  return actions
}

/** Takes what a member said of a ref that is known here or was asked about. */
export function take(refs: Refs, scene: RefScene, id: string, told: RefEntryBytes): RefAction[] {
  if (told.records.length === 0) return []
  const { table } = refs
  const held = holdRef(table, id, false)
  return takeRecords(refs, scene, held, readPeerEntry(refs, told))
}

/** Takes records, and has them written to disk. */
export function takeRecords(
  refs: Refs,
  scene: Pick<RefScene, 'nowMs'>,
  held: HeldRef,
  records: readonly KnownRef[]
): RefAction[] {
  const news = learnRecords(refs, held, records)
  if (news !== undefined && held.carried) keepSoon(refs, scene, held)
  return news ?? []
}

/** What follows from new records. Undefined if all were known. */
export function learnRecords(
  refs: Refs,
  held: HeldRef,
  records: readonly KnownRef[]
): RefAction[] | undefined {
  const before = held.entry.best?.record
  const forks = held.entry.forks.length
  if (!learn(refs.table, held, records)) return undefined
  const { best } = held.entry
  if (best === undefined || (best.record === before && held.entry.forks.length === forks)) return []
  const changed = { record: best.record, forks: held.entry.forks.map(({ record }) => record) }
  return [{ type: 'ref-changed', ...changed }]
}

/** Takes a ref that nobody here asked for. It is carried if it should be. */
export function takeUnasked(
  refs: Refs,
  scene: RefScene,
  told: RefEntryBytes,
  after: AfterKept | undefined
): RefAction[] {
  const { table } = refs
  const records = readPeerEntry(refs, told)
  const id = records[0]?.record.id
  if (id === undefined) return []
  const known = knownRef(table, id) ?? holdRef(table, id, false)
  const taken = takeRecords(refs, scene, known, records)
  const wasCarried = known.carried
  if (!wasCarried && !carriersOf(table, scene.holders, id).includes(table.self)) return taken
  const held = holdRef(table, id, true)
  if (after !== undefined) return [...taken, ...keep(refs, held, after)]
  if (!wasCarried) keepSoon(refs, scene, held)
  return taken
}

/** Verifies a peer's entry. Only in a private network is the peer trusted on which records are forks. */
function readPeerEntry({ table, roster }: Refs, entry: RefEntryBytes): KnownRef[] {
  const records = readTold(table, entry)
  return roster === undefined ? records : markForks(records)
}
