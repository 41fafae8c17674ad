// limit: 120 s
/** Anti-entropy for a block with more claims than fit in one response, like the empty bucket's root. */
import { keyOf } from '@cairn/blocks'
import { signChange } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { PROOFS_MAX } from '../../src/channels/frame.ts'
import { cryptoOf, openIdentity } from '../../src/home/identity.ts'
import { parseInvite } from '../../src/home/network.ts'
import { openTransport } from '../../src/net/transport.ts'
import { temporary } from '../support/home.ts'
import { blocksOf, copiesIn, eventually, onDisk, openNodes } from '../support/nodes.ts'
import { membershipOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const shared = suite('widely shared blocks')

shared(
  'a surplus replica with other claims than the holder is handed off, and no claim is lost',
  scoped(async (use) => {
    const config = { trimAfterMs: 500, trimIntervalMs: 200 }
    const net = use(await openNodes(3, { create: { open: false, replicas: 2 }, config }))
    const { path } = use(await temporary())
    const identity = await openIdentity(`${path}/key`)
    const { secret } = parseInvite(net.at(0).invite({ lifetimeMs: Infinity }))
    const network = net.at(0).network.id
    const [block] = blocksOf(1)
    assert.ok(block)
    const key = keyOf(block.cid)
    const proof = (n: number): Uint8Array => {
      const options = { network, owner: identity.id, kind: 'upload', id: `${n}`.padStart(64, '0') } as const
      const change = { ...options, sequence: 1, live: true, replicas: 2, lifetimeMs: 0 }
      return signChange(change, [key], cryptoOf(identity)).get(key)?.proof as Uint8Array
    }
    const ignore = () => undefined
    const transport = await openTransport({
      ...(await membershipOf(
        { id: network, secret: secret as string, open: false, replicas: 2 },
        identity.privateKey
      )),
      listen: ['/ip4/127.0.0.1/tcp/0'],
      on: { message: ignore, connected: ignore, disconnected: ignore, found: ignore, rejected: ignore },
      bulk: {
        receive: async () => ({ items: [] }),
        sizes: async () => [],
        read: async () => undefined,
        claims: async () => []
      }
    })
    // Not a multiple of the window, so that the last window is a partial one.
    const each = 2 * PROOFS_MAX + 3
    try {
      for (const [i, node] of net.nodes.entries()) {
        const to = await transport.dial(parseInvite(node.invite()).addresses)
        assert.is(to, node.id)
        const proofs = Array.from({ length: each }, (_, n) => proof(i * each + n))
        while (proofs.length > 0) {
          const entry = { key, bytes: block.bytes, proofs: proofs.splice(0, PROOFS_MAX) }
          await transport.sendBlocks(to, [entry], { onAnswer: ignore })
        }
      }
    } finally {
      await transport.close()
    }
    let verdict = ''
    const isHandedOff = async (): Promise<boolean> => {
      verdict = (await net.at(0).status()).verdict
      return verdict === 'healthy' && (await copiesIn(net)) === 2
    }
    await eventually(isHandedOff, () => `healthy (now ${verdict}), without the surplus replica`)
    await net.stopAll()
    const stats = await Promise.all([0, 1, 2].map((i) => onDisk(net.home(i), [block])))
    assert.equal(
      stats.flatMap(([stat]) => stat?.claims.length ?? []),
      [3 * each, 3 * each]
    )
  })
)

shared.run()
