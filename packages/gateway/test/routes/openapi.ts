// limit: 180 s
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { carOf, cidOf } from '@cairn/blocks'
import { concat } from '@cairn/core'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { z } from 'zod'
import type { Description, Operation } from '../../src/routes/openapi.ts'
import { ROUTES } from '../../src/routes/table.ts'
import { serveNode } from '../support/splitting.ts'

const openapi = suite('openapi')

const SOON_MS = 20_000

type Json = Record<string, unknown>
/** What a call needs beside what its description says, and the status of its answer: 200 unless told. */
interface Sample {
  path?: Record<string, string>
  query?: Record<string, string>
  body?: unknown
  status?: number
  /** It is asked again until it is so. */
  soon?: true
}
type Samples = (reported: Readonly<Record<string, Json>>) => Record<string, Sample>

const BLOCK = new TextEncoder().encode('one block')
const CID_TEXT = cidOf(BLOCK).toString()
const OTHER_TEXT = cidOf(new TextEncoder().encode('another')).toString()
const UPLOAD = { id: '00112233445566778899aabbccddeeff' }
const PHOTOS = { owner: 'self', name: 'photos' }

/** In the order of the calls: each route once. `reported` has what those before it answered. */
const SAMPLES: Samples = (reported) => ({
  hint: {},
  healthz: {},
  readyz: {},
  openapi: {},
  docs: {},
  page: { path: { file: 'index.html' } },
  metrics: {},
  node: {},
  token: {},
  'put-files': { query: { name: 'a', replicas: '1', ack: 'one' }, body: 'a file' },
  'put-file': { path: { name: 'site', path: 'a.txt' }, body: 'under a name' },
  'remove-file': { path: { name: 'site', path: 'a.txt' }, status: 204 },
  keep: { path: UPLOAD, body: { cids: [CID_TEXT] } },
  send: { path: UPLOAD, query: { receipts: '1' }, body: 'car' },
  blocks: { body: { cids: [CID_TEXT] } },
  finish: {
    path: UPLOAD,
    query: { replicas: '1' },
    body: { root: CID_TEXT, name: 'b', bytes: 9, blocks: 1 }
  },
  'cache-tree-blocks': { body: { blocks: [] } },
  'count-copies': { body: { cids: [CID_TEXT] } },
  'check-quota': { body: { blocks: [] } },
  'begin-upload': { path: { owner: 'self', name: 'site', id: UPLOAD.id.replaceAll('0', '3') }, body: {} },
  end: { path: { id: UPLOAD.id.replaceAll('0', '3') } },
  pin: { path: { cid: CID_TEXT }, body: { name: 'c', replicas: 1 } },
  'change-object': {
    path: { name: 'site' },
    body: { key: 'a/b', object: { cid: CID_TEXT, size: 9, etag: '0'.repeat(32) } }
  },
  'move-object': { path: { name: 'site' }, body: { from: 'a/b', to: 'a/c' } },
  'restore-version': { path: { name: 'site' }, body: { key: 'a/c', versionId: 'null' } },
  thumbnail: { path: { cid: CID_TEXT }, status: 400 },
  'cache-encrypted-thumbnail': { path: { id: 'a' }, body: { ciphertext: 'encrypted:AAAA' } },
  'encrypted-thumbnail': { path: { id: 'a' } },
  'edit-paths': { path: { name: 'site' }, body: { id: '0000000a', edits: [{ path: 'a/' }] } },
  'retain-removal': {
    body: { id: '0000000c', name: 'old', objects: 1, bytes: 1, replicas: 1, root: CID_TEXT }
  },
  trash: {},
  locks: {},
  'lift-locks': { path: { node: 'ann' }, status: 400 },
  'upload-settings': {},
  'restore-trash': { path: { name: 'site', id: '0000000a' }, body: {} },
  'purge-trash': { path: { id: '0000000a' }, status: 404 },
  'retain-encrypted': {
    path: { name: 'site' },
    body: { id: '0000000b', label: '', objects: 0, bytes: 0, root: CID_TEXT, nodes: [], files: [] },
    status: 400
  },
  buckets: {},
  'node-usage': {},
  uptime: {},
  history: {},
  'backup-schedules': {},
  traffic: { query: { from: 'unknown' } },
  'replace-bucket': {
    path: { name: 'site' },
    body: { id: 'AAAAAAAA', before: CID_TEXT, root: CID_TEXT, nodes: ['AAAA'], files: [] },
    status: 422
  },
  pins: {},
  status: { query: { without: 'zone:z' }, status: 404 },
  usage: {},
  peers: {},
  'failover-members': {},
  'failover-proof': { query: { challenge: '0'.repeat(32) }, status: 404 },
  'status-of': { path: { cid: CID_TEXT }, query: { replicas: '1' } },
  prove: { path: { cid: CID_TEXT } },
  unpin: { path: { cid: CID_TEXT }, query: { name: 'c' } },
  'set-ref': { path: PHOTOS, body: { root: CID_TEXT, keep: 2, metadata: { a: 'b' } } },
  refs: { query: { owner: 'self' } },
  ref: { path: PHOTOS, query: { latest: '1' } },
  'check-copies': { path: PHOTOS, body: { roots: [CID_TEXT], replicas: 1 } },
  'loss-token': {},
  'draft-ref': { path: PHOTOS, body: { root: CID_TEXT } },
  'propose-ref': { path: PHOTOS, body: { record: (reported.ref?.ref as Json)?.record } },
  'add-mirror': { path: PHOTOS, body: { lagMs: 1_000 } },
  mirrors: {},
  'promote-mirror': { path: PHOTOS, body: { name: 'other' }, soon: true },
  'remove-mirror': { path: PHOTOS, status: 404 },
  garbage: {},
  collect: {},
  invite: {},
  scrub: {},
  fsck: { query: { repair: 'true' } },
  'add-bucket': { body: { name: 'objects' } },
  'change-bucket-settings': {
    path: { name: 'objects' },
    body: { cors: [{ origins: ['*'], methods: ['GET'] }], policy: null }
  },
  salvage: { body: { name: 'objects', discardRanges: true } },
  'bucket-usage': { path: { name: 'objects' } },
  objects: { path: { name: 'objects' } },
  'put-values': {
    path: { name: 'objects' },
    body: { values: [{ key: 'a', cid: CID_TEXT, bytes: BLOCK.toBase64() }] }
  },
  'write-keys': {
    path: { name: 'objects' },
    body: {
      writes: [
        { key: 'c', value: { cid: CID_TEXT, bytes: BLOCK.toBase64() } },
        { key: 'd', ifMatch: 'x' }
      ]
    }
  },
  'look-up-keys': { path: { name: 'objects' }, body: { keys: ['a', 'b'], withBytes: true } },
  'delete-keys': { path: { name: 'objects' }, body: { keys: [{ key: 'a', modifiedMs: 1 }] } },
  'change-encrypted-object': { path: { name: 'objects' }, body: { request: 'AAAA' }, status: 400 },
  'import-bucket': { path: { name: 'copy' }, body: { source: {} }, status: 400 },
  'bucket-settings': { path: { name: 'objects' } },
  'add-s3-key': { body: { readOnly: true } },
  'label-s3-key': { path: { id: String(reported['add-s3-key']?.id) }, body: { label: 'app' } },
  's3-keys': {},
  'remove-s3-key': { path: { id: String(reported['add-s3-key']?.id) } },
  'add-token': { body: { may: ['read', 'name:photos'], lifetimeMs: 1_000 } },
  tokens: {},
  'remove-token': { path: { id: String(reported['add-token']?.id) } },
  'add-origin': { body: { origin: 'https://app.example' } },
  origins: {},
  'remove-origin': { path: { origin: 'https://app.example' } },
  clock: {},
  'confirmed-time': {},
  lending: {},
  outlook: {},
  refuse: { body: { cids: [OTHER_TEXT] } },
  refused: {},
  'renew-leases': { body: {}, status: 400 },
  disks: {},
  'add-disk': { body: { path: (reported.disks?.disks as Json[] | undefined)?.[0]?.path } },
  'drain-disk': { body: { path: '/no/such/disk' }, status: 404 },
  'forget-peer': { path: { id: 'unknown' }, status: 404 },
  'limited-invite': { body: { lifetimeMs: 1_000 } },
  'revoke-invites': {},
  'upload-rate': { body: { bytesPerSecond: 0 } },
  compression: { body: { on: true } },
  'min-copies': { body: { copies: 'majority' } },
  expel: { body: { node: 'unknown' }, status: 404 },
  'add-sign-in': {},
  'sign-in': { body: { code: String(reported['add-sign-in']?.path).split('=')[1] } },
  'wrapping-key': { body: {} },
  'link-content': { path: { cid: CID_TEXT }, query: { title: 'a.bin' } },
  content: {
    path: { key: String(reported['link-content']?.path).split('/')[3] ?? '', path: CID_TEXT },
    query: { filename: 'a.bin' }
  },
  links: {},
  'link-servers': {},
  'open-link': { path: { path: CID_TEXT }, status: 404 },
  'link-block': { path: { cid: CID_TEXT }, query: { link: CID_TEXT }, status: 404 },
  'remove-link': { path: { id: String((reported.links?.links as Json[] | undefined)?.[0]?.id) } },
  events: { query: { types: 'member,pin' } },
  stop: {},
  leave: { query: { force: '' } }
})

openapi('every route is described, takes what its description says, and answers as it says', async () => {
  await withNode(async (node, url) => {
    const description = (await (await fetch(`${url}/openapi.json`)).json()) as Description
    const operations = Object.entries(description.paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => ({ path, method, operation }))
    )
    const ids = operations.map(({ operation }) => operation.operationId).sort()
    assert.equal(ids, ROUTES.map(({ name }) => name).sort())
    assert.equal(ids, Object.keys(SAMPLES({})).sort(), 'each is called')
    const reported: Record<string, Json> = {}
    for (const id of Object.keys(SAMPLES({}))) {
      const at = operations.find(({ operation }) => operation.operationId === id)
      if (at === undefined) continue
      const sample = SAMPLES(reported)[id] as Sample
      const ask = () => call(url + addressOf(at.path, at.operation, sample), node.token, { ...at, sample })
      const startedMs = performance.now()
      let answer = await ask()
      while (sample.soon && answer.status !== 200 && performance.now() - startedMs < SOON_MS)
        answer = await ask()
      assert.is(answer.status, sample.status ?? 200, `${id}: ${JSON.stringify(answer.body)}`)
      checkAnswer(description, at.operation, answer)
      reported[id] = answer.body as Json
    }
  })
})

openapi('the HTML reference has the same source and loads nothing', async () => {
  await withNode(async (_, url) => {
    const answer = await fetch(`${url}/v1/docs`)
    assert.match(
      answer.headers.get('content-security-policy') ?? '',
      /^default-src 'none'; style-src 'sha256-/
    )
    const page = await answer.text()
    for (const { method, path } of ROUTES)
      assert.ok(page.includes(`<code>${method} ${path.replace(/[:*](\w+)/g, '{$1}')}</code>`), path)
    assert.not.match(page, /<script|src=|https?:\/\/|undefined|\[object/)
  })
})

async function withNode(work: (node: CairnNode, url: string) => Promise<void>): Promise<void> {
  const home = await mkdtemp(join(tmpdir(), 'cairn-openapi-'))
  const create = { open: false, replicas: 1 }
  const node = await createNode({ home, create, capacity: 2 ** 28, listen: ['/ip4/127.0.0.1/tcp/0'] })
  try {
    const serving = await serveNode(node, { onStop: () => {} })
    try {
      await work(node, serving.url)
    } finally {
      await serving.close()
    }
  } finally {
    await node.stop()
    await rm(home, { recursive: true, force: true })
  }
}

/** With every parameter that is described, and no other. */
function addressOf(
  path: string,
  { parameters }: Operation,
  { path: parts = {}, query = {} }: Sample
): string {
  const known = parameters.map((one) => one.name)
  for (const name of [...Object.keys(parts), ...Object.keys(query)]) assert.ok(known.includes(name), name)
  const written = path.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(parts[name] as string))
  return `${written}?${new URLSearchParams(query)}`
}

interface Answer {
  status: number
  type: string | undefined
  body: unknown
}

async function call(
  address: string,
  token: string,
  { method, operation, sample }: { method: string; operation: Operation; sample: Sample }
): Promise<Answer> {
  const [type] = Object.keys(operation.requestBody?.content ?? {})
  const headers: Record<string, string> = { connection: 'close' }
  if (operation.security !== undefined) headers.authorization = `Bearer ${token}`
  if (type !== undefined) headers['content-type'] = type
  const body = sample.body === 'car' ? await oneBlock() : sample.body
  const sent = typeof body === 'object' && !(body instanceof Uint8Array) ? JSON.stringify(body) : body
  const answer = await fetch(address, {
    method: method.toUpperCase(),
    headers,
    ...(sent === undefined ? {} : { body: sent as BodyInit })
  })
  const supplied = answer.headers.get('content-type')?.split(';')[0]
  const isEndless = operation.operationId === 'events'
  if (isEndless) await answer.body?.cancel()
  const text = isEndless ? '' : await answer.text()
  const isJson = supplied === 'application/json'
  const lines = supplied === 'application/x-ndjson' ? text.trim().split('\n') : []
  const last = isJson ? text : lines.at(-1)
  return { status: answer.status, type: supplied, body: last ? JSON.parse(last) : undefined }
}

async function oneBlock(): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  for await (const part of carOf([], [{ cid: cidOf(BLOCK), bytes: BLOCK }])) parts.push(part.slice())
  return concat(parts)
}

/** All that it says is described, and of the type that the description gives it. */
function checkAnswer(
  { components }: Description,
  operation: Operation,
  { status, type, body }: Answer
): void {
  const { content = {} } = operation.responses[status] ?? operation.responses.default ?? {}
  // Any further type is sent only on request.
  assert.equal(type === undefined ? [] : [type], Object.keys(content).slice(0, 1), operation.operationId)
  const schema = content[type ?? '']?.schema
  if (schema === undefined || body === undefined || operation.operationId === 'openapi') return
  const full = JSON.stringify({ ...schema, $defs: components.schemas })
  const strict = JSON.parse(full.replaceAll('#/components/schemas/', '#/$defs/'), (_, value) =>
    value?.type === 'object' && value.properties !== undefined && value.additionalProperties === undefined
      ? { ...value, additionalProperties: false }
      : value
  )
  const { error } = z.fromJSONSchema(strict).safeParse(body)
  assert.is(error, undefined, `${operation.operationId}: ${error?.message} ${JSON.stringify(body)}`)
}

openapi.run()
