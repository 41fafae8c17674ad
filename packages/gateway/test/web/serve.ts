import { request } from 'node:http'
import {
  type ByteSource,
  cidOf,
  directoryBlocks,
  keyOf,
  readCar,
  type TreeEntry,
  treeBlocks
} from '@cairn/blocks'
import type { Right } from '@cairn/node'
import * as dagCbor from '@ipld/dag-cbor'
import { unpackTar } from 'modern-tar'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Lone } from '../support/lone.ts'
import { withSite } from '../support/site.ts'

const serve = suite('serveFiles')
const MIB = 1024 * 1024

/** A directory of these files; a path's parents come before it. */
async function storeTree(node: Lone, files: Record<string, string | Uint8Array>): Promise<CID> {
  const entries: TreeEntry[] = [{ type: 'directory', path: [] }]
  for (const [name, content] of Object.entries(files)) {
    const path = name.split('/')
    const source: ByteSource = [typeof content === 'string' ? Buffer.from(content) : content]
    if (name.endsWith('/')) entries.push({ type: 'directory', path: path.slice(0, -1) })
    else entries.push({ type: 'file', path, content: source })
  }
  const blocks = treeBlocks(entries)
  for (;;) {
    const next = await blocks.next()
    if (next.done === true) return next.value.cid
    node.blocks.set(keyOf(next.value.cid), Uint8Array.from(next.value.bytes))
  }
}

/** Four chunks of a mebibyte, each of one digit. */
function digits(): Uint8Array {
  return Buffer.concat(['0', '1', '2', '3'].map((digit) => Buffer.alloc(MIB, digit)))
}

function statusOf(url: string, { method = 'GET', headers = {} }): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const req = request(url, { method, headers, agent: false }, (res) => {
      res.resume().on('end', () => resolve(res.statusCode))
    })
    req.on('error', reject).end()
  })
}

serve('a file supports whole, range and conditional requests', async () => {
  await withSite(async ({ node, url }) => {
    const root = await storeTree(node, { 'film.mp4': digits() })
    const film = `${url}/ipfs/${root}/film.mp4`
    const full = await fetch(film)
    assert.is(full.headers.get('content-type'), 'video/mp4')
    assert.is(full.headers.get('cache-control'), 'public, max-age=29030400, immutable')
    assert.is(full.headers.get('access-control-allow-origin'), '*')
    assert.ok(Buffer.from(await full.arrayBuffer()).equals(digits()))

    const etag = full.headers.get('etag') as string
    const cases: [Record<string, string>, number, string | null, string][] = [
      [{ range: `bytes=${MIB - 2}-${MIB + 1}` }, 206, `bytes ${MIB - 2}-${MIB + 1}/${4 * MIB}`, '0011'],
      [{ range: 'bytes=-3' }, 206, `bytes ${4 * MIB - 3}-${4 * MIB - 1}/${4 * MIB}`, '333'],
      [{ range: 'bytes=0-1,5-6' }, 206, `bytes 0-1/${4 * MIB}`, '00'],
      [{ range: 'bytes=0-1', 'if-range': etag }, 206, `bytes 0-1/${4 * MIB}`, '00'],
      [
        { range: `bytes=${4 * MIB}-` },
        416,
        `bytes */${4 * MIB}`,
        `range not satisfiable: the content has ${4 * MIB} bytes\n`
      ],
      [{ 'if-none-match': etag }, 304, null, ''],
      [{ 'if-none-match': `"x", W/${etag}` }, 304, null, '']
    ]
    for (const [headers, status, range, body] of cases) {
      const answer = await fetch(film, { headers })
      assert.equal(
        [answer.status, answer.headers.get('content-range')],
        [status, range],
        JSON.stringify(headers)
      )
      assert.is(await answer.text(), body)
    }
    const another = await fetch(film, { headers: { range: 'bytes=0-1', 'if-range': '"other"' } })
    assert.is(another.status, 200)
    assert.is((await another.arrayBuffer()).byteLength, 4 * MIB)
    const head = await fetch(film, { method: 'HEAD' })
    assert.equal([head.status, head.headers.get('content-length')], [200, String(4 * MIB)])
  })
})

serve('the content type comes from the name, else from the leading bytes', async () => {
  await withSite(async ({ node, url }) => {
    const files: [name: string, content: string | Uint8Array, type: string][] = [
      ['a.css', 'b {}', 'text/css; charset=utf-8'],
      ['latin.txt', Buffer.from('Größe', 'latin1'), 'text/plain'],
      ['notes', 'Größe', 'text/plain; charset=utf-8'],
      ['data', '{"a": 1}', 'application/json'],
      ['page', '<!doctype html><p>', 'text/html; charset=utf-8'],
      ['picture', Buffer.from('89504e470d0a1a0a0000000d49484452', 'hex'), 'image/png'],
      ['noise', Uint8Array.of(0, 255, 3, 4), 'application/octet-stream'],
      ['empty', '', 'text/plain; charset=utf-8']
    ]
    const root = await storeTree(node, Object.fromEntries(files))
    for (const [name, , type] of files) {
      const answer = await fetch(`${url}/ipfs/${root}/${name}`)
      assert.is(answer.headers.get('content-type'), type, name)
      await answer.arrayBuffer()
    }
    const saved = await fetch(`${url}/ipfs/${root}/notes?filename=%C5%BA.txt&download=true`)
    const disposition = `attachment; filename="_.txt"; filename*=UTF-8''%C5%BA.txt`
    assert.is(saved.headers.get('content-disposition'), disposition)
  })
})

serve('a directory is its index.html, or a listing in which names are text', async () => {
  await withSite(async ({ node, url }) => {
    const root = await storeTree(node, { 'site/': '', 'site/index.html': '<p>home', '<i>&.txt': 'x' })
    const moved = await fetch(`${url}/ipfs/${root}/site`, { redirect: 'manual' })
    assert.equal([moved.status, moved.headers.get('location')], [301, `/ipfs/${root}/site/`])
    const site = await fetch(`${url}/ipfs/${root}/site`)
    assert.is(await site.text(), '<p>home')
    assert.match(site.headers.get('content-security-policy') ?? '', /^sandbox allow-scripts/)
    const page = await (await fetch(`${url}/ipfs/${root}/`)).text()
    assert.match(page, `<a href="/ipfs/${root}/%3Ci%3E%26.txt">&#60;i&#62;&#38;.txt</a>`)
    assert.not.match(page, '<i>')
    const missing = await fetch(`${url}/ipfs/${root}/none`)
    assert.equal([missing.status, missing.headers.get('cache-control')], [404, 'no-store'])
  })
})

serve('verifiable blocks are served singly, or for a path, entity or range', async () => {
  await withSite(async ({ node, url }) => {
    const root = await storeTree(node, { 'a/': '', 'a/film': digits(), 'a/same': '0', same: '0' })
    const blocksOf = async (path: string): Promise<string[]> => {
      const answer = await fetch(`${url}/ipfs/${root}${path}`)
      assert.is(answer.status, 200, path)
      const car = await readCar([new Uint8Array(await answer.arrayBuffer())])
      const cids: string[] = []
      for await (const { cid } of car.blocks) cids.push(cid.toString()) // each was verified
      return cids
    }
    const all = await blocksOf('?format=car')
    // two directories, a file's root with four leaves, and one leaf that is there twice
    assert.is(all.length, 8)
    assert.is((await blocksOf('?format=car&car-dups=y')).length, 9)
    const [top, a, film, ...chunks] = all
    assert.equal(await blocksOf('/a?format=car&dag-scope=block'), [top, a])
    assert.equal(await blocksOf('/a?format=car&dag-scope=entity'), [top, a])
    assert.equal(await blocksOf('/a/film?format=car&dag-scope=entity'), [top, a, film, ...chunks.slice(0, 4)])
    const range = `entity-bytes=${MIB}:${2 * MIB}`
    assert.equal(await blocksOf(`/a/film?format=car&${range}`), [top, a, film, chunks[1], chunks[2]])
    assert.equal(await blocksOf('/a/film?format=car&entity-bytes=-1:*'), [top, a, film, chunks[3]])

    const raw = await fetch(`${url}/ipfs/${film}`, { headers: { accept: 'application/vnd.ipld.raw' } })
    const block = new Uint8Array(await raw.arrayBuffer())
    assert.is(cidOf(block, { codec: 'dag-pb' }).toString(), film)
  })
})

serve('documents are served unchanged, and their links are followed', async () => {
  await withSite(async ({ node, url }) => {
    const retain = (value: unknown): CID => {
      const bytes = dagCbor.encode(value)
      const cid = CID.createV1(dagCbor.code, cidOf(bytes).multihash)
      node.blocks.set(keyOf(cid), bytes)
      return cid
    }
    const inner = retain({ hello: 'you' })
    const outer = retain({ some: [{ link: inner }] })
    const found = await fetch(`${url}/ipfs/${outer}/some/0/link`)
    assert.is(found.headers.get('content-type'), 'application/vnd.ipld.dag-cbor')
    assert.equal(dagCbor.decode(new Uint8Array(await found.arrayBuffer())), { hello: 'you' })
    const [folder] = directoryBlocks([{ name: 'document', cid: outer, dagSize: 1 }])
    assert.ok(folder !== undefined)
    node.blocks.set(keyOf(folder.cid), folder.bytes)
    assert.match(await (await fetch(`${url}/ipfs/${folder.cid}/`)).text(), '>document<')
    const below = await fetch(`${url}/ipfs/${folder.cid}/document/some/0/link`)
    assert.is(below.headers.get('x-ipfs-roots')?.split(',').length, 3)
    await below.arrayBuffer()
    const statuses = ['/some', '/none', '?format=dag-json'].map(async (rest) => {
      return (await fetch(`${url}/ipfs/${outer}${rest}`)).status
    })
    assert.equal(await Promise.all(statuses), [501, 404, 406])
    const page = await fetch(`${url}/ipfs/${outer}`, { headers: { accept: 'text/html' } })
    assert.match(await page.text(), inner.toString())
  })
})

serve('a directory comes as a tar archive', async () => {
  await withSite(async ({ node, url }) => {
    const root = await storeTree(node, { 'a/': '', 'a/ź.txt': 'hello' })
    const answer = await fetch(`${url}/ipfs/${root}?format=tar`)
    const entries = await unpackTar(await answer.arrayBuffer())
    const reported = entries.map(({ header, data }) => [header.name, Buffer.from(data ?? []).toString()])
    assert.equal(reported, [
      [`${root}/`, ''],
      [`${root}/a/`, ''],
      [`${root}/a/ź.txt`, 'hello']
    ])
  })
})

serve('a file is put under a name, read there, and removed', async () => {
  await withSite(async ({ url, change }) => {
    const put = await change('PUT', '/name/photos/2024/a%20b.txt', 'one')
    assert.is(put.status, 200)
    const { cid, etag } = (await put.json()) as { cid: string; etag: string }
    const at = '/name/photos/2024/a%20b.txt'
    const got = await change('GET', at)
    assert.is(got.headers.get('content-type'), 'text/plain; charset=utf-8')
    assert.is(got.headers.get('cache-control'), 'no-cache')
    assert.is(got.headers.get('etag'), `"${etag}"`)
    assert.is(await got.text(), 'one')
    assert.is(await (await fetch(`${url}/ipfs/${cid}`)).text(), 'one')
    assert.match(await (await change('GET', '/name/photos/')).text(), '<a href="/name/photos/2024">2024</a>')

    const spaced = await change('PUT', '/name/web%20site/a%20b.txt', 'one')
    const { name, key } = (await spaced.json()) as { name: string; key: string }
    assert.equal([name, key], ['web site', 'a b.txt'], 'as it was typed')
    assert.is(await (await change('GET', '/name/web%20site/a%20b.txt')).text(), 'one')
    assert.match(await (await change('GET', '/name/no%20site/')).text(), /there is no name no site/)

    const stale = await change('PUT', '/name/photos/2024/a%20b.txt', 'two', { 'if-match': '"0"' })
    assert.is(stale.status, 412)
    assert.is((await change('DELETE', '/name/photos/2024/a%20b.txt')).status, 204)
    assert.is((await change('GET', at)).status, 404)
  })
})

serve('a slow write gets its headers early and its result as JSON', async () => {
  const timeoutFactor = { linesMs: 0, blanksMs: 0, signMs: 10 }
  await withSite(
    async ({ url, change }) => {
      const put = await change('PUT', '/name/photos/a', 'one')
      const body = await put.text()
      assert.match(body, /^\s+{/)
      const { cid, key } = JSON.parse(body) as { cid: string; key: string }
      assert.equal([put.status, key], [200, 'a'])
      assert.is(await (await fetch(`${url}/ipfs/${cid}`)).text(), 'one')
      const lines = { accept: 'application/x-ndjson', 'if-match': '"0"' }
      const stale = (await (await change('PUT', '/name/photos/a', 'two', lines)).text()).trim().split('\n')
      assert.match(stale.at(-1) as string, /PRECONDITION_FAILED/)
      await (await change('DELETE', '/name/photos/a')).text()
      assert.is((await change('GET', '/name/photos/a')).status, 404)
    },
    { patience: timeoutFactor }
  )
})

serve('writes need a token, and foreign pages can read only by CID', async () => {
  await withSite(
    async ({ node, url, change, roots }) => {
      await change('PUT', '/name/photos/a', 'one')
      const root = roots.get('photos')
      for (const method of ['PUT', 'DELETE'])
        assert.is((await fetch(`${url}/name/photos/a`, { method })).status, 401)
      assert.is((await change('PUT', `/ipfs/${root}/a`, 'two')).status, 405)
      assert.is((await change('PUT', '/name/.cairn-s3/a', 'two')).status, 403)
      for (const method of ['PUT', 'DELETE'])
        assert.is((await change(method, '/name/photos/%00settings', 'two')).status, 400)
      assert.is(roots.get('photos'), root)

      const readable = async (path: string, origin: string): Promise<string | null> => {
        const answer = await fetch(url + path, { headers: { origin } })
        await answer.arrayBuffer()
        return answer.headers.get('access-control-allow-origin')
      }
      assert.is(await readable('/name/photos/a', 'null'), null)
      assert.is(await readable('/name/photos/a', 'https://app.example'), 'https://app.example')
      const headers = { origin: 'https://app.example', 'access-control-request-method': 'PUT' }
      const preflight = await fetch(`${url}/name/photos/a`, { method: 'OPTIONS', headers })
      assert.match(preflight.headers.get('access-control-allow-methods') ?? '', /PUT/)
      assert.match(preflight.headers.get('access-control-allow-headers') ?? '', /Authorization/)
      assert.is(await readable(`/ipfs/${await storeTree(node, {})}/`, 'null'), '*')

      const port = new URL(url).port
      assert.is(
        await statusOf(`${url}/ipfs/${root}/a`, { headers: { host: `rebound.example:${port}` } }),
        403
      )
      assert.is(await statusOf(`${url}/ipfs/${root}/a`, { headers: { host: `localhost:${port}` } }), 200)
    },
    { origins: ['https://app.example'] }
  )
})

serve('a read by name needs a token for that name, and a refusal reveals nothing', () =>
  withSite(async ({ node, url, change, roots }) => {
    await change('PUT', '/name/photos/a', 'one')
    const tokenThatMay = async (right: Right) => (await node.access.tokens.add({ may: [right] })).token
    const basic = (token: string) => `Basic ${btoa(`anyone:${token}`)}`
    const statusWith = (authorization: string, method = 'GET') =>
      statusOf(`${url}/name/photos/a`, { method, headers: { authorization } })
    for (const path of ['photos/', 'photos/a', 'photos?format=car', 'absent/', `${node.id}/photos/`]) {
      const answer = await fetch(`${url}/name/${path}`)
      assert.is(answer.status, 401, path)
      assert.match(answer.headers.get('www-authenticate') ?? '', /^Basic /)
      assert.not.match(JSON.stringify([...answer.headers]) + (await answer.text()), `${roots.get('photos')}`)
    }
    const expected = { read: 200, 'read:photos': 200, 'read:photo': 403, 'add:photos': 403, put: 403 }
    for (const [right, status] of Object.entries(expected)) {
      const token = await tokenThatMay(right as Right)
      assert.equal([await statusWith(`Bearer ${token}`), await statusWith(basic(token))], [status, status])
    }
    assert.is(await statusWith(basic('wrong')), 401)
    assert.is(await statusWith(basic(node.token), 'DELETE'), 401, 'a browser would send it for any page')
  })
)

serve.run()
