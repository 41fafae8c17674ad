/** An admitted peer whose raw bytes the test writes. */
import { CairnError, type PeerId } from '@cairn/core'
import { noise } from '@chainsafe/libp2p-noise'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import type { Network } from '../../src/home/network.ts'
import type { Handshake, Role } from '../../src/net/handshake.ts'
import { openHandshake } from '../../src/net/open-handshake.ts'
import { privateHandshake } from '../../src/net/private-handshake.ts'
import { membershipOf, type TestPeer } from './peers.ts'

/** The handshake of a private or open network. */
export async function handshakeOf(network: Network, privateKey: Ed25519PrivateKey): Promise<Handshake> {
  const { privateAdmission } = await membershipOf(network, privateKey)
  return privateAdmission === undefined ? openHandshake : privateHandshake(privateAdmission)
}

export async function openRaw() {
  const privateKey = await generateKeyPair('Ed25519')
  const node = await createLibp2p({
    privateKey,
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false }
  })
  const self = node.peerId.toString() as PeerId
  return {
    id: self,
    /** Accepts streams of a protocol and never reads them. */
    ignore: (protocol: string) => node.handle(protocol, (stream) => stream.pause()),
    /** A fresh connection, admitted for a role. */
    async enter(peer: TestPeer, network: Network, role: Role) {
      const address = multiaddr(peer.transport.addresses()[0])
      const connection = await node.dial(address, { force: true })
      const { protocol, initiate } = await handshakeOf(network, privateKey)
      const signal = AbortSignal.timeout(30_000)
      const context = { self, peer: peer.id, credentials: network, addresses: [], signal }
      await initiate(await connection.newStream(protocol), context, role)
      return connection
    },
    [Symbol.asyncDispose]: async () => node.stop()
  }
}

/** The code of the CairnError that `read` throws, or a description of any other outcome. */
export async function outcomeOf(read: () => Promise<unknown>): Promise<string> {
  try {
    await read()
    return 'accepted'
  } catch (cause) {
    return CairnError.is(cause) ? cause.code : String(cause)
  }
}
