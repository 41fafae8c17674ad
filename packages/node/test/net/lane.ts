import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  codeOf,
  entryOf,
  many,
  openPair as openPeers,
  type TestPeerOptions,
  until
} from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const MIB = 1024 * 1024

for (const way of ['TLS', 'libp2p streams'] as const) {
  const lane = suite(`lane by ${way}`)
  const bulkPort = way === 'TLS' ? 0 : false
  const openPair = (options: { server?: TestPeerOptions; client?: TestPeerOptions } = {}) =>
    openPeers({ server: { bulkPort, ...options.server }, client: { bulkPort, ...options.client } })

  lane(
    'a peer that never answers fails the transfer with TIMEOUT',
    scoped(async (use) => {
      const never = () => new Promise<never>(() => {})
      const pair = use(
        await openPair({
          server: { bulk: { receive: never, read: never } },
          client: { limits: { bulkStallMs: 300 } }
        })
      )
      const { server, client } = pair
      assert.is(
        await codeOf(client.transport.sendBlocks(server.id, many(3, 10), { onAnswer: () => {} })),
        'TIMEOUT'
      )
      const keys = many(3, 10).map(({ key }) => key)
      assert.is(await codeOf(client.transport.fetchBlocks(server.id, keys, { onBlock: () => {} })), 'TIMEOUT')
    })
  )

  lane(
    'a slow local consumer does not count as a stall',
    scoped(async (use) => {
      const pair = use(await openPair({ client: { limits: { bulkStallMs: 400 } } }))
      const { server, client } = pair
      const entry = entryOf(randomBytes(100))
      server.blocks.set(entry.key, entry)
      let got = 0
      await client.transport.fetchBlocks(server.id, [entry.key], {
        async onBlock() {
          await new Promise((resolve) => setTimeout(resolve, 1_000))
          got++
        }
      })
      assert.is(got, 1)
    })
  )

  lane(
    'a transfer fails when its peer disconnects',
    scoped(async (use) => {
      const receive = () => new Promise<never>(() => {})
      const { server, client } = use(await openPair({ server: { bulk: { receive } } }))
      const sending = codeOf(client.transport.sendBlocks(server.id, many(3, MIB), { onAnswer: () => {} }))
      await until(() => server.log.length > 0, 'they are connected')
      await server.transport.close()
      assert.is(await sending, 'UNREACHABLE')
      assert.is(
        await codeOf(client.transport.sendBlocks(server.id, many(1, 1), { onAnswer: () => {} })),
        'UNREACHABLE'
      )
    })
  )

  lane.run()
}
