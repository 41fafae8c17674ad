// limit: 300 s
// beside others
/** Share links that one node makes, and another serves with its link server. */
import { gzipSync } from 'node:zlib'
import { CairnError, createClient, type Link, parseLink } from '@cairn/client'
import { TESTNET_RULES } from '@cairn/core'
import { serveLinks } from '@cairn/gateway'
import { type CairnNode, createNode, type NodeOptions } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../packages/gateway/test/support/served.ts'

const SECRET = new Uint8Array(32).fill(7)
const HOST = 'links.example'
const TREE = [
  { path: 'trip/ä #1.txt', content: 'by train' },
  { path: 'trip/film', content: Buffer.alloc(2_500_000, 'frame') },
  { path: 'diary.txt', content: 'not shared' }
]

interface Pair {
  home: CairnNode
  server: CairnNode
  /** Requests a link, or a path, from the link server. */
  get(url: string, init?: RequestInit): Promise<Response>
  /** Reads below an encrypted link, without a node or a token. */
  read(url: string, path: string): Promise<string>
}

async function withPair(create: NonNullable<NodeOptions['create']>, use: (pair: Pair) => Promise<void>) {
  const common = { home: ':memory:', local: true, listen: ['/ip4/127.0.0.1/tcp/0'] }
  const server = await createNode({ ...common, create, name: 'server' })
  const home = await createNode({ ...common, join: server.invite(), secrets: [SECRET] })
  const links = await serveLinks(server, { port: 0, hosts: [HOST] })
  try {
    await until(async () => (await home.linkServers.find()).servers.length === 1)
    await use({
      home,
      server,
      get: (url, init) => fetch(links.localUrl + url.replace(links.url, ''), init),
      async read(url, path) {
        const { cid, secret } = parseLink(url) as Link
        const guest = createClient({ files: links.localUrl, secrets: [secret] })
        return await (await guest.get(`${cid}/${path}`)).text()
      }
    })
  } finally {
    await links.close()
    await Promise.all([home.stop(), server.stop()])
  }
}

const codeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'no error',
    (error: unknown) => (CairnError.is(error) ? error.code : `${error}`)
  )

test('a link server opens a link until it is revoked or expires, and nothing else', () =>
  withPair({ open: false, replicas: 2 }, async ({ home: { client, buckets }, get, read }) => {
    const { cid: plain } = await client.putDir(TREE, { ref: 'plain' })
    const { cid: sealed } = await client.putDir(TREE, { ref: 'sealed', encrypt: true })
    const [open, keyed] = [await client.link('plain/trip'), await client.link('sealed/trip')]
    assert.equal(
      [new URL(open.url).hostname, new URL(keyed.url).hostname, open.warning],
      [HOST, HOST, undefined]
    )
    assert.is(await (await get(`${open.url}/${encodeURIComponent('ä #1.txt')}`)).text(), 'by train')
    assert.match(await (await get(open.url)).text(), /^PK.*by train/s)
    for (const rest of ['', '/film', '/film?format=raw', '?format=tar', '?format=car', '?view=entries']) {
      const { status, headers } = await get(open.url + rest, { method: 'HEAD' })
      assert.match(`${status} ${headers.get('cache-control')}`, /^200 (private, no-cache|no-store)$/, rest)
    }
    assert.is((await read(keyed.url, 'film')).length, 2_500_000)

    assert.is(await codeOf(client.link('plain/trip', { server: `https://${HOST}/cairn` })), 'BAD_REQUEST')

    const diary = await client.content.locate('plain/diary.txt')
    const others = [plain, sealed, diary].flatMap((cid) => [
      `/open/${cid}`,
      `/open/${cid}/diary.txt`,
      ...['', `&link=${open.cid}`, `&link=${plain}`, `&link=${sealed}`].map(
        (of) => `/ipfs/${cid}?format=raw${of}`
      )
    ])
    for (const path of ['/', '/name/plain/diary.txt', '/v1/refs', `${open.url}/..%2Fdiary.txt`, ...others])
      assert.is((await get(path)).status, 404, path)
    assert.is((await get(open.url, { method: 'PUT' })).status, 405)

    for (const { cid, url } of [open, keyed]) {
      await client.pins.rm(`${cid}`)
      assert.is((await get(url)).status, 404)
    }
    assert.is(await codeOf(read(keyed.url, 'film')), 'NO_PROVIDER')
    const brief = await client.link('plain/diary.txt', { lifetimeMs: 1 })
    await client.pins.add(`${brief.cid}`, { lifetimeMs: 0 })
    await until(() => Date.now() > brief.untilMs)
    assert.is((await get(brief.url)).status, 404, 'a longer pin does not extend it')

    const bucket = client.bucket('objects')
    for (const key of ['a/one', 'a//odd', 'b/other']) await bucket.put(key, `text of ${key}`)
    await bucket.put('report', gzipSync('a,b'), { type: 'text/csv' })
    const object = { ...(await buckets.get('objects', 'report'))!, headers: { 'content-encoding': 'gzip' } }
    await buckets.change('objects', [{ key: 'report', object }])
    const report = await get((await client.link('objects/report')).url)
    assert.equal([report.headers.get('content-type'), await report.text()], ['text/csv', 'a,b'])

    const folder = await client.link('objects/a')
    await bucket.rm('a/one')
    const zip = await (await get(folder.url)).text()
    assert.equal(
      ['text of a/one', 'CAIRN-SKIPPED.txt', 'other'].map((part) => zip.includes(part)),
      [true, true, false]
    )
  }))

const PERSONAL = {
  public: { open: true, replicas: 1, rules: TESTNET_RULES },
  friends: { open: false, replicas: 2, personal: true }
}
for (const [kind, create] of Object.entries(PERSONAL))
  test(`${kind}: only the maker revokes a link, and nobody else keeps it alive`, () =>
    withPair(create, async ({ home, server, get, read }) => {
      await home.client.putDir(TREE, { ref: 'sealed' })
      const { url, cid, warning } = await home.client.link('sealed/trip')
      assert.match(`${warning}`, 'comes from server')
      assert.is(await codeOf(server.client.pins.rm(`${cid}`)), 'NOT_FOUND')
      assert.is(await read(url, 'ä #1.txt'), 'by train')
      await server.client.pins.add(`${cid}`)
      await home.client.pins.rm(`${cid}`)
      assert.is((await get(url)).status, 404)
    }))

test.run()
