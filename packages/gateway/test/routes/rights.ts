import { cidOf } from '@cairn/blocks'
import type { Right } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROUTES, type Route } from '../../src/index.ts'
import type { ServeOptions } from '../../src/serve.ts'
import { type Lone, loneNode } from '../support/lone.ts'
import { serveNode } from '../support/splitting.ts'

const rights = suite('rights')

interface At {
  node: Lone
  stops: () => number
  /** Only the head of the answer, or its JSON when it is an error. */
  ask(path: string, how?: RequestInit): Promise<{ status: number; headers: Headers; body: string }>
  tokenThatMay(...may: Right[]): Promise<string>
}

/** Serves a node as another machine sees it: reads by CID need a token there. */
async function during(work: (at: At) => Promise<void>, options: Partial<ServeOptions> = {}): Promise<void> {
  const node = loneNode()
  let stops = 0
  const serving = await serveNode(node, { onStop: () => stops++, freeReads: false, ...options })
  const ask: At['ask'] = async (path, how = {}) => {
    const gone = new AbortController()
    const answer = await fetch(serving.url + path, { signal: gone.signal, ...how })
    const output = answer.ok ? '' : await answer.text()
    gone.abort() // some answers have no end
    return { status: answer.status, headers: answer.headers, body: output }
  }
  const tokenThatMay = async (...may: Right[]) => (await node.access.tokens.add({ may })).token
  try {
    await work({ node, stops: () => stops, ask, tokenThatMay })
  } finally {
    await serving.close()
  }
}

const PARAMS: Record<string, string> = {
  cid: cidOf(Uint8Array.of(1)).toString(),
  id: '00112233445566778899aabbccddeeff',
  owner: 'self',
  name: 'photos',
  path: 'a.txt',
  origin: 'x'
}

function askOf(route: Route, token: string): [string, RequestInit] {
  const types = {
    none: undefined,
    file: 'text/plain',
    json: 'application/json',
    car: 'application/vnd.ipld.car'
  }
  const type = types[route.body]
  const headers = { authorization: `Bearer ${token}`, ...(type && { 'content-type': type }) }
  const path = route.path.replace(/[:*](\w+)/g, (_, name: string) => PARAMS[name] as string)
  return [path, { method: route.method, headers, ...(type && { body: '{}' }) }]
}

const READS = [
  ...[
    '/metrics',
    '/v1/status',
    '/v1/loss-token',
    '/v1/status/:cid',
    '/v1/peers',
    '/v1/pins',
    '/v1/usage',
    '/v1/gc',
    '/v1/backup-schedules',
    '/v1/clock',
    '/v1/clock/confirmed',
    '/v1/lending',
    '/v1/disks',
    '/v1/refs'
  ],
  ...['/v1/refs/:owner/:name', '/v1/mirrors', '/v1/events'],
  ...['/v1/buckets', '/v1/buckets/:name/objects', '/v1/history', '/v1/nodes/usage', '/v1/trash'],
  '/v1/locks',
  ...['/v1/nodes/uptime', '/v1/nodes/traffic', '/v1/thumbnails/:cid', '/v1/encrypted-thumbnails/:id']
]
const ANY = [
  'POST /v1/wrapping-key',
  'GET /v1/node',
  'GET /v1/failover',
  'GET /v1/token',
  'GET /v1/upload-settings'
]
const SENDS = [
  'POST /v1/copies',
  'POST /v1/tree-cache',
  'POST /v1/quota',
  'POST /v1/uploads/:id/blocks',
  'POST /v1/uploads/:id/keep',
  'POST /v1/uploads/:id/end'
]
const LOOKUP = 'POST /v1/buckets/:name/batch/get'
const BY_CID = ['POST /v1/prove/:cid', 'POST /v1/content/:cid', 'POST /v1/encrypted-thumbnails/:id']
/** The listing has only the token's names: see test/client/read-scope.ts. */
const OF_ANY_NAME = ['GET /v1/refs', 'POST /v1/blocks', 'POST /v1/content/:cid']
/** The routes that a token with one permission opens. It must open no other. */
const OPENED: Record<Right, string[]> = {
  read: [...ANY, ...READS.map((path) => `GET ${path}`), 'POST /v1/blocks', LOOKUP, ...BY_CID],
  'read:photos': [
    ...ANY,
    ...OF_ANY_NAME,
    'GET /v1/refs/:owner/:name',
    'GET /v1/buckets/:name/objects',
    LOOKUP
  ],
  'read:photo': [...ANY, ...OF_ANY_NAME],
  put: [
    ...ANY,
    ...SENDS,
    'POST /v1/uploads/:id/finish',
    'POST /v1/pins/:cid',
    'POST /v1/files',
    'GET /v1/link-servers'
  ],
  'name:photos': [
    ...[...ANY, ...SENDS, 'GET /v1/refs/:owner/:name', 'POST /v1/refs/:owner/:name'],
    ...['POST /v1/refs/:owner/:name/draft', 'POST /v1/refs/:owner/:name/propose'],
    ...['PUT /name/:name/*path', 'DELETE /name/:name/*path'],
    ...['POST /v1/buckets/:name', 'POST /v1/buckets/:name/root', 'POST /v1/buckets/:name/encrypted'],
    ...['POST /v1/buckets/:name/edits', 'POST /v1/buckets/:name/trash'],
    'POST /v1/buckets/:name/trash/:id/restore',
    'POST /v1/refs/:owner/:name/uploads/:id',
    'POST /v1/refs/:owner/:name/copies',
    'GET /v1/loss-token',
    'POST /v1/buckets/:name/restore',
    'POST /v1/buckets/:name/move',
    'POST /v1/buckets/:name/batch/put',
    'POST /v1/buckets/:name/batch/delete',
    'POST /v1/buckets/:name/batch/write',
    'GET /v1/buckets/:name/objects'
  ],
  // The last five routes refuse all but additions themselves: see test/client/add-only.ts.
  'add:photos': [
    ...ANY,
    ...SENDS,
    'POST /v1/refs/:owner/:name/uploads/:id',
    'GET /v1/buckets/:name/objects',
    'POST /v1/buckets/:name',
    'POST /v1/buckets/:name/batch/write',
    'PUT /name/:name/*path'
  ],
  'add:photo': [...ANY, ...SENDS],
  'name:photo': [...ANY, ...SENDS, 'GET /v1/loss-token']
}

rights('each route accepts exactly the tokens with its permission', async () => {
  await during(async ({ ask, tokenThatMay, node, stops }) => {
    for (const [right, expected] of Object.entries(OPENED)) {
      const token = await tokenThatMay(right as Right)
      const opened: string[] = []
      for (const route of ROUTES.filter(({ access }) => access !== 'open')) {
        const { status, body } = await ask(...askOf(route, token))
        assert.is.not(status, 401, `${route.path}: ${body}`)
        const isRefused = status === 403 && /this token does not allow the request/.test(body)
        if (!isRefused) opened.push(`${route.method} ${route.path}`)
      }
      assert.equal(opened.sort(), expected.sort(), right)
    }
    assert.equal([stops(), node.stopped], [0, false])
  })
})

rights('an expired token and a revoked token get different errors', async () => {
  await during(async ({ ask, node }) => {
    const withToken = (token: string) => ask('/v1/status', { headers: { authorization: `Bearer ${token}` } })
    const short = await node.access.tokens.add({ may: ['read'], lifetimeMs: -1 })
    assert.match((await withToken(short.token)).body, new RegExp(`token ${short.id} expired at 2`))
    const long = await node.access.tokens.add({ may: ['read'] })
    assert.is((await withToken(long.token)).status, 200)
    assert.ok(await node.access.tokens.remove(long.id))
    assert.match((await withToken(long.token)).body, /not valid on this node/)
    assert.not.match(JSON.stringify(node.access.tokens.list()), short.token.slice(6))
  })
})

rights('a foreign origin gets only the reason for its refusal until it is allowed', async () => {
  const headers = { origin: 'https://app.example' }
  await during(
    async ({ ask, node }) => {
      const preflight = await ask('/v1/node', { method: 'OPTIONS', headers })
      assert.is(preflight.status, 204, 'the browser asks on, and gets the reason')
      const refused = await ask('/v1/node', { headers })
      assert.equal(
        [refused.status, refused.headers.get('access-control-allow-origin')],
        [403, 'https://app.example']
      )
      assert.match(refused.body, /pages of .*app\.example.* may not use this node.*cairn origin add/)
      await node.access.origins.add('https://app.example')
      assert.is((await ask('/v1/node', { headers })).status, 200)
      await node.access.origins.remove('https://app.example')
      assert.is((await ask('/v1/node', { headers })).status, 403)
      assert.is((await ask('/v1/node', { headers: { origin: 'http://localhost:5173' } })).status, 200)
    },
    { freeReads: true, origins: ['HTTP://localhost:5173/'] }
  )
})

rights.run()
