/** Rate limits on the probes and refutations that untrusted accusations can cause in a public network. */

import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import type { OnlineMember, Standing } from './member.ts'
import { hasSigned } from './signed-metadata.ts'
import { type Membership, ownMember, probeSoon } from './state.ts'

/**
 * Minimum interval between refutations, ms. An accuser repeats its accusation in each message to the accused.
 */
const REFUTE_INTERVAL_MS = 1_000

/** Queues a probe of an accused member, subject to a per-second limit. */
export function probeAccused(state: Membership, id: PeerId, nowMs: number): void {
  const { heed } = state
  const second = Math.floor(nowMs / 1_000)
  if (second !== heed.second) Object.assign(heed, { second, probes: 0 })
  if (heed.probes >= LIMITS.accusedPerSecond) return
  heed.probes++
  probeSoon(state, id)
}

/**
 * Whether a rumour about us needs a refutation: a newer signed record from an earlier run, or an accusation
 * of the current incarnation, the only kind that others may act on.
 */
export function mustRefute(state: Membership, rumour: Standing | OnlineMember, nowMs: number): boolean {
  if (rumour.state === 'alive' || rumour.state === 'leaving')
    return hasSigned(rumour as OnlineMember, state.crypto)
  if (
    rumour.incarnation !== ownMember(state).incarnation ||
    nowMs < state.heed.refutedMs + REFUTE_INTERVAL_MS
  )
    return false
  state.heed.refutedMs = nowMs
  return true
}
