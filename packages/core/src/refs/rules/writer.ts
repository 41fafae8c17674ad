/**
 * Writer state machine: one update in rounds of draft, sign and propose. It finishes a pending proposal
 * first, follows a faster rival, and settles a conflict if allowed. A node, a client or the simulator drives
 * it by passing each result and getting the next step.
 */

import { pick, type Random } from '../../base/random.ts'
import type { Draft, RefWant } from './draft.ts'
import type { KnownRef } from './entry.ts'
import { isFinal } from './finality.ts'
import { withoutRootTimes } from './metadata.ts'
import type { RefReceipt } from './receipt.ts'
import type { RefBody, RefRecord } from './record.ts'
import type { UpdateOutcome } from './update.ts'

/** Rounds of one update. Each but the last lost to a rival, or finished an earlier update. */
const ROUNDS_MAX = 8
/**
 * Base of the randomized exponential backoff between rounds, ms, without which concurrent writers would split
 * the votes again and again. A vote takes about 10 ms.
 */
const ROUND_MS = 20

export type RefStep =
  /** Request a draft after `afterMs`. */
  | { type: 'draft'; want: RefWant; afterMs: number }
  | { type: 'sign'; body: RefBody }
  | { type: 'propose'; record: RefRecord }
  | { type: 'end'; result: RefResult }

export type RefNews =
  | { type: 'drafted'; draft: Draft | { type: 'unknown' } }
  | { type: 'signed'; record: RefRecord }
  | { type: 'updated'; outcome: UpdateOutcome | { type: 'failed'; reason: string } }
  /**
   * The node that was asked has failed. Start again with another; what was signed may have been committed.
   */
  | { type: 'lost' }

/** The outcome of an update. */
export type RefResult =
  | { type: 'acknowledged'; record: RefRecord; receipts: RefReceipt[] }
  /** Each rival has some votes, and none has a majority. */
  | { type: 'conflict'; rivals: RefRecord[] }
  /** The compare-and-swap condition failed. */
  | { type: 'moved'; best: RefRecord | undefined }
  /** No quorum. If a record was signed, the outcome is unknown: the next writer may still commit it. */
  | {
      type: 'too-few'
      record: RefRecord | undefined
      silent: string[]
      /** The voters answered, but other updates won every round. */
      isOvertaken?: boolean
    }
  | { type: 'absent' }
  | { type: 'failed'; reason: string }

export interface RefWriter {
  readonly want: RefWant
  readonly random: Random
  /** The records signed for this update. If one of them is committed, the update has succeeded. */
  readonly signed: RefRecord[]
  /** Hashes of records that voters refused. Proposing them again would be futile. */
  readonly refused: Set<string>
  rounds: number
  /** The record that is being voted on. */
  proposed: RefRecord | undefined
}

export function newRefWriter(want: RefWant, random: Random = () => 0): { writer: RefWriter; step: RefStep } {
  const writer: RefWriter = { want, random, signed: [], refused: new Set(), rounds: 1, proposed: undefined }
  return { writer, step: { type: 'draft', want: { ...want, settle: false }, afterMs: 0 } }
}

export function onRefWriter(writer: RefWriter, event: RefNews): RefStep {
  switch (event.type) {
    case 'drafted':
      return onDrafted(writer, event.draft)
    case 'signed':
      writer.signed.push(event.record)
      return propose(writer, event.record)
    case 'updated':
      return onOutcome(writer, event.outcome)
    case 'lost':
      return nextRound(writer, false)
  }
}

function end(result: RefResult): RefStep {
  return { type: 'end', result }
}

/** Another node has committed this writer's record. Unless it is final, proposing it again confirms it. */
function onCommittedElsewhere(writer: RefWriter, known: readonly KnownRef[], record: RefRecord): RefStep {
  const own = known.find((one) => one.record.hash === record.hash)
  if (own === undefined || !isFinal(own)) return propose(writer, record)
  return end({ type: 'acknowledged', record, receipts: [...own.receipts.values()] })
}

function propose(writer: RefWriter, record: RefRecord): RefStep {
  writer.proposed = record
  return { type: 'propose', record }
}

function nextRound(writer: RefWriter, settle: boolean): RefStep {
  writer.proposed = undefined
  if (writer.rounds++ >= ROUNDS_MAX) {
    const isOvertaken = new Set(writer.signed.map(({ sequence }) => sequence)).size > 1
    return end({ type: 'too-few', record: writer.signed.at(-1), silent: [], isOvertaken })
  }
  const afterMs = pick(writer.random, ROUND_MS * 2 ** (writer.rounds - 1))
  return { type: 'draft', want: { ...writer.want, settle }, afterMs }
}

function onDrafted(writer: RefWriter, draft: Draft | { type: 'unknown' }): RefStep {
  switch (draft.type) {
    case 'draft': {
      const ownRecord = writer.signed.find(({ hash }) => draft.body.predecessors.includes(hash))
      const hasOnePredecessor = draft.body.predecessors.length === 1
      if (ownRecord !== undefined && hasOnePredecessor)
        return onCommittedElsewhere(writer, draft.chain, ownRecord)
      return { type: 'sign', body: draft.body }
    }
    case 'finish':
      if (writer.refused.has(draft.record.hash)) return onSplitVote(writer, [draft.record])
      return propose(writer, draft.record)
    case 'split':
      return onSplitVote(writer, draft.rivals)
    case 'moved': {
      const best = draft.best?.record
      const ownRecord = writer.signed.find(({ hash }) => hash === best?.hash)
      if (ownRecord !== undefined)
        return onCommittedElsewhere(writer, draft.best === undefined ? [] : [draft.best], ownRecord)
      return end({ type: 'moved', best })
    }
    case 'absent':
      return end({ type: 'absent' })
    case 'unknown':
      return end({ type: 'too-few', record: undefined, silent: [] })
  }
}

function onOutcome(writer: RefWriter, outcome: UpdateOutcome | { type: 'failed'; reason: string }): RefStep {
  if (outcome.type === 'failed') return end(outcome)
  const { record } = outcome
  const own = writer.signed.some(({ hash }) => hash === record.hash)
  switch (outcome.type) {
    case 'acknowledged':
      // The same change, proposed by another device of the owner or by an earlier attempt, counts as this
      // update.
      if (own || satisfiesRequest(record, writer.want)) return end(outcome)
      return nextRound(writer, false)
    case 'refused':
      writer.refused.add(record.hash)
      return own ? nextRound(writer, false) : onSplitVote(writer, [record])
    case 'too-few':
      return end({ type: 'too-few', record, silent: outcome.silent })
  }
}

function satisfiesRequest(record: RefRecord, want: RefWant): boolean {
  const { root, replicas, lifetimeMs, keep, metadata, ifSequence, recover } = want
  if (recover === true || root === 'same' || root?.join() !== record.root?.join()) return false
  if (ifSequence !== undefined && record.sequence !== ifSequence + 1) return false
  const proposed = withoutRootTimes(record.metadata)
  if (metadata !== undefined && JSON.stringify(metadata) !== JSON.stringify(proposed)) return false
  return (
    (keep ?? record.keep) === record.keep &&
    (replicas ?? record.replicas) === record.replicas &&
    (lifetimeMs ?? record.lifetimeMs) === record.lifetimeMs
  )
}

function onSplitVote(writer: RefWriter, rivals: RefRecord[]): RefStep {
  return writer.want.settle === true ? nextRound(writer, true) : end({ type: 'conflict', rivals })
}
