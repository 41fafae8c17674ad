/**
 * Dispatch and admission control for peer messages. Data messages are accepted only from live members, and
 * each member's requests are rate-limited.
 */

import { onCompareMessage } from './anti-entropy/reconciler.ts'
import { onAuditMessage } from './audits/audits.ts'
import { recordMessageFrom } from './audits/faults.ts'
import type { PeerId } from './base/block.ts'
import { DATA_LIMITS as LIMITS } from './base/limits.ts'
import { onGcMessage } from './gc/gc.ts'
import { isOnline } from './membership/member.ts'
import { ownMember } from './membership/state.ts'
import { step as membershipStep } from './membership/swim.ts'
import { onDirectoryMessage, shareDirectory } from './mirrors/discovery.ts'
import { onRefMessage } from './refs/refs.ts'
import { mayList } from './repair.ts'
import type { AtRiskMessage } from './safety/at-risk.ts'
import { onScrubMessage } from './safety/scrub.ts'
import { onSurveyMessage, type SurveyAction, type SurveyMessage } from './safety/survey.ts'
import { onSeatMessage } from './seats/receive.ts'
import type { Core, CoreEvent, Effect } from './types.ts'
import { refContext, surveyContext, viewOf } from './views.ts'
import {
  isAudit,
  isCompare,
  isGc,
  isGossip,
  isHeat,
  isMirror,
  isRef,
  isScrub,
  isSeat,
  type Message
} from './wire.ts'

/** Applies a peer's message. */
export function receive(
  core: Core,
  { from, message }: CoreEvent & { type: 'message' },
  nowMs: number,
  dataMs: number
): readonly Effect[] {
  recordMessageFrom(core.auditing.faults, from, dataMs)
  if (isGossip(message)) {
    return membershipStep(core.membership, { type: 'message', from, message }, nowMs)
  }
  if (!admit(core, from, message, nowMs)) return []
  if (isSeat(message)) {
    return core.rounds === undefined ? [] : onSeatMessage(core.rounds, from, message, dataMs)
  }
  if (isMirror(message) || isHeat(message)) {
    onDirectoryMessage(core.mirrorDirectory, from, message, dataMs)
    return []
  }
  if (isRef(message)) {
    const answers = onRefMessage(core.refs, refContext(core, dataMs), from, message)
    if (message.type !== 'ref-query' && message.type !== 'ref-check') return answers
    const request = { ref: message.id, self: core.self, to: from }
    return [...shareDirectory(core.mirrorDirectory, core.mirrors, request, dataMs), ...answers]
  }
  if (message.type === 'bad-copy') {
    return [{ type: 'check-copy', key: message.key, from, reason: message.reason }]
  }
  if (isGc(message)) return onGcMessage(core.gc, core, from, message, dataMs)
  if (isScrub(message)) return onScrubMessage(from, message)
  if (isAudit(message)) return onAuditMessage(core.auditing, { from, message }, viewOf(core, dataMs))
  if (!isCompare(message)) return onSurvey(core, from, message, dataMs)
  const peer = { from, canRepair: mayList(core.fetches, from, dataMs) }
  return onCompareMessage(core.reconciler, core.holders, peer, message, dataMs)
}

/** Unsolicited requests, which are rate-limited per sender. */
const RATE_LIMITED: readonly Message['type'][] = [
  ...([
    'compare',
    'compare-sums',
    'offer',
    'survey',
    'inquiry',
    'bad-copy',
    'release',
    'more-claims',
    'gc-query-batch'
  ] as const),
  ...([
    'ref-list',
    'ref-list-others',
    'ref-list-keys',
    'ref-list-removals',
    'ref-expiry-poll',
    'ask-hold',
    'challenge',
    'witness',
    'accuse',
    'scrub-request',
    'list-at-risk',
    'vouchers',
    'reports',
    'ask-seats',
    'leases-expired'
  ] as const)
]

function admit(core: Core, from: PeerId, { type }: Message, nowMs: number): boolean {
  const member = core.membership.table.known.get(from)?.member
  if (from === core.self || member === undefined || !isOnline(member.state)) return false
  if (!RATE_LIMITED.includes(type)) return true
  // A listing of many names takes hundreds of pages, and the members of a private network are trusted.
  if (type.startsWith('ref-list') && core.refs.roster !== undefined) return true
  const second = Math.floor(nowMs / 1_000)
  if (second !== core.requestSecond) core.requestCounts.clear()
  core.requestSecond = second
  const count = (core.requestCounts.get(from) ?? 0) + 1
  core.requestCounts.set(from, count)
  return count <= LIMITS.questionsPerSecond
}

/**
 * An inquiry without keys asks whether this member is staying. A leaving member does not reply (`mayLeave`).
 */
function onSurvey(
  core: Core,
  from: PeerId,
  message: SurveyMessage | AtRiskMessage,
  nowMs: number
): SurveyAction[] {
  const isStaying = ownMember(core.membership).state === 'alive'
  if (message.type === 'inquiry' && message.keys.length === 0 && !isStaying) return []
  return onSurveyMessage(core.surveys, surveyContext(core, nowMs), from, message)
}
