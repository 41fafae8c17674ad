/**
 * Entry point of storage audits: dispatch to the prover (`prover.ts`), the auditor (`auditor.ts`) and fault
 * detection (`faults.ts`).
 */

import type { LocalSummaries } from '../anti-entropy/state.ts'
import type { BlockKey, PeerId } from '../base/block.ts'
import { CairnError } from '../base/errors.ts'
import { onStoreAnswer } from '../base/store-requests.ts'
import {
  type AuditSchedule,
  type Audits,
  auditsDeadline,
  auditsForget,
  auditsTick,
  type ChallengedRange,
  createAudits,
  onChallengeMade,
  onHold,
  onProof,
  startChallenge
} from './auditor.ts'
import {
  createFaults,
  type Faults,
  faultsDeadline,
  faultsForget,
  faultsTick,
  onAccuse,
  onRequested,
  onRetract,
  onWitness,
  resendFaults,
  type View
} from './faults.ts'
import type { AuditAction, AuditMessage, FromStore } from './messages.ts'
import {
  type AuditOptions,
  createProver,
  onAskHold,
  onChallenge,
  onRetracted,
  type Prover,
  proverTick
} from './prover.ts'
import type { Range } from './statements.ts'

export interface Auditing {
  readonly self: PeerId
  readonly holding: Prover
  readonly audits: Audits
  readonly faults: Faults
}

export type AuditEvent =
  /** A caller's request to challenge a member now. The reply is `challenged`. */
  | { type: 'challenge'; request: number; to: PeerId; nonce: Uint8Array; items: readonly ChallengedRange[] }
  | {
      type: 'challenge-made'
      token: number
      nonce: Uint8Array
      items: readonly (Range & { digest: Uint8Array | undefined })[]
    }
  /** Digests in the order of the `prove` items. Undefined for a block without an intact replica. */
  | { type: 'proved'; token: number; digests: readonly (Uint8Array | undefined)[] }
  /** A member requested a block that it has attested (`isWatched`). */
  | { type: 'requested'; from: PeerId; key: BlockKey }

export function createAuditing(options: AuditOptions & AuditSchedule, nowMs: number): Auditing {
  const { self, network, crypto, tokens } = options
  return {
    self,
    holding: createProver(options, nowMs),
    audits: createAudits(options, nowMs),
    faults: createFaults(self, network, crypto, tokens)
  }
}

export function onAuditEvent(auditing: Auditing, event: AuditEvent, view: View): AuditAction[] {
  const { audits, faults } = auditing
  switch (event.type) {
    case 'challenge':
      return startChallenge(audits, event, view.nowMs)
    case 'challenge-made':
      return onChallengeMade(audits, event, view.nowMs)
    case 'proved':
      return onAuditStore(auditing, event, view)
    case 'requested':
      onRequested(faults, event.from, event.key, view.nowMs)
      return []
  }
}

/** Handles an audit message. A malformed or wrongly signed one is ignored. */
export function onAuditMessage(
  auditing: Auditing,
  { from, message }: { from: PeerId; message: AuditMessage },
  view: View
): AuditAction[] {
  try {
    return receiveAudit(auditing, from, message, view)
  } catch (cause) {
    if (CairnError.is(cause, 'BAD_MESSAGE')) return []
    throw cause
  }
}

function receiveAudit(auditing: Auditing, from: PeerId, message: AuditMessage, view: View): AuditAction[] {
  const { audits, holding, faults } = auditing
  switch (message.type) {
    case 'ask-hold':
      return onAskHold(holding, from, message)
    case 'hold':
      return onHold(audits, faults, { from, message }, view)
    case 'witness':
      onWitness(faults, message.signed, view.nowMs)
      return []
    case 'challenge':
      return onChallenge(holding, from, message)
    case 'proof':
      return onProof(audits, faults, { from, message }, view)
    case 'retract': {
      onRetract(faults, from, message, view.nowMs)
      return [{ type: 'send', to: from, message: { type: 'retracted', token: message.token } }]
    }
    case 'retracted':
      onRetracted(holding, from, message.token)
      return []
    case 'accuse':
      return onAccuse(faults, message.signed, view)
  }
}

/** Handles the store's reply to a request of this module. */
export function onAuditStore(auditing: Auditing, result: FromStore, view: View): AuditAction[] {
  const { holding, faults } = auditing
  return [...onStoreAnswer(holding.queries, result, view), ...onStoreAnswer(faults.checks, result, view)]
}

export function auditTick(auditing: Auditing, summaries: LocalSummaries, view: View): AuditAction[] {
  const { audits, holding, faults } = auditing
  return [
    ...proverTick(holding, view.nowMs),
    ...auditsTick(audits, summaries, view.holders, view.nowMs),
    ...faultsTick(faults, view)
  ]
}

export function auditDeadline({ audits, holding, faults }: Auditing): number {
  return Math.min(auditsDeadline(audits), holding.retractMs, faultsDeadline(faults))
}

/** Sends the known faults to a member that joined, or forgets one that is gone. */
export function auditMember(auditing: Auditing, peer: PeerId, isOnline: boolean): AuditAction[] {
  if (isOnline) return resendFaults(auditing.faults, peer)
  faultsForget(auditing.faults, peer)
  return auditsForget(auditing.audits, peer)
}
