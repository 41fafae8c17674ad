/** Tokens that may only add to a bucket, through the library, the API and the file server of two nodes. */
// beside others
// limit: 180 s
import { once } from 'node:events'
import { request } from 'node:http'
import { cidOf } from '@cairn/blocks'
import { type Client, createClient, newSeed } from '@cairn/client'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveFiles, serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { eventually } from '../support/eventually.ts'
import { failureOf, randomBytes } from './support/world.ts'

const addOnly = suite('tokens that may only add')

interface Album {
  node: CairnNode
  /** A client of each node, whose token may only add to the album. */
  guests: [Client, Client]
  api: string
  files: string
  /** The status of a request with that token. */
  statusOf(url: string, request: RequestInit): Promise<number>
}

async function withAlbum(work: (album: Album) => Promise<void>): Promise<void> {
  const closers: (() => Promise<void>)[] = []
  const start = async (options: object) => {
    const node = await createNode({ home: ':memory:', ...options })
    closers.push(() => node.stop())
    const { url, close } = await serveNode(node, { onStop: () => {}, freeReads: false })
    closers.push(close)
    return { node, url }
  }
  try {
    const { node, url } = await start({ create: { replicas: 2 } })
    const other = await start({ join: await node.client.invite() })
    const bothOnline = async ({ client }: CairnNode) =>
      (await client.peers()).filter(({ state }) => state === 'alive').length === 2
    await eventually('the nodes meet', 60_000, async () => {
      return ((await bothOnline(node)) && (await bothOnline(other.node))) || undefined
    })
    const files = await serveFiles(node, { port: 0 })
    closers.push(files.close)
    const { token } = await node.client.admin.tokens.add({ may: ['add:our album'] })
    const statusOf: Album['statusOf'] = async (at, { headers, ...request }) => {
      const response = await fetch(at, {
        ...request,
        headers: { ...headers, authorization: `Bearer ${token}` }
      })
      await response.arrayBuffer()
      return response.status
    }
    const guests: Album['guests'] = [createClient({ url, token }), createClient({ url: other.url, token })]
    await work({ node, guests, api: url, files: files.url, statusOf })
  } finally {
    for (const close of closers.reverse()) await close()
  }
}

const textOf = async ({ client }: CairnNode, key: string) =>
  (await client.bucket('our album').get(key))?.text()

async function checkLibrary({ node, guests: [guest] }: Album): Promise<void> {
  const album = guest.bucket('our album')
  await album.put('a', 'first')
  await album.put('empty', '')
  await album.put('large', randomBytes(1_100_000))
  const before = await node.client.bucket('our album').info('a')
  await album.put('a', 'first') // a retry
  const refused = [
    () => album.put('a', 'second'),
    () => album.put('a', 'first', { type: 'text/html' }),
    () => album.put('a', 'second', { ifMatch: before?.etag }),
    () => album.rm('a'),
    () => album.list(),
    () => album.info('a'),
    () => album.setQuota({}),
    () => guest.trash.delete('our album', ['a']),
    () => guest.refs.rm('our album'),
    () => guest.put('second', { ref: 'our album' }),
    () => guest.bucket('other').put('a', 'first')
  ]
  for (const call of refused) assert.is((await failureOf(call())).code, 'FORBIDDEN', `${call}`)
  const { code, message } = await failureOf(album.put('a', 'second', { ifNoneMatch: '*' }))
  assert.equal([code, message], ['PRECONDITION_FAILED', '"a" was not changed: it exists'])
  assert.equal(await node.client.bucket('our album').info('a'), before)
}

async function checkHiding({ node, api, guests: [guest] }: Album): Promise<void> {
  const album = guest.bucket('our album')
  await album.put('trip/day/one', 'x')
  for (const key of ['a/note', 'a/', 'trip/day/one/x/y', 'trip', 'trip/day'])
    assert.is((await failureOf(album.put(key, 'x'))).code, 'FORBIDDEN', key)
  await album.put('trip/day/two', 'x')

  await node.client.put('a file', { ref: 'note' })
  await node.client.putDir([{ path: 'a', content: 'x' }], { ref: 'folder' })
  const { token } = await node.client.admin.tokens.add({ may: ['add:note', 'add:folder'] })
  const adder = createClient({ url: api, token })
  assert.is((await failureOf(adder.bucket('note').put('b', 'x'))).code, 'FORBIDDEN')
  await adder.bucket('folder').put('b', 'x')
}

async function checkQuota({ node, api }: Album): Promise<void> {
  const small = node.client.bucket('small')
  await small.put('first', 'x')
  await small.setQuota({ bytes: 1_000 })
  const headers = { authorization: `Bearer ${node.token}`, 'content-length': 60_000_000 }
  const sent = request(`${api}/name/small/large`, { method: 'PUT', headers })
  try {
    sent.flushHeaders()
    const [{ statusCode }] = await once(sent, 'response')
    assert.is(statusCode, 507, 'before any of the body is sent')
  } finally {
    sent.on('error', () => {}).destroy()
  }
}

async function checkEncrypted({ node, api }: Album): Promise<void> {
  await createClient({ url: api, token: node.token, secrets: [newSeed()] })
    .bucket('diary')
    .create({ encrypt: true })
  const { token } = await node.client.admin.tokens.add({ may: ['add:diary'] })
  assert.is(
    (await failureOf(createClient({ url: api, token }).bucket('diary').put('a', 'private'))).code,
    'FORBIDDEN'
  )
  assert.equal(await node.sizes([cidOf(Buffer.from('private'))]), [undefined], 'no plain bytes were uploaded')
}

async function checkUrls({ node, api, files, statusOf }: Album): Promise<void> {
  for (const [key, server] of Object.entries({ api, files })) {
    const url = `${server}/name/our%20album/${key}`
    const statuses = [
      await statusOf(url, { method: 'PUT', body: 'first' }),
      await statusOf(url, { method: 'PUT', body: 'first' }),
      await statusOf(url, { method: 'PUT', body: 'second' }),
      await statusOf(url, { method: 'PUT', body: 'second', headers: { 'if-match': '*' } }),
      await statusOf(url, { method: 'PUT', body: 'second', headers: { 'if-none-match': '"other"' } }),
      await statusOf(url, { method: 'DELETE' }),
      await statusOf(`${server}/name/other/a`, { method: 'PUT', body: 'first' })
    ]
    assert.equal(statuses, [200, 200, 403, 403, 412, 403, 403], key)
    assert.is(await textOf(node, key), 'first')
  }
}

async function checkForgedChanges({ node, api, statusOf }: Album): Promise<void> {
  const headers = { 'content-type': 'application/json' }
  const post = (change: object) =>
    statusOf(`${api}/v1/buckets/our%2520album`, { method: 'POST', headers, body: JSON.stringify(change) })
  const add = (cid: unknown, size: number) =>
    post({ key: 'new', object: { cid: `${cid}`, size, etag: '0'.repeat(32) } })
  const { cid: directory } = await node.client.putDir([{ path: 'a', content: 'first' }])
  const file = cidOf(Buffer.from('first'))
  assert.equal([await post({ key: 'a' }), await add(file, 1), await add(directory, 1)], [403, 400, 400])
  assert.is(await add(file, 5), 200)
  assert.is(await textOf(node, 'a'), 'first')
}

async function checkRace({ node, guests }: Album): Promise<void> {
  const puts = [...guests, ...guests].map((guest, i) => guest.bucket('our album').put('raced', `of ${i}`))
  const outcomes = (await Promise.allSettled(puts)).map((one) =>
    one.status === 'fulfilled' ? 'stored' : one.reason.code
  )
  assert.equal(outcomes.toSorted(), ['FORBIDDEN', 'FORBIDDEN', 'FORBIDDEN', 'stored'])
  assert.is(await textOf(node, 'raced'), `of ${outcomes.indexOf('stored')}`)
  const nested = guests.map((guest, i) => guest.bucket('our album').put(`nested${'/in'.repeat(i)}`, 'a'))
  const refusals = (await Promise.allSettled(nested)).flatMap((one) =>
    'reason' in one ? [one.reason.code] : []
  )
  assert.equal(refusals, Array(guests.length - 1).fill('FORBIDDEN'), 'one would hide the other')
}

async function checkVersions({ node, guests: [guest] }: Album): Promise<void> {
  const setVersioning = (versioning: 'enabled' | 'suspended') =>
    node.buckets.updateSettings('our album', (settings) => ({ ...settings, versioning }))
  const overwrite = async () => (await failureOf(guest.bucket('our album').put('a', 'second'))).code
  await setVersioning('enabled')
  assert.is(await overwrite(), 'FORBIDDEN', 'although the old version would be retained')
  await node.client.bucket('our album').rm('a')
  await setVersioning('suspended')
  assert.is(await overwrite(), 'FORBIDDEN', 'the put would replace the noncurrent null version')
}

addOnly('such a token stores new keys, and no route or race lets it replace, delete or read one', () =>
  withAlbum(async (album) => {
    for (const check of [
      checkLibrary,
      checkHiding,
      checkQuota,
      checkEncrypted,
      checkUrls,
      checkForgedChanges,
      checkRace,
      checkVersions
    ])
      await check(album)
  })
)

addOnly.run()
