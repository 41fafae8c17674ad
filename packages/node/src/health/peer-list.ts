/** The nodes as `cairn peers` shows them. */
import {
  deliveryBytesPerSecond,
  directAddressesOf,
  isAsleep,
  isBehindNat,
  offersSpace,
  onlineRelaysOf,
  type PeerId,
  pathTo,
  relayTo,
  releaseOf,
  seatIn
} from '@cairn/core'
import type { PeerInfo } from '../api/node.ts'
import { auditOf } from '../blocks/audits.ts'
import { NO_DISK_CAPACITY } from '../home/no-space.ts'
import { listedNodes } from '../shell/node-list.ts'
import type { Shell } from '../shell/shell.ts'
import { lastSeenAgoMs } from './absent-nodes.ts'

type PeerListDeps = Parameters<typeof auditOf>[0] &
  Parameters<typeof listedNodes>[0] &
  Pick<Shell, 'id' | 'core' | 'transport' | 'nameOf' | 'sleep'>

const NODE_ID = /12D3KooW\w+/g

export function peersOf(shell: PeerListDeps): PeerInfo[] {
  const { id, core, transport } = shell
  const { roundTrips } = core.membership.probing
  const connected = new Set(transport.connectedPeers())
  return listedNodes(shell).map(({ signature: _, ...member }) => {
    const self = member.id === id
    const rttMs = self ? 0 : (roundTrips.byPeer.get(member.id)?.lastMs ?? transport.rttMs(member.id))
    const path = pathTo(core.membership, member.id)
    const audit = auditOf(shell, member.id)
    const isGone = member.state !== 'alive' && member.state !== 'leaving'
    const goneMs = isGone ? lastSeenAgoMs(shell, member.id) : undefined
    // A sleeper may not have been seen since this node started.
    const capacity = member.capacity || (core.holders.standing.get(member.id)?.capacity ?? 0)
    // clients fetch blocks from this URL, so an untrusted peer could direct them into the local network
    if (!self && transport.hasUntrustedPeers()) member.http = undefined
    return {
      ...member,
      capacity: capacity === NO_DISK_CAPACITY ? 0 : capacity,
      full: member.full && offersSpace(member),
      version: releaseOf(member.version),
      addresses: directAddressesOf(member),
      relays: isBehindNat(member) ? onlineRelaysOf(core.membership, member) : undefined,
      via: relayTo(core.membership, member.id),
      path: path.type,
      pathReason: path.reason?.replace(NODE_ID, (one) => shell.nameOf(one as PeerId)),
      rttMs,
      bytesPerSecond: deliveryBytesPerSecond(core.uplink, member.id),
      connected: self || connected.has(member.id),
      self,
      goneMs,
      maxOfflineMs: shell.sleep.presenceOf(member.id)?.maxOfflineMs,
      asleep: isAsleep(core.holders, member.id) || undefined,
      audit,
      seat: seatIn(core.holders, member.id)
    }
  })
}
