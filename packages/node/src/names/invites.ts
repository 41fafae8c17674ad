/**
 * Invites. The use of a single-use invite is the creation of a ref that names the
 * joining node, so the quorum of that ref decides between two nodes that present it at once to different
 * members.
 */

import { randomBytes } from 'node:crypto'
import type { InviteLimits } from '@cairn/client'
import {
  CairnError,
  decodeRecord,
  encodeFields,
  INVITE_NAME_PREFIX,
  LIFETIME_MAX_MS,
  type PeerId
} from '@cairn/core'
import { privateNetworkOf } from '../admin/expel.ts'
import { networkKeyOf } from '../home/claim-signer.ts'
import { cryptoOf } from '../home/identity.ts'
import { INVITE_ID_BYTES, type InviteTerms, inviteKeyOf } from '../home/invite-key.ts'
import { formatInvite } from '../home/network.ts'
import { knownPeers } from '../shell/known-peers.ts'
import type { Shell } from '../shell/shell.ts'

type InviteDeps = Pick<
  Shell,
  'id' | 'network' | 'privateNetwork' | 'core' | 'transport' | 'nameOf' | 'wallClock'
>

/** The default lifetime of an invite, ms. A friend may not get to it before the weekend. */
const LIFETIME_MS = 7 * 86_400_000

/** @throws CairnError UNREACHABLE, BAD_REQUEST, CLOCK_UNCONFIRMED */
export function createInvite(shell: InviteDeps, limits: InviteLimits = {}): string {
  const { network, privateNetwork } = shell
  const addresses = knownPeers(shell)
  if (addresses.length === 0) {
    throw new CairnError(
      'UNREACHABLE',
      'this network has no public address yet, so nobody could join with an invite',
      {
        hint: 'cairn doctor shows whether this node is reachable · for a network on a LAN: --local'
      }
    )
  }
  // The invite of a network that anyone may join is only its address, which cannot expire.
  const { once = false, lifetimeMs = network.open ? Infinity : LIFETIME_MS } = limits
  const isLimited = once || lifetimeMs !== Infinity
  // This form has the founding secret, and every Cairn version understands it.
  const isPlain = network.open || (!network.personal && privateNetwork?.gatekeeper.isRotated() !== true)
  if (isPlain && !isLimited) return formatInvite(addresses, network)
  const [current] = privateNetworkOf(shell).gatekeeper.secrets(network.secret as string)
  if (lifetimeMs !== Infinity) shell.wallClock.checkNow('create an invite that expires')
  const terms = termsOf({ once, lifetimeMs })
  return formatInvite(addresses, network, { terms, key: inviteKeyOf(current?.secret as string, terms) })
}

function termsOf({ once, lifetimeMs }: Required<InviteLimits>): InviteTerms {
  if (lifetimeMs !== Infinity && !(lifetimeMs > 0 && lifetimeMs <= LIFETIME_MAX_MS)) {
    throw new CairnError('BAD_REQUEST', `${lifetimeMs} ms is not a valid lifetime for an invite`, {
      hint: 'give a positive lifetime, or Infinity for an invite that does not expire'
    })
  }
  return {
    once: once ? randomBytes(INVITE_ID_BYTES).toString('hex') : undefined,
    expiresS: lifetimeMs === Infinity ? undefined : Math.ceil((Date.now() + lifetimeMs) / 1_000)
  }
}

/** Whether `peer` is the first to use the invite. It may ask again. @throws CairnError without a quorum */
export async function redeemInvite(
  { refs, network }: Pick<Shell, 'refs' | 'network'>,
  invite: string,
  peer: PeerId
): Promise<boolean> {
  const name = INVITE_NAME_PREFIX + invite
  const key = networkKeyOf(network.id, network.secret as string)
  try {
    await refs.set(
      name,
      { root: undefined, metadata: encodeFields({ invitedNode: peer }), ifSequence: 0, settle: true },
      { id: key.id, crypto: cryptoOf(key) }
    )
    return true
  } catch (error) {
    const used = await refs.get({ owner: key.id, name }, { latest: true })
    if (used === undefined) throw error
    const meaning = decodeRecord(used)
    return meaning.type === 'invite' && meaning.invitedNode === peer
  }
}
