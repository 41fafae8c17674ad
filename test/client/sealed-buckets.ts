// limit: 120 s
/** Client-side encrypted buckets, stored through nodes that do not have the key. */
// beside others
import { Readable } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import { dagBlocks } from '@cairn/blocks'
import { type Client, type ClientOptions, createClient, type TrashEntry } from '@cairn/client'
import { CairnError, toHex } from '@cairn/core'
import { type CairnNode, createNode, type Files } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { randomBytes } from './support/world.ts'

const MIB = 1024 * 1024
const SECRET = randomBytes(32, 9)
const buckets = suite('encrypted client buckets')

interface Context {
  node: CairnNode
  url: string
  clientOf(options?: ClientOptions): Client
}

function withNode(work: (context: Context) => Promise<void>, secrets?: Uint8Array[]): () => Promise<void> {
  return async () => {
    const node = await createNode({ home: ':memory:', ...(secrets === undefined ? {} : { secrets }) })
    const { url, close } = await serveNode(node, { onStop: () => {} })
    try {
      await work({ node, url, clientOf: (options) => createClient({ url, token: node.token, ...options }) })
    } finally {
      await close()
      await node.stop()
    }
  }
}

async function codeOf(work: PromiseLike<unknown>): Promise<string> {
  return await work.then(
    () => 'done',
    (error: unknown) => (CairnError.is(error) ? error.code : String(error))
  )
}

/** Asserts that no stored block of the name contains any of the words. */
async function holdersSeeNothing(node: CairnNode, name: string, words: readonly string[]): Promise<void> {
  const ref = (await node.refs.list()).find((one) => one.name === name)
  let count = 0
  for await (const { bytes } of dagBlocks(ref?.root as CID, (cid) => node.get(cid))) {
    count++
    for (const word of words) assert.not.ok(Buffer.from(bytes).includes(word), word)
  }
  assert.ok(count > 8, `${count} blocks`)
}

buckets(
  'put, get, list and remove work unchanged through a node that cannot decrypt',
  withNode(async ({ node, clientOf }) => {
    const owner = clientOf({ secrets: [SECRET], encrypt: true })
    const diary = owner.bucket('diary')
    const keys = ['2024/may', '2024/june', 'a b', 'ä/#%2F', 'empty', 'x']
    await Promise.all(keys.map((key) => diary.put(key, key === 'empty' ? '' : `words of ${key}`)))
    const film = randomBytes(2 * MIB + 5)
    const { size } = await diary.put('film', film, { type: 'video/mp4' })
    assert.is(size, film.length)

    const again = clientOf({ secrets: [randomBytes(32, 1), SECRET] }).bucket('diary')
    assert.equal(
      (await again.list()).map(({ key }) => key),
      [...keys, 'film'].sort()
    )
    assert.equal((await again.list({ prefix: '2024/' })).length, 2)
    for (const key of keys) {
      assert.is(await (await again.get(key))?.text(), key === 'empty' ? '' : `words of ${key}`)
    }
    assert.ok(Buffer.from((await (await again.get('film'))?.bytes()) ?? []).equals(film))
    const range = { start: MIB - 1, end: MIB + 1 }
    assert.equal(await (await again.get('film', { range }))?.bytes(), film.subarray(MIB - 1, MIB + 2))
    assert.is((await again.info('film'))?.size, film.length)
    await holdersSeeNothing(node, 'diary', ['2024', 'words', 'video'])

    for (const [where, inside] of [
      ['diary/2024', 'may'],
      ['diary', '2024/may'],
      ['diary/2024/may', '']
    ]) {
      const { cid, secret } = await owner.share(where as string, { name: `link to ${where}` })
      const friend = clientOf({ secrets: [secret] })
      assert.is(await (await friend.get(`${cid}/${inside}`)).text(), 'words of 2024/may', where)
    }
    const { cid, secret } = await owner.share('diary/film')
    assert.is((await (await clientOf({ secrets: [secret] }).get(cid)).bytes()).length, film.length)
    assert.is(
      await codeOf(owner.share('diary', { lifetimeMs: 0 })),
      'BAD_REQUEST',
      'it would be pinned for ever'
    )
    assert.ok((await owner.admin.usage()).names.some(({ name }) => name === 'link to diary/2024'))

    await again.rm('x')
    await again.rm('nothing')
    assert.is(await diary.get('x'), undefined)
    assert.is(await (await owner.get('diary/2024/may')).text(), 'words of 2024/may')
  })
)

buckets(
  'a conditional write succeeds only if its condition holds, despite concurrent writers',
  withNode(async ({ clientOf }) => {
    const open = () => clientOf({ secrets: [SECRET] }).bucket('counted')
    const [one, two] = [open(), open()]
    assert.is(await one.create({ encrypt: true }), true)
    assert.is(await two.create({ encrypt: true }), false)
    const first = [one, two, one, two].map((bucket) => codeOf(bucket.put('a', 'x', { ifNoneMatch: '*' })))
    assert.equal((await Promise.all(first)).sort(), [...Array(3).fill('PRECONDITION_FAILED'), 'done'])
    const { etag = '' } = (await two.info('a')) ?? {}
    await one.put('a', 'y', { ifMatch: etag })
    assert.is(await codeOf(two.rm('a', { ifMatch: etag })), 'PRECONDITION_FAILED')
    await Promise.all([...'bcdefgh'].map((key, i) => (i % 2 === 0 ? one : two).put(key, key)))
    assert.is((await one.list()).length, 8)
  })
)

buckets(
  'a node that has the key, such as an S3 gateway, reads and writes the same bucket',
  withNode(
    async ({ node, clientOf }) => {
      const bucket = clientOf({ secrets: [SECRET], encrypt: true }).bucket('shared')
      await bucket.put('ours', 'of a client')
      const files = (await node.buckets.encrypted('shared')) as Files
      const object = await node.buckets.get('shared', 'ours')
      assert.is(await textOf(files.get(object?.cid as CID)), 'of a client')
      const { cid, size, md5, release } = await files.put(Readable.from([Buffer.from('of S3')]))
      const options = { cid, size, etag: toHex(md5), modifiedMs: 0 }
      await node.buckets.change('shared', [{ key: 'theirs', object: options }])
      await release()
      await node.client.bucket('shared').put('more', 'of the client inside')
      assert.equal(
        (await bucket.list()).map(({ key }) => key),
        ['more', 'ours', 'theirs']
      )
      assert.is(await (await bucket.get('theirs'))?.text(), 'of S3')
    },
    [SECRET]
  )
)

buckets(
  'a missing or wrong key is reported before anything is sent',
  withNode(async ({ node, clientOf }) => {
    await clientOf({ secrets: [SECRET], encrypt: true })
      .bucket('mine')
      .put('a', 'secret words')
    const before = node.stored().blocks
    for (const secrets of [[], [randomBytes(32, 2)]]) {
      const bucket = clientOf({ secrets }).bucket('mine')
      const calls = [bucket.put('b', 'plain words'), bucket.get('a'), bucket.rm('a'), bucket.list()]
      assert.equal(await Promise.all(calls.map(codeOf)), Array(4).fill('WRONG_SECRET'))
    }
    assert.is(node.stored().blocks, before)
  })
)

buckets(
  'a commit whose response is lost is not applied again after many later commits',
  withNode(async ({ url, clientOf }) => {
    const other = clientOf({ secrets: [SECRET] }).bucket('busy')
    await other.create({ encrypt: true })
    let isLost = false
    const losing: ClientOptions['fetch'] = async (input, init) => {
      const response = await fetch(input, init)
      if (isLost || !`${input}`.endsWith('/root')) return response
      isLost = true
      await response.body?.cancel()
      for (let i = 0; i < 60; i++) await other.put('key', `${i}`)
      throw new Error('connection reset')
    }
    // The node is listed twice, so that the client fails over to it.
    const bucket = clientOf({ secrets: [SECRET], urls: [url], fetch: losing }).bucket('busy')
    const failure = await bucket.put('key', 'replayed').then(() => 'done', String)
    assert.match(failure, 'the outcome of the write to busy is unknown')
    assert.is((await other.info('key'))?.size, '59'.length)
  })
)

buckets(
  'a restore from the trash reads each node of the tree once, however many paths it checks',
  withNode(async ({ clientOf }) => {
    const client = clientOf({ secrets: [SECRET] })
    const keys = Array.from({ length: 30 }, (_, index) => `a/b/${index}`)
    await Promise.all(keys.map((key) => client.bucket('diary').put(key, key)))
    const { entry } = await client.trash.delete('diary', ['a/'])
    await client.bucket('diary').put('later', 'so that the restore must look for clashes')
    let requests = 0
    const counting = clientOf({
      secrets: [SECRET],
      fetch(url, init) {
        requests++
        return fetch(url, init)
      }
    })
    assert.is((await counting.trash.restore(entry as TrashEntry)).restored, keys.length)
    assert.ok(requests > 0 && requests < keys.length, `${requests} requests`)
  })
)

buckets.run()
