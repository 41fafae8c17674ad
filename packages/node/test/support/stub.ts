/** A node with real membership and a test-supplied bulk server, which may lie or stay silent. */
import { randomBytes } from 'node:crypto'
import {
  type BlockKey,
  createCore,
  decodeMessage,
  encodeMessage,
  type Message,
  type PeerId,
  seeded
} from '@cairn/core'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { CairnNode } from '../../src/api/node.ts'
import { cryptoOf } from '../../src/home/identity.ts'
import { parseInvite } from '../../src/home/network.ts'
import type { BulkServer } from '../../src/net/bulk-server.ts'
import { openTransport } from '../../src/net/transport.ts'
import { monotonicMs, startLoop } from '../../src/shell/loop.ts'
import { FAST } from './nodes.ts'
import { membershipOf } from './peers.ts'

export interface Stub extends AsyncDisposable {
  readonly id: PeerId
  /** The requested keys, in order. */
  readonly requested: BlockKey[]
  /** The blocks that were reported to it as corrupt. */
  readonly accused: BlockKey[]
  send(to: PeerId, message: Message): void
}

/** Joins the network of `node`. By default it refuses all pushes. */
export async function joinStub(node: CairnNode, bulk: Partial<BulkServer>): Promise<Stub> {
  const privateKey = await generateKeyPair('Ed25519')
  const id = peerIdFromPrivateKey(privateKey).toString() as PeerId
  const { network, secret, addresses } = parseInvite(node.invite({ lifetimeMs: Infinity }))
  const requested: BlockKey[] = []
  const accused: BlockKey[] = []
  const server: BulkServer = {
    receive: async (_from, entries) => ({
      items: entries.map(({ key }) => ({ key, outcome: 'refused', reason: 'a stub' }))
    }),
    sizes: async (_from, keys) => keys.map(() => undefined),
    read: async () => undefined,
    claims: async () => [],
    ...bulk
  }
  let dispatch: ReturnType<typeof startLoop>['dispatch'] = () => undefined
  const credentials = { id: network as string, secret: secret as string }
  const transport = await openTransport({
    ...(await membershipOf({ ...credentials, open: false, replicas: node.network.replicas }, privateKey)),
    listen: ['/ip4/127.0.0.1/tcp/0'],
    on: {
      message: (from, bytes) => dispatch({ type: 'message', from, message: decodeMessage(bytes) }),
      connected: (peer) => dispatch({ type: 'connected', peer }),
      disconnected: (peer) => dispatch({ type: 'disconnected', peer }),
      found: () => undefined,
      rejected: () => undefined
    },
    bulk: {
      receive: server.receive,
      sizes: server.sizes,
      claims: server.claims,
      read(from, key, forRepair) {
        requested.push(key)
        return server.read(from, key, forRepair)
      }
    }
  })
  const attributes = {
    capacity: 2 ** 30,
    zone: undefined,
    name: 'stub',
    full: false,
    http: undefined,
    version: '0.6.0+4'
  }
  const core = createCore(
    {
      id,
      facts: { ...attributes, addresses: transport.addresses() },
      incarnation: 1,
      life: '00'.repeat(8),
      config: { ...FAST, replicas: node.network.replicas },
      random: seeded(randomBytes(4).readInt32LE()),
      crypto: cryptoOf({ id, privateKey })
    },
    monotonicMs()
  )
  const loop = startLoop(core, {
    perform(action) {
      if (action.type === 'send') transport.send(action.to, encodeMessage(action.message))
      if (action.type === 'dial') transport.dial(action.addresses, action.peer).catch(() => undefined)
      if (action.type === 'check-copy') accused.push(action.key)
      if (action.type === 'member') transport.setAddresses(action.member.id, action.member.addresses)
    },
    failed(error) {
      throw error
    }
  })
  dispatch = loop.dispatch
  dispatch({ type: 'join', addresses })
  return {
    id,
    requested,
    accused,
    send: (to, message) => transport.send(to, encodeMessage(message)),
    async [Symbol.asyncDispose]() {
      loop.stop()
      await transport.close()
    }
  }
}
