/** Responses of the API routes, from start to stop. */
// limit: 120 s
import { type Block, carOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loneNode } from './support/lone.ts'
import {
  ask,
  CID_TEXT,
  collect,
  during,
  errorOf,
  ID,
  send,
  someBlocks,
  until,
  withToken
} from './support/served.ts'
import { serveNode } from './support/splitting.ts'

const serve = suite('serveNode')

serve(
  'the node, its status, its peers, its invite',
  during(async (at) => {
    const json = async (path: string) => {
      const headers = { authorization: `Bearer ${at.node.token}` }
      return JSON.parse((await ask(at.url + path, { headers })).body)
    }
    const node = await json('/v1/node')
    assert.is(node.id, at.node.id)
    assert.is(node.api, 1)
    assert.is(node.usage.blocks, 0)
    assert.is((await json('/v1/status')).verdict, 'healthy')
    assert.is((await json(`/v1/status/${CID_TEXT}`)).root, CID_TEXT)
    assert.is((await json('/v1/peers')).peers[0].self, true)
    assert.is((await json('/v1/invite')).invite, at.node.invite())
    assert.equal(await json('/healthz'), { ok: true })
  })
)

serve(
  'a port in use is an error that says what to do',
  during(async (at) => {
    const port = Number(new URL(at.url).port)
    try {
      await serveNode(loneNode(), { port, onStop: () => {} })
      assert.unreachable('listened twice')
    } catch (error) {
      assert.ok(CairnError.is(error, 'PORT_IN_USE'))
      assert.match(error.hint ?? '', /`port`/)
    }
  })
)

serve('a bug is INTERNAL to the client, and reported in full to onBug', async () => {
  const bugs: unknown[] = []
  await during(
    async (at) => {
      at.node.putErrors.push(new TypeError('secret detail'))
      const answer = await send(at, await collect(carOf([], someBlocks(1, 10))))
      assert.is(answer.status, 500)
      assert.is(errorOf(answer), 'INTERNAL')
      assert.not.match(answer.body, /secret detail/)
      assert.is((bugs[0] as Error).message, 'secret detail')
    },
    { onBug: (error) => bugs.push(error) }
  )()
})

serve(
  'keep, finish, pins, rm',
  during(async (at) => {
    const [a, b] = someBlocks(2, 1_000) as [Block, Block]
    await send(at, await collect(carOf([], [a])))
    const headers = { authorization: `Bearer ${at.node.token}`, 'content-type': 'application/json' }
    const post = (path: string, body: unknown) =>
      ask(at.url + path, { method: 'POST', headers, body: JSON.stringify(body) })
    const kept = await post(`/v1/uploads/${ID}/keep`, { cids: [a.cid.toString(), b.cid.toString()] })
    assert.equal(JSON.parse(kept.body).absent, [b.cid.toString()])
    const root = a.cid.toString()
    const pin = await post(`/v1/uploads/${ID}/finish`, { root, name: 'a.bin', bytes: 1_000, blocks: 1 })
    assert.is(JSON.parse(pin.body).root, root)
    const pins = JSON.parse((await ask(`${at.url}/v1/pins`, { headers })).body).pins
    assert.equal([pins[0].root, pins[0].name, pins[0].upload], [root, 'a.bin', ID])
    const unpin = async (query: string) =>
      (await ask(`${at.url}/v1/pins/${root}${query}`, { method: 'DELETE', headers })).status
    assert.is(await unpin('?name=b.bin'), 404, 'that of another label stays')
    assert.is(await unpin('?name=a.bin'), 200)
    assert.is((await ask(`${at.url}/v1/pins/${root}`, { method: 'DELETE', headers })).status, 404)
  })
)

serve(
  'status accepts a bounded list of nodes to assume lost',
  during(async (at) => {
    const requested: unknown[] = []
    const { status, statusOf } = at.node
    at.node.status = (options) => {
      requested.push(options)
      return status()
    }
    at.node.statusOf = (root, options) => {
      const { signal: _, onProgress: __, ...rest } = options ?? {}
      requested.push(rest)
      return statusOf(root)
    }
    const headers = withToken(at.node)
    const lost = 'without=node:amber-fox&without=zone:x'
    for (const path of ['', `?${lost}`, `/${CID_TEXT}`, `/${CID_TEXT}?replicas=2&${lost}`]) {
      assert.is((await ask(`${at.url}/v1/status${path}`, { headers })).status, 200)
    }
    const without = ['node:amber-fox', 'zone:x']
    assert.equal(requested, [{}, { without }, {}, { without, replicas: 2 }])
    for (const wrong of [`without=${'x'.repeat(70)}`, Array(257).fill('without=a').join('&'), 'replicas=0']) {
      assert.is(
        (await ask(`${at.url}/v1/status/${CID_TEXT}?${wrong}`, { headers })).status,
        400,
        wrong.slice(0, 40)
      )
    }
  })
)

serve(
  'invalid input is BAD_REQUEST or BAD_CID, and the error names the field',
  during(async (at) => {
    const headers = { authorization: `Bearer ${at.node.token}`, 'content-type': 'application/json' }
    const bad = async (path: string, body: string): Promise<string> => {
      const answer = await ask(at.url + path, { method: 'POST', headers, body })
      assert.is(answer.status, 400, `${path} ${body}: ${answer.body}`)
      return errorOf(answer)
    }
    const retain = `/v1/uploads/${ID}/keep`
    assert.is(await bad(retain, '{'), 'BAD_REQUEST')
    assert.is(await bad(retain, '{"cids":[]}'), 'BAD_REQUEST')
    assert.is(await bad(retain, '{"cids":["x"]}'), 'BAD_CID')
    assert.is(await bad(retain, `{"cids":["${CID_TEXT}"],"more":1}`), 'BAD_REQUEST')
    assert.is(await bad(`${retain}?replicas=0`, `{"cids":["${CID_TEXT}"]}`), 'BAD_REQUEST')
    assert.is(await bad(`${retain}?ack=maybe`, `{"cids":["${CID_TEXT}"]}`), 'BAD_REQUEST')
    assert.is(await bad('/v1/uploads/short/keep', `{"cids":["${CID_TEXT}"]}`), 'BAD_REQUEST')
    assert.is(await bad('/v1/blocks', `{"cids":${JSON.stringify(Array(257).fill(CID_TEXT))}}`), 'BAD_REQUEST')
    const long = await ask(at.url + retain, { method: 'POST', headers, body: `"${'x'.repeat(2_000_000)}"` })
    assert.is(long.status, 413)
  })
)

serve(
  'events are streamed as NDJSON, filtered by type',
  during(async (at) => {
    const stop = new AbortController()
    const response = await fetch(`${at.url}/v1/events?types=log`, {
      headers: withToken(at.node),
      signal: stop.signal
    })
    at.node.emit({ type: 'repair', blocks: 1, bytes: 1, left: 0, atMs: 1 })
    at.node.emit({ type: 'log', level: 'info', text: 'hello', atMs: 2 })
    const reader = (response.body as ReadableStream<Uint8Array>).getReader()
    let line = ''
    while (!line.endsWith('\n')) line += Buffer.from((await reader.read()).value as Uint8Array)
    assert.equal(JSON.parse(line), { type: 'log', level: 'info', text: 'hello', atMs: 2 })
    stop.abort()
  })
)

serve(
  'leave reports progress, and both leave and stop call onStop',
  during(async (at) => {
    const headers = { authorization: `Bearer ${at.node.token}` }
    const left = await fetch(`${at.url}/v1/leave`, { method: 'POST', headers })
    const lines = (await left.text())
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    assert.equal(lines, [
      { blocks: 0, bytes: 0 },
      { left: true, done: true }
    ])
    assert.ok(at.node.stopped)
    await until(() => at.stops() === 1)
    await fetch(`${at.url}/v1/stop`, { method: 'POST', headers })
    await until(() => at.stops() === 2)
  })
)

serve.run()
