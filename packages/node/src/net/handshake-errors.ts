/** The reasons for which a handshake is refused, and the error that each side reports. */
import { CairnError, type Exclusion, OLDEST_RELEASE, type PeerId } from '@cairn/core'
import type { InviteTerms } from '../home/invite-key.ts'
import { type Credentials, isByInvite } from '../home/network.ts'

/** In the wire order of the private handshake. */
export const REASONS = [
  ...['version', 'network', 'secret', 'unready'],
  ...['expelled', 'revoked', 'expired', 'used', 'undecided', 'disputed']
] as const
export type Reason = (typeof REASONS)[number]

type Context = { peer: PeerId; credentials: Credentials }

const denied = (text: string, hint = 'get a new invite from a node of the network: cairn invite') =>
  new CairnError('WRONG_SECRET', text, { hint })
const busy = (text: string, hint: string) => new CairnError('BUSY', text, { hint })

/** Whether a handshake was refused because the listening side is still joining. */
export function isUnready(error: unknown): boolean {
  return CairnError.is(error, 'BUSY') && error.cause === 'unready'
}

/** The error of the side that was refused. */
export function refusalReceived(
  { peer, credentials }: Context,
  reason: Reason,
  theirNetwork: string | undefined
): CairnError {
  switch (reason) {
    case 'version':
      return new CairnError('WRONG_VERSION', `${peer} speaks another version of the protocol`)
    case 'network':
      return wrongNetwork(credentials.id, theirNetwork)
    case 'secret':
      if (isByInvite(credentials)) return wrongSecret(peer)
      return denied(
        'that node belongs to a private network, which requires an invite',
        'run cairn invite there, and join with the whole line that it prints: cairn join INVITE'
      )
    case 'unready':
      return new CairnError('BUSY', `${peer} has not joined a network itself yet`, {
        hint: 'try again shortly',
        cause: reason
      })
    case 'expelled':
      return exclusionError(peer, reason, credentials.personal)
    case 'revoked':
      return credentials.replicas === undefined
        ? denied('the invite was revoked: the network has changed its secret')
        : exclusionError(peer, reason)
    case 'expired':
      return denied('the invite has expired')
    case 'used':
      return denied('the invite was for one node only, and another has used it')
    case 'undecided':
      return undecidedInvite(peer, credentials.invite?.terms)
    case 'disputed':
      return denied(
        `${peer} and this node disagree on which nodes were expelled`,
        'see "A machine is stolen" in the disaster recovery guide'
      )
  }
}

/** The refusal does not say which of the invite's limits could not be checked. */
function undecidedInvite(peer: PeerId, terms: InviteTerms | undefined): CairnError {
  const used = `${peer} cannot tell whether the single-use invite was used`
  const retry = 'try again when most nodes of the network are online'
  if (terms?.expiresS === undefined) return busy(used, retry)
  const setClock = 'set the clock of that node; cairn status there shows what is wrong'
  if (terms.once !== undefined) return busy(`${used}, or its clock is wrong`, `${retry}, or ${setClock}`)
  return busy(`${peer} cannot tell whether the invite has expired, because its clock is wrong`, setClock)
}

/** The error of the side that refuses, for its log. */
export function refusalSent(context: Context, reason: Reason, theirNetwork: string | undefined): CairnError {
  const refused = (why: string) => new CairnError('WRONG_SECRET', `refused ${context.peer}: ${why}`)
  switch (reason) {
    case 'expelled':
      return refused('it was expelled')
    case 'revoked':
      return refused('its secret or invite was revoked')
    case 'unready':
      return new CairnError('BUSY', 'this node has not joined a network yet', { cause: reason })
    case 'undecided':
      return new CairnError('BUSY', `refused ${context.peer} for now: its invite cannot be checked`)
    case 'expired':
      return refused('its invite has expired')
    case 'used':
      return refused('its single-use invite was used before')
    default:
      return refusalReceived(context, reason, theirNetwork)
  }
}

/** The error of a former member. `by` is the name or id of the node that refuses it. */
export function exclusionError(by: string, reason: Exclusion, readmits = false): CairnError {
  const rejoin = `run cairn invite on ${by}, and restart this node with cairn join INVITE; it keeps its data`
  if (reason === 'expelled') {
    return denied(
      `${by} refuses this node: it was expelled from the network`,
      readmits ? rejoin : 'to use this machine again, join with a new invite and an empty data directory'
    )
  }
  return denied(
    `${by} refuses this node: the network changed its secret without it, so it needs a new invite`,
    rejoin
  )
}

export function wrongNetwork(ours: string | undefined, theirs: string | undefined): CairnError {
  const from = ours === undefined ? '' : `; this node belongs to ${ours}`
  return new CairnError('WRONG_NETWORK', `that node belongs to network ${theirs ?? 'unknown'}${from}`, {
    hint: 'join with an invite to the right network; a data directory belongs to one network'
  })
}

export function wrongSecret(peer: PeerId): CairnError {
  return denied(`${peer} and this node have different network secrets`)
}

export function wrongVersion(peer: PeerId, theirs: number, ours: number): CairnError {
  const hint = `update cairn ${theirs > ours ? 'on this machine' : 'on the other machine'}`
  const text = `${peer} speaks version ${theirs} of the protocol, this node version ${ours}`
  return new CairnError('WRONG_VERSION', text, { hint })
}

/**
 * The advice is in the message, because the log omits hints.
 * @param release undefined if the peer is too old for the handshake, and so has gossiped no version
 */
export function outdatedPeer(peer: PeerId, release?: string): CairnError {
  const runs = release === undefined ? 'an old release' : `cairn ${release}`
  const problem = `it runs ${runs}, and this node works only with ${OLDEST_RELEASE} and later`
  const remedy = 'Stop all nodes that are older, upgrade them, and start them again'
  return new CairnError('WRONG_VERSION', `refused ${peer}: ${problem}. ${remedy}`, {
    hint: `to keep the network serving, upgrade every node to ${OLDEST_RELEASE} first`
  })
}
