/** The key-value API: over HTTP, in process, and through the unstorage and keyv adapters. */
// beside others
// limit: 180 s
import { type Client, createClient } from '@cairn/client'
import { keyvStore } from '@cairn/client/keyv'
import { cairnDriver } from '@cairn/client/unstorage'
import { CairnError } from '@cairn/core'
import { createNode } from '@cairn/node'
import Keyv from 'keyv'
import { createStorage } from 'unstorage'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { eventually } from '../support/eventually.ts'

const buckets = suite('client buckets')
const codeOf = ({ code }: CairnError): string => code

function withClients(work: (clients: Client[]) => Promise<void>): () => Promise<void> {
  return async () => {
    const node = await createNode({ home: ':memory:' })
    const { url, close } = await serveNode(node, { onStop: () => {} })
    try {
      await work([node.client, createClient({ url, token: node.token })])
    } finally {
      await close()
      await node.stop()
    }
  }
}

buckets(
  'any key is stored unchanged by concurrent writers, and is readable by path',
  withClients(async (clients) => {
    for (const [i, client] of clients.entries()) {
      const values = client.bucket(`notes ${i}`)
      assert.is(await values.get('a'), undefined)
      await values.rm('a')
      assert.equal(await values.list(), [])
      const keys = ['a/b/c.txt', 'a//b', '../x', '.', 'ä ö?#%2F', '/', 'ns::key']
      await Promise.all(keys.map((key) => values.put(key, `of ${key}`, { type: 'text/plain' })))
      for (const key of keys) assert.is(await (await values.get(key))?.text(), `of ${key}`)
      assert.equal((await values.list()).map(({ key }) => key).sort(), [...keys].sort())
      assert.equal((await values.list({ prefix: 'a/' })).length, 2)
      assert.is(await (await client.get(`notes ${i}/a/b/c.txt`)).text(), 'of a/b/c.txt')
      await values.rm('a//b')
      assert.is(await values.info('a//b'), undefined)
    }
  })
)

buckets(
  'a conditional write succeeds only if its condition holds',
  withClients(async (clients) => {
    for (const [i, client] of clients.entries()) {
      const values = client.bucket(`pages-${i}`)
      const failed = async (change: PromiseLike<unknown>) => {
        const error = await change.then(
          () => assert.unreachable(),
          (error) => error
        )
        assert.ok(CairnError.is(error, 'PRECONDITION_FAILED'), String(error))
      }
      await values.put('one', 'first', { ifNoneMatch: '*' })
      await failed(values.put('one', 'second', { ifNoneMatch: '*' }))
      const { etag = '' } = (await values.info('one')) ?? {}
      await values.put('one', 'second', { ifMatch: etag })
      await failed(values.put('one', 'third', { ifMatch: etag }))
      await failed(values.rm('one', { ifMatch: etag }))
      assert.is(await (await values.get('one'))?.text(), 'second')
    }
  })
)

buckets(
  'a put stores the type of a Blob and returns the ETag, and a get returns the type',
  withClients(async (clients) => {
    for (const [i, client] of clients.entries()) {
      const values = client.bucket(`images-${i}`)
      const image = new Blob(['pixels'], { type: 'image/png' })
      const { etag } = await values.put('a', image)
      assert.is(etag, (await values.info('a'))?.etag)
      const got = await values.get('a')
      assert.is(got?.etag, etag)
      assert.is((await got?.range({ start: 1 }).blob())?.type, 'image/png')
      assert.is((await got?.blob())?.type, 'image/png')
      await values.put('a', image, { type: 'image/webp', ifMatch: etag })
      assert.is((await values.get('a'))?.type, 'image/webp')
      await values.put('b', new Blob(['untyped']))
      assert.is((await values.info('b'))?.type, undefined)
    }
  })
)

buckets(
  'a listing with a delimiter groups the keys of each folder, and any listing resumes after an entry',
  withClients(async ([client]) => {
    const values = (client as Client).bucket('folders')
    await Promise.all(['a/b/c', 'a/b/d', 'a/e', 'f'].map((key) => values.put(key, key)))
    const level = async (prefix: string) =>
      (await values.list({ prefix, delimiter: '/' })).map((entry) => ('key' in entry ? entry.key : entry))
    assert.equal(await level(''), [{ prefix: 'a/' }, 'f'])
    assert.equal(await level('a/'), [{ prefix: 'a/b/' }, 'a/e'])
    const page = async (after?: string) => (await values.list({ after, limit: 3 })).map(({ key }) => key)
    assert.equal([await page(), await page('a/e'), await page('f')], [['a/b/c', 'a/b/d', 'a/e'], ['f'], []])
    assert.equal(await page('a/c'), ['a/e', 'f'], 'the key need not exist')
    assert.equal(await values.list({ delimiter: '/', limit: 1 }), [{ prefix: 'a/' }])
    assert.equal(await values.list({ delimiter: '/', after: 'a/' }), [await values.info('f')])
    for (const limit of [0, 1.5, Number.NaN])
      assert.instance(await values.list({ limit }).then(undefined, (error) => error), RangeError)
  })
)

buckets(
  'puts under one ref update it, and puts with one title only label their pins',
  withClients(async ([first]) => {
    const client = first as Client
    for (const text of ['one', 'two']) await client.put(text, { ref: 'settings' })
    assert.is(await (await client.get('settings')).text(), 'two')
    await client.putDir([{ path: 'a', content: 'a' }], { ref: 'site' })
    assert.is(await (await client.get('site/a')).text(), 'a')
    await client.put('three', { title: 'label' })
    await client.put('four', { name: 'label' })
    const { hint } = await client.get('label').catch((error) => error)
    assert.match(hint, 'client.put(DATA, { ref: NAME })')
  })
)

buckets(
  'a directory stored under a name is also a bucket',
  withClients(async ([client]) => {
    const files = [
      { path: 'a/b.txt', content: 'b' },
      { path: 'c.txt', content: 'c' }
    ]
    await client?.putDir(files, { ref: { name: 'site' } })
    const site = (client as Client).bucket('site')
    const keys = async () => (await site.list()).map(({ key }) => key)
    assert.equal(await keys(), ['a/b.txt', 'c.txt'])
    assert.is(await (await site.get('a/b.txt'))?.text(), 'b')
    await site.put('a/d.txt', 'd')
    assert.equal(await keys(), ['a/b.txt', 'a/d.txt', 'c.txt'])
  })
)

buckets(
  'a bucket works as an unstorage driver',
  withClients(async ([client]) => {
    const storage = createStorage({ driver: cairnDriver(client as Client, 'cache') })
    await storage.setItem('users:1:name', { first: 'Ada' })
    await storage.setItemRaw('users:1:photo', Uint8Array.of(1, 0, 255))
    await storage.setItem('other', 'x')
    assert.equal(await storage.getItem('users:1:name'), { first: 'Ada' })
    assert.equal([...((await storage.getItemRaw('users:1:photo')) as Uint8Array)], [1, 0, 255])
    assert.equal((await storage.getKeys('users')).sort(), ['users:1:name', 'users:1:photo'])
    assert.is((await storage.getMeta('other')).size, 1)
    assert.is(await storage.hasItem('nothing'), false)
    assert.is(await storage.getItem('nothing'), null)
    await storage.removeItem('other')
    assert.equal((await storage.getKeys()).length, 2)
    await storage.clear()
    assert.equal(await storage.getKeys(), [])
  })
)

buckets(
  'a bucket works as a keyv store, with separate namespaces and expiry',
  withClients(async ([client]) => {
    const store = keyvStore(client as Client, 'sessions')
    const [one, two] = ['one', 'two'].map((namespace) => new Keyv({ store, namespace })) as [Keyv, Keyv]
    await one.set('key', { n: 1 })
    await two.set('key', 'other')
    assert.equal(
      [await one.get('key'), await two.get('key'), await one.get('none')],
      [{ n: 1 }, 'other', undefined]
    )
    await one.set('short', 'x', 50)
    await eventually('it lapses', 10_000, async () => {
      return (await one.get('short')) === undefined || undefined
    })
    assert.is(await two.delete('none'), false)
    await one.clear()
    assert.equal([await one.get('key'), await two.get('key')], [undefined, 'other'])
  })
)

buckets(
  'the files of a stored folder have the ETags by which a conditional write is judged',
  withClients(async (clients) => {
    for (const [i, client] of clients.entries()) {
      const name = `folder ${i}`
      await client.putDir([{ path: 'a', content: 'first' }], { ref: name, digests: i === 0 ? ['md5'] : [] })
      const values = client.bucket(name)
      const { etag } = (await values.get('a')) ?? {}
      assert.equal([(await values.info('a'))?.etag, (await values.list())[0]?.etag], [etag, etag])
      await values.put('a', 'second', { ifMatch: etag })
      assert.is(await values.put('a', 'third', { ifMatch: etag }).catch(codeOf), 'PRECONDITION_FAILED')
    }
  })
)

buckets.run()
