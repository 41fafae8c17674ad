/** Token, origin and host checks on every route. */
// limit: 120 s
import { connect } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROUTES, type Route } from '../src/index.ts'
import {
  ask,
  collect,
  during,
  errorOf,
  rightHeaders,
  type Served,
  urlOf,
  withToken
} from './support/served.ts'

const guard = suite('guard')

type Wrong = 'no token' | 'bad token' | 'foreign origin' | 'null origin' | 'rebinding host' | 'form post'

/** The expected status of each fault on a route. Undefined where it is not a fault. */
const EXPECTED: Record<Wrong, (route: Route) => number | undefined> = {
  'no token': ({ access }) => (access === 'open' || access === 'by-cid' ? undefined : 401),
  'bad token': ({ access }) => (access === 'open' || access === 'by-cid' ? undefined : 401),
  'foreign origin': () => 403,
  'null origin': () => 403,
  'rebinding host': () => 403,
  'form post': ({ method, body }) => (method === 'GET' || body === 'file' ? undefined : 400)
}

function withWrong(wrong: Wrong, headers: Record<string, string>, host: string): Record<string, string> {
  switch (wrong) {
    case 'no token': {
      const { authorization: _, ...rest } = headers
      return rest
    }
    case 'bad token':
      return { ...headers, authorization: 'Bearer nonsense' }
    case 'foreign origin':
      return { ...headers, origin: `http://evil.example:${host.split(':')[1]}` }
    case 'null origin':
      return { ...headers, origin: 'null' }
    case 'rebinding host':
      return { ...headers, host: host.replace('127.0.0.1', 'rebound.example') }
    case 'form post':
      return { ...headers, 'content-type': 'text/plain' }
  }
}

guard('only these routes answer without a token, and none of them shows a name or a root', () => {
  const withAccess = (wanted: Route['access']) =>
    ROUTES.filter(({ access }) => access === wanted).map(({ method, path }) => `${method} ${path}`)
  const fixed = ['/', '/page/:file', '/healthz', '/readyz', '/openapi.json', '/v1/docs', '/v1/failover/proof']
  // These need a code or a link, which only an authorized client gets.
  const byLink = ['POST /v1/sign-in', 'GET /v1/content/:key/*path', 'GET /open/*path', 'GET /ipfs/:cid']
  assert.equal(withAccess('open').sort(), [...fixed.map((path) => `GET ${path}`), ...byLink].sort())
  assert.equal(withAccess('by-cid').sort(), ['GET /v1/node', 'POST /v1/blocks'])
})

guard('every route refuses every invalid request and accepts a valid one', async () => {
  for (const route of ROUTES) {
    for (const [wrong, expected] of Object.entries(EXPECTED)) {
      await during((at) => refuses(at, route, { wrong: wrong as Wrong, status: expected(route) }))()
    }
    await during(async (at) => {
      const headers = { ...rightHeaders(route, at.node.token), origin: at.url }
      const right = await ask(urlOf(at.url, route), { method: route.method, headers })
      assert.not.ok([401, 403].includes(right.status), `${route.method} ${route.path}: ${right.body}`)
    })()
  }
})

/** One GET of each route without parameters, and its status without a token. */
async function withoutToken(at: Served): Promise<Record<string, number>> {
  const asks = ['/', '/healthz', '/v1/node', '/v1/refs'].map(async (path) => {
    return [path, (await ask(at.url + path)).status] as const
  })
  return Object.fromEntries(await Promise.all(asks))
}

guard(
  'on a public address, reads by CID need a token too',
  during(
    async (at) => {
      const answers = await withoutToken(at)
      assert.equal(answers, { '/': 200, '/healthz': 200, '/v1/node': 401, '/v1/refs': 401 })
      const blocks = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"cids":[]}' }
      assert.is((await ask(`${at.url}/v1/blocks`, blocks)).status, 401)
      const headers = { authorization: `Bearer ${at.node.token}` }
      assert.is((await ask(`${at.url}/v1/status`, { headers })).status, 200)
    },
    { host: '0.0.0.0' }
  )
)

guard(
  "the free reads of loopback are not for a proxy's clients",
  during(async ({ url }) => {
    assert.is((await ask(`${url}/v1/node`)).status, 200)
    assert.is((await ask(`${url}/v1/node`, { headers: { 'x-real-ip': '192.0.2.7' } })).status, 401)
  })
)

guard(
  'free reads can be enabled on a public address, and open no name',
  during(
    async (at) =>
      assert.equal(await withoutToken(at), { '/': 200, '/healthz': 200, '/v1/node': 200, '/v1/refs': 401 }),
    { host: '0.0.0.0', freeReads: true }
  )
)

async function refuses(
  at: Served,
  route: Route,
  { wrong, status }: { wrong: Wrong; status: number | undefined }
): Promise<void> {
  const headers = withWrong(wrong, rightHeaders(route, at.node.token), at.host)
  const answer = await ask(urlOf(at.url, route), { method: route.method, headers })
  const what = `${route.method} ${route.path}, ${wrong}`
  if (status === undefined) assert.not.ok([401, 403].includes(answer.status), what)
  else {
    assert.is(answer.status, status, what)
    assert.ok(['UNAUTHORIZED', 'FORBIDDEN', 'BAD_REQUEST'].includes(errorOf(answer)), what)
  }
  assert.equal(at.node.calls, [], what)
  assert.is(at.stops(), 0, what)
  assert.not.ok(at.node.stopped, what)
}

guard(
  'a path or method outside the table is not served, and is still guarded',
  during(async (at) => {
    assert.is((await ask(`${at.url}/v1/nothing`)).status, 404)
    const wrongMethod = await ask(`${at.url}/v1/status`, { method: 'PUT' })
    assert.is(wrongMethod.status, 405)
    assert.is(wrongMethod.headers.allow, 'GET, HEAD')
    assert.match(wrongMethod.body, /this path accepts GET/)
    assert.is(errorOf(wrongMethod), 'NOT_FOUND', 'as programs know it')
    const both = await ask(`${at.url}/v1/gc`, { method: 'DELETE' })
    assert.is(both.headers.allow, 'GET, HEAD, POST')
    assert.is((await ask(`${at.url}/v1/nothing`, { headers: { origin: 'http://evil.example' } })).status, 403)
  })
)

guard(
  'an unparsable request gets the usual JSON error',
  during(async (at) => {
    const broken: [string, number][] = [
      ['\x16\x03\x01 TLS', 400],
      [`GET / HTTP/1.1\r\nx: ${'x'.repeat(100_000)}\r\n\r\n`, 431]
    ]
    for (const [text, status] of broken) {
      const socket = connect(Number(new URL(at.url).port), '127.0.0.1')
      socket.end(text)
      const [head = '', body = ''] = Buffer.from(await collect(socket))
        .toString()
        .split('\r\n\r\n')
      assert.match(head, new RegExp(`^HTTP/1.1 ${status} `))
      assert.is(JSON.parse(body).error.code, 'BAD_REQUEST')
    }
  })
)

guard(
  'HEAD answers as GET does, without the body',
  during(async (at) => {
    for (const route of ROUTES.filter(({ method }) => method === 'GET')) {
      const headers = rightHeaders(route, at.node.token)
      const head = await ask(urlOf(at.url, route), { method: 'HEAD', headers })
      const get = await ask(urlOf(at.url, route), { headers })
      assert.is(head.status, get.status, route.path)
      assert.is(head.headers['content-type'], get.headers['content-type'], route.path)
      assert.is(head.body, '', route.path)
    }
  })
)

guard(
  'an unknown event type is refused with the list of known types',
  during(async (at) => {
    const wrong = await ask(`${at.url}/v1/events?types=member,repairs`, { headers: withToken(at.node) })
    assert.is(wrong.status, 400)
    assert.match(wrong.body, /repairs.*the types are member, repair,/)
    assert.is(
      (await ask(`${at.url}/v1/events?types=member,%20repair`, { headers: withToken(at.node) })).status,
      200
    )
  })
)

guard(
  'CORS, including preflight, allows only listed origins',
  during(
    async (at) => {
      const headers = { origin: 'https://good.example' }
      const preflight = await ask(`${at.url}/v1/leave`, { method: 'OPTIONS', headers })
      assert.is(preflight.status, 204)
      assert.match(String(preflight.headers['access-control-allow-headers']), /authorization/)
      const answer = await ask(`${at.url}/v1/node`, { headers })
      assert.is(answer.status, 200)
      assert.is(answer.headers['access-control-allow-origin'], 'https://good.example')
      assert.is(answer.headers['access-control-allow-credentials'], undefined)
      assert.match(String(answer.headers['access-control-expose-headers']), /retry-after/)
      assert.is((await ask(`${at.url}/v1/node`)).headers['access-control-allow-origin'], undefined)
    },
    { origins: ['https://good.example'] }
  )
)

guard(
  'a listed host is answered, whatever the port or the case',
  during(
    async (at) => {
      assert.is((await ask(`${at.url}/healthz`, { headers: { host: 'cairn.HOME.arpa:99' } })).status, 200)
      assert.is((await ask(`${at.url}/healthz`, { headers: { host: 'localhost' } })).status, 200)
      assert.is((await ask(`${at.url}/healthz`, { headers: { host: 'localhost.evil.example' } })).status, 403)
      assert.is((await ask(`${at.url}/healthz`, { headers: { host: '127.0.0.1@evil.example' } })).status, 403)
    },
    { hosts: ['Cairn.home.arpa'] }
  )
)

guard(
  'many wrong tokens lock an address out for a while, even with the right token',
  during(async (at) => {
    const guess = (token: string) =>
      ask(`${at.url}/v1/invite`, { headers: { authorization: `Bearer ${token}` } })
    assert.is((await guess(at.node.token)).status, 200)
    const lockOut = async (): Promise<void> => {
      let last = await guess('guess')
      for (let i = 0; i < 500 && last.status === 401; i++) last = await guess(`guess-${i}`)
      assert.is(last.status, 503)
      assert.is(errorOf(last), 'BUSY')
      assert.is(last.headers['retry-after'], '1')
    }
    // An address regains an attempt five times a second, which may fall between two requests.
    let status = 200
    for (let round = 0; round < 20 && status === 200; round++) {
      await lockOut()
      status = (await guess(at.node.token)).status
    }
    assert.is(status, 503)
    assert.is((await ask(`${at.url}/v1/node`)).status, 200)
  })
)

guard(
  'every response has the security headers',
  during(async (at) => {
    for (const path of ['/', '/v1/status', '/v1/nothing', '/v1/invite']) {
      const { headers } = await ask(at.url + path)
      assert.is(headers['content-type'], 'application/json', path)
      assert.is(headers['x-content-type-options'], 'nosniff', path)
      assert.match(String(headers['content-security-policy']), /default-src 'none'/, path)
    }
  })
)

guard(
  'no response contains the token',
  during(async (at) => {
    for (const route of ROUTES.filter(({ method, kind }) => method === 'GET' && kind === 'json')) {
      const { body } = await ask(urlOf(at.url, route), { headers: rightHeaders(route, at.node.token) })
      assert.not.ok(body.includes(at.node.token), route.path)
    }
  })
)

guard.run()
