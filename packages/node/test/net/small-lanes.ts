/** Lanes for small requests. An owner's limit on the upload rate stands in for a slow line. */
import { randomBytes } from 'node:crypto'
import type { BlockKey } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { entryOf, keyOf, openPair, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

test(
  'small reads overtake a large block of the same holder, and each key is answered once',
  scoped(async (use) => {
    const { server, client } = use(await openPair())
    const large = entryOf(randomBytes(2 ** 21))
    const small = Array.from({ length: 20 }, () => entryOf(randomBytes(100)))
    for (const entry of [large, ...small]) server.blocks.set(entry.key, entry)
    client.transport.uplink.reporting.add(server.id)
    for (const { transport } of [server, client]) transport.uplink.limitBytesPerSecond = 32_000
    const sizes: (number | undefined)[] = []
    const fetch = (...keys: BlockKey[]) =>
      client.transport.fetchBlocks(server.id, keys, {
        onBlock: ({ bytes }) => void sizes.push(bytes?.length)
      })

    const slow = fetch(large.key, keyOf(randomBytes(9)))
    await until(() => server.transport.flow().servedBytes >= 2 ** 21, 'the large block is being sent')
    await Promise.all(small.map(({ key }) => fetch(key)))
    server.transport.uplink.limitBytesPerSecond = Number.POSITIVE_INFINITY
    await slow
    assert.equal(sizes, [undefined, ...small.map(() => 100), 2 ** 21])
  })
)

test.run()
