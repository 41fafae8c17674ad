/**
 * Connection reversal: a member that cannot be dialled is asked, through a third one, to dial out. The result
 * is a direct connection, which costs a relay nothing, and which a witness needs to observe an address.
 */
import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import type { Gossip } from './messages.ts'
import { relaysOf } from './nat-record.ts'
import { neighboursOf } from './neighbours.ts'
import { type Membership, onlineMember, send } from './state.ts'
import { sampleIds } from './table.ts'

/** Members asked to pass a request on. */
const INTERMEDIARIES = 3

/**
 * Asks a member's relays, or else its neighbours, to have it dial us. A failed dial to one of them triggers
 * no further request: under overload each failure would otherwise cause three more.
 */
export function requestReverseDial(state: Membership, peer: PeerId): void {
  const { reach, connected, random, table, self } = state
  const member = onlineMember(state, peer)
  if (reach.intermediaries.delete(peer) || member === undefined) return
  const isUsable = (id: PeerId) => id !== self && id !== peer && onlineMember(state, id) !== undefined
  const relays = relaysOf(member).filter(isUsable)
  const usable = relays.length > 0 ? relays : neighboursOf({ table, self: peer }).filter(isUsable)
  const ready = usable.filter((id) => connected.has(id))
  if (ready.length === 0 && reach.intermediaries.size >= LIMITS.dials) return
  for (const id of sampleIds(ready.length > 0 ? ready : usable, INTERMEDIARIES, random, () => true)) {
    if (!connected.has(id)) reach.intermediaries.add(id)
    send(state, id, { type: 'call', peer })
  }
}

export function onReversalMessage(
  state: Membership,
  from: PeerId,
  { type, peer }: Extract<Gossip, { type: 'call' | 'called' }>
): void {
  const member = onlineMember(state, peer)
  if (member === undefined || onlineMember(state, from) === undefined) return
  const isConnected = state.connected.has(peer)
  if (type === 'call' && isConnected) send(state, peer, { type: 'called', peer: from })
  if (type === 'called' && !isConnected) state.out.push({ type: 'dial', peer, addresses: member.addresses })
}
