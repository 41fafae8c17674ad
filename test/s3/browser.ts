// limit: 120 s
// beside others
/** S3 from a web page on another origin, in a real browser. */
import { createHmac, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { S3 } from '@aws-sdk/client-s3'
import { keyRingOf, serveNode, serveS3OfNode } from '@cairn/gateway'
import { createNode } from '@cairn/node'
import { chromium, type Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { browserHere } from '../support/browser.ts'

const MIB = 1024 * 1024
const IMAGE = '<svg xmlns="http://www.w3.org/2000/svg" width="7" height="5"/>'

interface Context {
  /** A page of the application. */
  page: Page
  s3: S3
  endpoint: string
  /** The node's HTTP API and web UI. */
  api: { url: string; token: string }
  key: { id: string; secret: string }
}

async function withContext(executablePath: string, work: (context: Context) => Promise<void>): Promise<void> {
  const closers: (() => unknown)[] = []
  const closed = <T>(resource: T, close: (resource: T) => unknown): T => {
    closers.unshift(() => close(resource))
    return resource
  }
  try {
    const home = closed(await mkdtemp(join(tmpdir(), 'cairn-')), (path) => rm(path, { recursive: true }))
    const options = { home: join(home, 'node'), create: { open: false, replicas: 1 }, capacity: 256 * MIB }
    const node = closed(await createNode(options), (it) => it.stop())
    const { url: endpoint } = closed(await serveS3OfNode(node, { port: 0 }), (it) => it.close())
    const { url } = closed(await serveNode(node, { port: 0, onStop() {} }), (it) => it.close())
    const key = await keyRingOf(node).add()
    const credentials = { accessKeyId: key.id, secretAccessKey: key.secret }
    const s3 = closed(new S3({ endpoint, region: 'cairn', credentials }), (it) => it.destroy())
    const app = createServer((_, res) => res.writeHead(200, { 'content-type': 'text/html' }).end('<p>App'))
    await once(closed(app, (it) => it.close()).listen(0, '127.0.0.1'), 'listening')
    const page = await closed(await chromium.launch({ executablePath }), (it) => it.close()).newPage()
    await page.goto(`http://127.0.0.1:${(app.address() as AddressInfo).port}`)
    await work({ page, s3, endpoint, key, api: { url, token: node.token } })
  } finally {
    for (const close of closers) await close()
  }
}

/** Presigns with Version 4, as the application's server would. */
async function presign({ s3, endpoint }: Context, method: string, path: string, query = {}): Promise<string> {
  const { protocol, host, hostname } = new URL(endpoint)
  const headers = { host, 'X-Amz-Content-Sha256': 'UNSIGNED-PAYLOAD' }
  const signer = (await s3.config.signer()) as unknown as {
    presign(request: object): Promise<{ query: Record<string, string> }>
  }
  const signed = await signer.presign({ method, protocol, hostname, path, query, headers })
  return `${endpoint}${path}?${new URLSearchParams(signed.query)}`
}

/** The ETag that the page's script gets for a PUT of this many bytes. */
function put(page: Page, url: string, bytes: number): Promise<string | null> {
  return page.evaluate(
    ([url, bytes]) =>
      fetch(url, { method: 'PUT', body: new Blob([new Uint8Array(bytes)], { type: 'image/png' }) }).then(
        ({ headers }) => headers.get('etag'),
        () => 'blocked'
      ),
    [url, bytes] as const
  )
}

async function uploadsByPut(context: Context): Promise<void> {
  const { page, s3 } = context
  assert.is(await put(page, await presign(context, 'PUT', '/closed/put'), 3), 'blocked')
  assert.is((await s3.listObjectsV2({ Bucket: 'closed', Prefix: 'put' })).KeyCount, 0)
  const etag = await put(page, await presign(context, 'PUT', '/site/put'), 3)
  const head = await s3.headObject({ Bucket: 'site', Key: 'put' })
  assert.equal([head.ETag, head.ContentType], [etag, 'image/png'])
  const object = { Bucket: 'site', Key: 'parts' }
  const { UploadId } = await s3.createMultipartUpload(object)
  const parts = [5 * MIB, 9].map(async (bytes, i) => {
    const url = await presign(context, 'PUT', '/site/parts', { uploadId: UploadId, partNumber: `${i + 1}` })
    return { PartNumber: i + 1, ETag: `${await put(page, url, bytes)}` }
  })
  const MultipartUpload = { Parts: await Promise.all(parts) }
  await s3.completeMultipartUpload({ ...object, UploadId, MultipartUpload })
  assert.is((await s3.headObject(object)).ContentLength, 5 * MIB + 9)
}

async function uploadsByForm({ page, s3, endpoint, key }: Context): Promise<void> {
  const conditions = [{ bucket: 'site' }, ['starts-with', '$key', 'in/'], ['content-length-range', 1, MIB]]
  const policy = btoa(JSON.stringify({ expiration: '2999-01-01T00:00:00Z', conditions }))
  const signature = createHmac('sha1', key.secret).update(policy).digest('base64')
  const inputs = Object.entries({ key: `in/\${filename}`, AWSAccessKeyId: key.id, policy, signature }).map(
    ([name, value]) => `<input type="hidden" name="${name}" value="${value}">`
  )
  await page.setContent(
    `<form method="post" accept-charset="utf-8" enctype="multipart/form-data" action="${endpoint}/site">
     ${inputs.join('')}<input type="file" name="file"><input type="submit" name="go"></form>`
  )
  const buffer = randomBytes(300_000)
  await page.setInputFiles('[name=file]', { name: 'Grüße.bin', mimeType: 'text/plain', buffer })
  const [response] = await Promise.all([
    page.waitForResponse(`${endpoint}/site`),
    page.click('[name=go]', { noWaitAfter: true })
  ])
  assert.is(response.status(), 204)
  const { Body } = await s3.getObject({ Bucket: 'site', Key: 'in/Grüße.bin' })
  assert.ok(buffer.equals((await Body?.transformToByteArray()) as Uint8Array))
  // The refusal comes while the browser is still sending.
  const refusal = await page.evaluate(async (bytes) => {
    const form = document.forms[0] as HTMLFormElement
    const body = new FormData(form)
    body.set('file', new Blob([new Uint8Array(bytes)]), 'large')
    return await (await fetch(form.action, { method: 'POST', body })).text()
  }, 20 * MIB)
  assert.match(refusal, 'EntityTooLarge')
}

async function readsPublicObjects({ page, s3, endpoint, api }: Context): Promise<void> {
  const widthOf = (bucket: string) =>
    page.evaluate(async (src) => {
      const image = Object.assign(document.body.appendChild(new Image()), { src })
      return await image.decode().then(
        () => image.naturalWidth,
        () => 'broken'
      )
    }, `${endpoint}/${bucket}/public/a.svg`)
  for (const Bucket of ['site', 'closed'])
    await s3.putObject({ Bucket, Key: 'public/a.svg', Body: IMAGE, ContentType: 'image/svg+xml' })
  assert.equal([await widthOf('site'), await widthOf('closed')], [7, 'broken'])
  const Body = '<script>document.title = "ran in " + origin</script>'
  await s3.putObject({ Bucket: 'site', Key: 'public/a.html', Body, ContentType: 'text/html' })
  await page.goto(`${endpoint}/site/public/a.html`)
  assert.is(await page.title(), 'ran in null')
  assert.is(await page.evaluate(async (url) => (await fetch(url)).status, `${api.url}/v1/refs`), 403)
}

/** Chromium resolves every `NAME.localhost` to this machine. */
async function showsWebsite({ page, s3, endpoint, api }: Context): Promise<void> {
  const Body = '<script type="module">localStorage.title = "stored"; document.title = origin</script>'
  await s3.putObject({ Bucket: 'site', Key: 'pages/index.html', Body, ContentType: 'text/html' })
  await s3.putObject({ Bucket: 'closed', Key: 'open', Body: 'another bucket', ACL: 'public-read' })
  await s3.putBucketWebsite({
    Bucket: 'site',
    WebsiteConfiguration: { IndexDocument: { Suffix: 'index.html' } }
  })
  await page.goto(api.url)
  await page.evaluate(() => localStorage.setItem('of the web UI', 'secret'))
  const site = endpoint.replace('127.0.0.1', 'site.localhost')
  await page.goto(`${site}/pages`)
  assert.equal([page.url(), await page.title()], [`${site}/pages/`, site])
  assert.equal(await page.evaluate(() => Object.keys(localStorage)), ['title'])
  const statusOf = (url: string, init: Omit<RequestInit, 'body' | 'signal'> & { body?: string } = {}) =>
    page.evaluate(
      ([url, init]) =>
        fetch(url, init).then(
          ({ status }) => status,
          () => 'blocked'
        ),
      [url, init] as const
    )
  assert.is(await statusOf('/closed/open'), 403)
  assert.is(await statusOf(`${endpoint}/closed/open`), 'blocked')
  const sameName = api.url.replace('127.0.0.1', 'site.localhost')
  for (const url of [api.url, sameName]) assert.is(await statusOf(`${url}/v1/refs`), 403)
  const headers = { authorization: `Bearer ${api.token}`, 'content-type': 'application/json' }
  assert.is(await statusOf(`${api.url}/v1/s3/keys`, { method: 'POST', headers, body: '{}' }), 403)
  // The path-style address may share the web UI's origin behind a proxy, so the same page gets none there.
  await page.goto(`${endpoint}/site/pages/index.html`)
  assert.is(await page.evaluate(() => origin), 'null')
}

/** Opens the bucket `site` through the HTTP API, as the web UI does. */
async function openSite({ page, api }: Context): Promise<void> {
  const change = async (settings: object, token = api.token): Promise<number> => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const request = { method: 'POST', headers, body: JSON.stringify(settings) }
    const response = await fetch(`${api.url}/v1/buckets/site/settings`, request)
    await response.text()
    return response.status
  }
  const origins = [new URL(page.url()).origin]
  const cors = [{ origins, methods: ['PUT', 'POST'], allowedHeaders: ['*'], exposeHeaders: ['ETag'] }]
  const policyOf = (Action: string) =>
    JSON.stringify({
      Statement: { Effect: 'Allow', Principal: '*', Action, Resource: 'arn:aws:s3:::site/p*' }
    })
  assert.is(await change({ cors }, 'wrong'), 401)
  assert.is(await change({ policy: policyOf('s3:PutBucketPolicy') }), 400)
  assert.is(await change({ cors }), 200)
  assert.is(await change({ policy: policyOf('s3:GetObject') }), 200)
}

test('a page uploads by PUT, in parts and by form, and shows only what is public', async () => {
  const path = browserHere()
  if (path === undefined) return console.log('SKIPPED: there is no chromium')
  await withContext(path, async (context) => {
    for (const Bucket of ['site', 'closed']) await context.s3.createBucket({ Bucket })
    await openSite(context)
    await uploadsByPut(context)
    await uploadsByForm(context)
    await readsPublicObjects(context)
    await showsWebsite(context)
  })
})

test.run()
