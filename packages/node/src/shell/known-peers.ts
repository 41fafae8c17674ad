/**
 * Bootstrap addresses for invites: this node's and, in a permissionless network, those of peers in different
 * address ranges, so that an invite survives the loss of one node or provider.
 */
import { type Member, members } from '@cairn/core'
import { readAddress, withoutPeer } from '../channels/address.ts'
import { providerOf } from '../channels/public-addresses.ts'
import type { Shell } from './shell.ts'

type KnownPeersDeps = Pick<Shell, 'id' | 'network' | 'core' | 'transport'>

/** The number of addresses that fit in an invite. */
const PEERS_MAX = 8

export function knownPeers(shell: KnownPeersDeps): string[] {
  const { core, id, network, transport } = shell
  const own = transport.addresses()
  if (network.genesis === undefined) return own
  const first = own.slice(0, 2)
  const seen = new Set(first.map(providerOf))
  const others = members(core.membership)
    .filter((member) => member.state === 'alive' && member.id !== id)
    .flatMap(firstOf)
  const elsewhere = others.filter((address) => {
    const provider = providerOf(address)
    return !seen.has(provider) && seen.add(provider)
  })
  // on one machine or in a young network, all peers may share one range
  const rest = others.filter((address) => !elsewhere.includes(address))
  return [...first, ...elsewhere, ...rest].slice(0, PEERS_MAX)
}

/** A node's first address with `/p2p`, which gossiped addresses may lack. */
function firstOf({ id, addresses }: Member): string[] {
  const first = addresses.map(readAddress).find((one) => one !== undefined)
  return first === undefined ? [] : [`${withoutPeer(first)}/p2p/${id}`]
}
