/**
 * Bootstrap addresses for invites: this node's and those of online peers, so that an invite survives the
 * loss of one node. In a permissionless network the peers are in different address ranges.
 */
import { isBehindNat, type Member, members } from '@cairn/core'
import { isLoopback, readAddress, withoutPeer } from '../channels/address.ts'
import { providerOf } from '../channels/public-addresses.ts'
import type { Shell } from './shell.ts'

type KnownPeersDeps = Pick<Shell, 'id' | 'network' | 'core' | 'transport'>

/** The number of addresses that fit in an invite. */
const PEERS_MAX = 8
/** Other nodes in the invite of a private or open network. Each adds about 85 characters to be copied. */
const OTHERS_MAX = 2

export function knownPeers(shell: KnownPeersDeps): string[] {
  const { core, id, network, transport } = shell
  const own = transport.addresses()
  const online = members(core.membership).filter((member) => member.state === 'alive' && member.id !== id)
  if (network.genesis === undefined) return withMembers(own, online)
  const first = own.slice(0, 2)
  const seen = new Set(first.map(providerOf))
  const others = online.flatMap(firstOf)
  const elsewhere = others.filter((address) => {
    const provider = providerOf(address)
    return !seen.has(provider) && seen.add(provider)
  })
  // on one machine or in a young network, all peers may share one range
  const rest = others.filter((address) => !elsewhere.includes(address))
  return [...first, ...elsewhere, ...rest].slice(0, PEERS_MAX)
}

/** Adds one address of each of a few dialable members. DNS names come first: they outlive IP addresses. */
function withMembers(own: readonly string[], online: readonly Member[]): string[] {
  const isLocal = (text: string): boolean => {
    const address = readAddress(text)
    return address === undefined || isLoopback(address)
  }
  const namesFirst = (all: readonly string[]) => [...all.filter(isName), ...all.filter((one) => !isName(one))]
  const others = online
    .filter((member) => !isBehindNat(member))
    .flatMap((member) => firstOf({ ...member, addresses: namesFirst(member.addresses) }))
    .filter((address) => own.every(isLocal) || !isLocal(address))
  const chosen = namesFirst(others).slice(0, OTHERS_MAX)
  return [...namesFirst(own).slice(0, PEERS_MAX - chosen.length), ...chosen]
}

const isName = (address: string): boolean => address.startsWith('/dns')

/** A node's first address with `/p2p`, which gossiped addresses may lack. */
function firstOf({ id, addresses }: Member): string[] {
  const first = addresses.map(readAddress).find((one) => one !== undefined)
  return first === undefined ? [] : [`${withoutPeer(first)}/p2p/${id}`]
}
