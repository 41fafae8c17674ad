/**
 * Handshake of open networks, `/cairn/hello/1`, which checks only the network's id. Every Cairn version has
 * it, so it also explains why two nodes share no other handshake: their networks differ, or the peer is too
 * old. The nonces and proofs are part of the wire format, but are not read.
 *
 *     dialler   opening   { role, network?, nonce }
 *     listener  challenge { network, open, nonce, proof? }  or a refusal
 *     dialler   answer    { proof?, addresses }             or a refusal
 *     listener  welcome   { replicas, addresses }
 */
import { randomBytes } from 'node:crypto'
import { bool, CairnError, fixed, oneOf, optional, PROTOCOL_VERSION, struct, u8, union } from '@cairn/core'
import { isByInvite } from '../home/network.ts'
import {
  addressesCodec,
  defineHandshake,
  NONCE_BYTES,
  networkCodec,
  PROOF_BYTES,
  ROLES,
  refusalCodec
} from './handshake.ts'
import { outdatedPeer, wrongNetwork, wrongSecret } from './handshake-errors.ts'

const nonce = fixed(NONCE_BYTES)
const proof = optional(fixed(PROOF_BYTES))

export const openHandshake = defineHandshake({
  protocol: '/cairn/hello/1',
  version: PROTOCOL_VERSION,
  bytesMax: 1_024,
  messages: union(
    {
      opening: struct({ role: oneOf(ROLES), network: optional(networkCodec), nonce }),
      challenge: struct({ network: networkCodec, open: bool, nonce, proof }),
      answer: struct({ proof, addresses: addressesCodec }),
      welcome: struct({ replicas: u8, addresses: addressesCodec }),
      refusal: refusalCodec(['version', 'network', 'secret', 'unready'])
    },
    { opening: 1, challenge: 2, answer: 3, welcome: 4, refusal: 5 }
  ),

  async dial(exchange, role) {
    const { credentials: own } = exchange
    await exchange.send({ type: 'opening', role, network: own.id, nonce: randomBytes(NONCE_BYTES) })
    const { network: id, open } = await exchange.receive('challenge').catch((error: unknown) => {
      // A supported peer would have chosen the handshake by invite, which this node offered first.
      throw isByInvite(own) && CairnError.is(error, 'WRONG_VERSION') ? outdatedPeer(exchange.peer) : error
    })
    if (own.id !== undefined && own.id !== id) throw wrongNetwork(own.id, id)
    if (!open && isByInvite(own)) return exchange.refuseOutdated()
    if (!open || isByInvite(own)) return exchange.refuse('secret')
    await exchange.send({ type: 'answer', proof: undefined, addresses: exchange.addresses })
    const { replicas, addresses } = await exchange.receive('welcome')
    return { network: { id, open, replicas }, addresses }
  },

  async listen(exchange, opening, { network: { id, open, replicas, genesis }, admit }) {
    if (!open && opening.network === undefined) {
      await exchange.send({ type: 'refusal', reason: 'secret', network: id })
      throw wrongSecret(exchange.peer)
    }
    if (!open || genesis !== undefined) return exchange.refuseOutdated()
    const nonce = randomBytes(NONCE_BYTES)
    await exchange.send({ type: 'challenge', network: id, open, nonce, proof: undefined })
    admit((await exchange.receive('answer')).addresses)
    await exchange.send({ type: 'welcome', replicas, addresses: exchange.addresses })
  }
})
