// limit: 180 s

import { createHmac } from 'node:crypto'
import { applyChanges, cidOf, directoryBlocks, emptyBucket, fileBlocks, keyOf } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Lone, loneNode } from '../support/lone.ts'
import { withToken } from '../support/served.ts'
import { serveNode } from '../support/splitting.ts'

async function storeFolder(node: Lone, files: Record<string, string>): Promise<CID> {
  const entries = []
  for (const [name, text] of Object.entries(files)) {
    for await (const { cid, bytes } of fileBlocks([Buffer.from(text)])) {
      node.blocks.set(keyOf(cid), Uint8Array.from(bytes))
      entries.push({ name, cid, dagSize: bytes.length })
    }
  }
  const [root] = [...directoryBlocks(entries)]
  assert.ok(root)
  node.blocks.set(keyOf(root.cid), root.bytes)
  return root.cid
}

const BROWSER = { headers: { accept: 'text/html,*/*;q=0.8' } }

const links = suite('content links')

links('a link opens only its own content, in a sandbox', async () => {
  const node = loneNode()
  const serving = await serveNode(node, { freeReads: false, onStop: () => {} })
  try {
    const root = await storeFolder(node, { 'page.html': '<script>alert(1)</script>', 'a.txt': 'hi' })
    const other = await storeFolder(node, { 'secret.txt': 'no' })
    const post = (headers: Record<string, string>) =>
      fetch(`${serving.url}/v1/content/${root}`, { method: 'POST', headers })
    assert.is((await post({})).status, 401)
    const { path } = (await (await post({ authorization: `Bearer ${node.token}` })).json()) as {
      path: string
    }

    const page = await fetch(`${serving.url}${path}/page.html`)
    assert.equal([page.status, await page.text()], [200, '<script>alert(1)</script>'])
    const rules = page.headers.get('content-security-policy') ?? ''
    assert.match(rules, /default-src 'none'.*; sandbox$/)
    assert.is(page.headers.get('cache-control'), 'private, no-cache')
    const part = await fetch(`${serving.url}${path}/a.txt`, { headers: { range: 'bytes=1-' } })
    assert.equal([part.status, await part.text()], [206, 'i'])
    const zip = await fetch(`${serving.url}${path}?filename=Photos.zip`)
    assert.equal(
      [zip.headers.get('content-type'), zip.headers.get('content-disposition')],
      ['application/zip', 'attachment; filename="Photos.zip"']
    )
    const bytes = Buffer.from(await zip.arrayBuffer())
    assert.equal([bytes.readUInt32BE(0).toString(16), bytes.includes('page.html')], ['504b0304', true])

    const stolen = path.replace(root.toString(), other.toString())
    for (const wrong of [
      `${stolen}/secret.txt`,
      `${path}/../${other}`,
      path.replace(/\/content\/./, '/content/z')
    ])
      assert.is((await fetch(`${serving.url}${wrong}`)).status, 404, wrong)
  } finally {
    await serving.close()
  }
})

links('a link to one file opens nothing else, and a link of 0.1.0 opens no folder', async () => {
  const node = loneNode()
  const serving = await serveNode(node, { onStop: () => {} })
  try {
    const root = await storeFolder(node, { 'a b.txt': 'hi', 'secret.txt': 'no' })
    const made = await fetch(`${serving.url}/v1/content/${root}?path=a+b.txt&lifetimeMs=60000`, {
      method: 'POST',
      headers: withToken(node)
    })
    const { path, untilMs } = (await made.json()) as { path: string; untilMs: number }
    assert.is(await (await fetch(serving.url + path)).text(), 'hi')
    assert.ok(untilMs <= Date.now() + 60_000)
    assert.not.match(path, `${root}`)
    const until = (Date.now() + 60_000).toString(36)
    const signature = createHmac('sha256', node.token).update(`content ${root} ${until}`).digest('base64url')
    const old = `/v1/content/${until}.${signature}/${root}`
    const base = path.slice(0, path.lastIndexOf('/'))
    const edits = [`${base}/secret.txt`, `${base}/`, `${base}/${root}`, `${path}/..%2Fsecret.txt`]
    for (const wrong of [...edits, old, `${old}/secret.txt`])
      assert.is((await fetch(serving.url + wrong)).status, 404, wrong)
    assert.is((await fetch(`${serving.url}${path}?format=car`)).status, 400)
  } finally {
    await serving.close()
  }
})

links('no response to a link with a path reveals the root CID', async () => {
  const node = loneNode()
  const serving = await serveNode(node, { onStop: () => {} })
  try {
    const bytes = Buffer.from('hi')
    const empty = emptyBucket()
    const object = { cid: cidOf(bytes), size: bytes.length, etag: '0'.repeat(32), modifiedMs: 0 }
    const changes = ['photos/a.txt', 'secret.txt'].map((key) => ({ key, object }))
    const bucket = await applyChanges(empty.cid, changes, async () => empty.bytes)
    for (const block of [...bucket.blocks, { cid: object.cid, bytes }])
      node.blocks.set(keyOf(block.cid), block.bytes)
    const folder = await storeFolder(node, { 'secret.txt': 'no' })
    const statusOf = async (root: CID, below: string, init: RequestInit = {}): Promise<number> => {
      const made = await fetch(`${serving.url}/v1/content/${root}?path=${below}`, {
        method: 'POST',
        headers: withToken(node)
      })
      const answer = await fetch(serving.url + ((await made.json()) as { path: string }).path, init)
      assert.not.match(JSON.stringify([...answer.headers]) + (await answer.text()), `${root}`)
      return answer.status
    }
    assert.is(await statusOf(bucket.root, 'photos'), 200)
    assert.is(await statusOf(bucket.root, 'photos', { headers: { 'if-match': '"other"' } }), 412)
    assert.is(await statusOf(folder, 'absent.txt'), 404)
    assert.is(await statusOf(folder, 'absent.txt', BROWSER), 404)
    node.blocks.delete(keyOf(bucket.root))
    assert.ok((await statusOf(bucket.root, 'photos')) >= 400)
  } finally {
    await serving.close()
  }
})

links('a browser gets a page for a folder and for a dead link; a program gets a zip and JSON', async () => {
  const node = loneNode()
  const serving = await serveNode(node, { onStop: () => {} })
  try {
    const root = await storeFolder(node, { 'b10.txt': 'ten', 'b9.txt': 'nine', 'a.txt': '', 'b11.txt': '' })
    const made = await fetch(`${serving.url}/v1/content/${root}`, {
      method: 'POST',
      headers: withToken(node)
    })
    const link = serving.url + ((await made.json()) as { path: string }).path
    const dead = link.replace('/v2.', '/v2.A')
    const answerTo = async (url: string, init?: RequestInit): Promise<string> => {
      const answer = await fetch(url, init)
      await answer.arrayBuffer()
      return `${answer.status} ${answer.headers.get('content-type')?.split(';')[0]}`
    }
    assert.is(await answerTo(link, BROWSER), '200 text/html')
    assert.is(await answerTo(link), '200 application/zip')
    assert.is(await answerTo(`${link}?download=true`, BROWSER), '200 application/zip')
    assert.is(await answerTo(dead, BROWSER), '404 text/html')
    assert.is(await answerTo(dead), '404 application/json')
    assert.is(await answerTo(`${dead}?view=entries`), '404 application/json')

    const listing = await (await fetch(`${link}?view=entries&prefix=b&limit=1`)).text()
    const { entries, more } = JSON.parse(listing)
    assert.equal([entries, more], [[{ name: 'b9.txt', type: 'file', size: 4 }], true])
    assert.not.match(listing, /baf/, 'a CID would outlive the link')
  } finally {
    await serving.close()
  }
})

links('a code signs one browser in, once', async () => {
  const node = loneNode()
  const serving = await serveNode(node, { onStop: () => {} })
  try {
    const [, code] = serving.signIn().split('#sign-in=')
    const signIn = async (output: string | undefined): Promise<unknown> => {
      const headers = { 'content-type': 'application/json' }
      const body = JSON.stringify({ code: output })
      const answer = await fetch(`${serving.url}/v1/sign-in`, { method: 'POST', headers, body })
      return answer.ok ? answer.json() : answer.status
    }
    assert.is(await signIn('guess'), 401)
    const { token } = (await signIn(code)) as { token: string }
    assert.is((await node.credentials.authenticate(token))?.signIn, true)
    assert.is(await signIn(code), 401)
  } finally {
    await serving.close()
  }
})

links('a wrapping key goes to the browser that uses the code, and later only to its token', async () => {
  const node = loneNode()
  const serving = await serveNode(node, { onStop: () => {} })
  try {
    const post = async (path: string, body: object, token = node.token) => {
      const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` }
      const answer = await fetch(`${serving.url}/v1/${path}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(body)
      })
      return (await answer.json()) as { path: string; wrappingKey?: string; sealed: string }
    }
    const { path, wrappingKey } = await post('sign-ins', {})
    assert.ok(wrappingKey)
    for (const expected of [wrappingKey, undefined])
      assert.is((await post('sign-in', { code: path.split('=')[1] })).wrappingKey, expected)

    const { id, token } = await node.credentials.addToken({ may: ['read'] })
    const first = await post('wrapping-key', {}, token)
    const open = async (sealed: string, by: string) =>
      (await post('wrapping-key', { sealed }, by)).wrappingKey
    assert.ok(first.wrappingKey)
    assert.is(await open(first.sealed, token), first.wrappingKey)
    assert.is(await open(first.sealed, node.token), undefined)
    assert.is(
      await open(Buffer.from(node.seal(Buffer.from('an S3 key'))).toString('base64url'), token),
      undefined
    )
    await node.credentials.removeToken(id)
    assert.is(await open(first.sealed, token), undefined)
  } finally {
    await serving.close()
  }
})

links.run()
