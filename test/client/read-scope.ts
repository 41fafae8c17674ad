/** What a client can read without a token, and with one that may read a single name. */
// beside others
import { createClient, newSeed } from '@cairn/client'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { all } from '../../packages/gateway/test/support/served.ts'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { failureOf } from './support/world.ts'

const test = suite('read scopes')

async function withNames(freeReads: boolean, work: (node: CairnNode, url: string) => Promise<void>) {
  const node = await createNode({ home: ':memory:' })
  const { url, close } = await serveNode(node, { onStop: () => {}, freeReads })
  try {
    await node.client.bucket('our album').put('cat.jpg', 'a cat')
    await node.client.bucket('taxes').put('2024.txt', 'owed')
    await node.client.put('a plan', { ref: 'trips/2024' })
    await work(node, url)
  } finally {
    await close()
    await node.stop()
  }
}

test('without a token, a local client reads by CID and finds no name', () =>
  withNames(true, async (node, url) => {
    const guest = createClient({ url })
    const { cid } = await node.client.put('known')
    assert.is(await (await guest.get(cid)).text(), 'known')
    const reads = [
      () => guest.get('taxes/2024.txt'),
      () => guest.bucket('taxes').list(),
      () => all(guest.refs.list()),
      () => all(guest.pins.list()),
      () => guest.link(cid)
    ]
    for (const read of reads) assert.is((await failureOf(read())).code, 'UNAUTHORIZED', `${read}`)
  }))

test('a token for one name reads, lists and watches that name, and finds no other', () =>
  withNames(false, async (node, url) => {
    const { token } = await node.client.admin.tokens.add({ may: ['read:our album', 'read:trips/2024'] })
    for (const page of [createClient({ url, token }), createClient({ url, token, secrets: [newSeed()] })]) {
      const album = page.bucket('our album')
      assert.is(await (await album.get('cat.jpg'))?.text(), 'a cat')
      assert.is(await album.get('dog.jpg'), undefined)
      assert.is((await album.list()).length, 1)
      for await (const { key } of album.watch()) if (key === 'cat.jpg') break
      assert.is(await (await page.get('our album/cat.jpg')).text(), 'a cat')
      assert.is(await (await page.get('trips/2024')).text(), 'a plan')
      assert.equal((await all(page.refs.list())).map(({ name }) => name).sort(), ['our album', 'trips/2024'])
      const refused = [
        () => page.get('taxes/2024.txt'),
        () => page.get('absent'),
        () => page.bucket('taxes').get('2024.txt'),
        () => page.bucket('taxes').list(),
        () => all(page.pins.list()),
        () => page.status(),
        () => album.put('dog.jpg', 'a dog')
      ]
      for (const call of refused) assert.is((await failureOf(call())).code, 'FORBIDDEN', `${call}`)
    }
  }))

test("a restricted token's link ends with that token", () =>
  withNames(false, async (node, url) => {
    const { id, token, expiresMs } = await node.client.admin.tokens.add({
      may: ['read:our album'],
      lifetimeMs: 3_600_000
    })
    const link = await createClient({ url, token }).link('our album/cat.jpg')
    assert.equal([await (await fetch(link.url)).text(), link.untilMs], ['a cat', expiresMs])
    await node.client.admin.tokens.rm(id)
    assert.is((await fetch(link.url, { method: 'HEAD' })).status, 404)
  }))

test.run()
