/**
 * Members that a client learns from its node. A member's URL is only a claim, so the member proves its
 * identity there, with a signature and before it is sent a token.
 */
import { apiProofStatement, CairnError, fromHex, mayFailOverTo, type PeerId, toHex } from '@cairn/core'

/** Members that a client remembers. It probes them all when its node is silent. */
const MEMBERS_MAX = 8
const CHALLENGE_BYTES = 16

export const MEMBERS_PATH = '/v1/failover'

export interface Member {
  readonly id: PeerId
  /** As the member has announced and signs it. */
  readonly url: string
}

export interface MemberList {
  /** The node that has answered. */
  id: PeerId
  members: Member[]
}

export type Verify = (peer: PeerId, bytes: Uint8Array, signature: Uint8Array) => Promise<boolean>

/**
 * The members that may receive a token that was meant for `configuredUrl`. The node that has answered
 * comes last, because its URL is probably just another way to the configured one.
 */
export function usableMembers(configuredUrl: string, { id: self, members }: MemberList): Member[] {
  const isUsable = ({ url }: Member): boolean => {
    const origin = URL.parse(url)?.origin ?? ''
    const isPlainOrigin = /^https?:/.test(origin) && [origin, `${origin}:80`].includes(url)
    return isPlainOrigin && origin !== configuredUrl && mayFailOverTo(configuredUrl, origin)
  }
  return members
    .filter(isUsable)
    .sort((a, b) => Number(a.id === self) - Number(b.id === self))
    .slice(0, MEMBERS_MAX)
}

/** @param get requests a path at the member's URL, without a token @throws CairnError UNREACHABLE */
export async function authenticate(
  { id, url }: Member,
  get: (path: string) => Promise<unknown>,
  verify: Verify
): Promise<void> {
  const challenge = toHex(crypto.getRandomValues(new Uint8Array(CHALLENGE_BYTES)))
  try {
    const { signature } = (await get(`${MEMBERS_PATH}/proof?challenge=${challenge}`)) as { signature: string }
    if (await verify(id, apiProofStatement(url, challenge), fromHex(signature))) return
    throw new CairnError('BAD_MESSAGE', 'wrong signature')
  } catch (cause) {
    if (CairnError.is(cause, 'UNREACHABLE')) throw cause
    throw new CairnError('UNREACHABLE', `${url} did not prove that it is the node ${id}`, {
      cause,
      hint: 'give the URLs of the nodes as `urls`'
    })
  }
}
