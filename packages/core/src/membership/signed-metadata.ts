/** Authentication of member metadata. Gossip about a member counts only with that member's signature. */

import type { PeerId } from '../base/block.ts'
import { concat, toUtf8 } from '../base/bytes.ts'
import { encode } from '../base/codec.ts'
import type { Crypto } from '../base/crypto.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import { type Member, type OnlineMember, type SettledMember, unsignedCodec } from './member.ts'
import type { Membership } from './state.ts'

const DOMAIN = toUtf8('cairn/facts/1\n')

/** The bytes that a member signs for its metadata. */
export function metadataStatement(member: OnlineMember): Uint8Array {
  return concat([DOMAIN, encode(unsignedCodec, member)])
}

/** Signs the local member's record. */
export function signMetadata(member: Member, { sign }: Pick<Crypto, 'sign'>): OnlineMember {
  const { signature: _, ...metadata } = member as OnlineMember
  return { ...metadata, signature: sign(metadataStatement(metadata)) }
}

/** Whether to accept a member record received from a peer. */
export function isAuthentic(state: Membership, member: SettledMember, from: PeerId, nowMs: number): boolean {
  return member.signature !== undefined && mayVerify(state, from, nowMs) && hasSigned(member, state.crypto)
}

/** Whether a record has its member's signature. A dead member signed it as alive or leaving. */
export function hasSigned(member: SettledMember, { verify }: Pick<Crypto, 'verify'>): boolean {
  const { id, state, signature } = member
  if (signature === undefined) return false
  const signed = state === 'alive' || state === 'leaving' ? [state] : (['alive', 'leaving'] as const)
  return signed.some((one) => verify(id, metadataStatement({ ...member, state: one }), signature))
}

/** Rate-limits signature checks, about 100 us each. A sender over the limit is ignored for this second. */
function mayVerify(state: Membership, from: PeerId, nowMs: number): boolean {
  const { checks } = state
  const second = Math.floor(nowMs / 1_000)
  if (second !== checks.second) Object.assign(checks, { second, total: 0, bySender: new Map() })
  const count = (checks.bySender.get(from) ?? 0) + 1
  if (count > LIMITS.checksPerSecondOfOne || checks.total >= LIMITS.checksPerSecond) return false
  checks.bySender.set(from, count)
  checks.total++
  return true
}
