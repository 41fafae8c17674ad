/**
 * Handshake of public networks, `/cairn/hello/2`. There is no secret to prove. The listener sends the
 * genesis; the dialler checks that it hashes to the network id, and adopts its rules.
 *
 *     dialler   opening { role, network?, addresses }
 *     listener  welcome { genesis, addresses }         or a refusal
 */
import { bytes, oneOf, optional, struct, union } from '@cairn/core'
import { decodeGenesis, encodeGenesis, GENESIS_BYTES_MAX, genesisId } from '../home/genesis.ts'
import { networkOf } from '../home/network.ts'
import { addressesCodec, defineHandshake, networkCodec, ROLES, refusalCodec } from './handshake.ts'

export const publicHandshake = defineHandshake({
  protocol: '/cairn/hello/2',
  version: 1_001,
  bytesMax: GENESIS_BYTES_MAX + 1_024, // a genesis and eight addresses
  messages: union(
    {
      opening: struct({ role: oneOf(ROLES), network: optional(networkCodec), addresses: addressesCodec }),
      welcome: struct({ genesis: bytes(GENESIS_BYTES_MAX), addresses: addressesCodec }),
      refusal: refusalCodec(['network', 'unready', 'version'])
    },
    { opening: 1, welcome: 2, refusal: 3 }
  ),

  async dial(exchange, role) {
    const { id } = exchange.credentials
    await exchange.send({ type: 'opening', role, network: id, addresses: exchange.addresses })
    const { genesis, addresses } = await exchange.receive('welcome')
    return { network: networkOf(decodeGenesis(genesis, id ?? genesisId(genesis))), addresses }
  },

  async listen(exchange, opening, { network: { genesis }, admit }) {
    if (genesis === undefined) return exchange.refuse('unready')
    admit(opening.addresses)
    await exchange.send({ type: 'welcome', genesis: encodeGenesis(genesis), addresses: exchange.addresses })
  }
})
