/** Access to the first-start server: only the browser with the link of `cairn open` has it. */
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import type { FirstStartChoice } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type FirstStartSteps, serveFirstStart } from '../src/first-start.ts'

const PHRASE = 'the phrase'
const ROUTES = ['state', 'check', 'start', 'finish']
const CHOICE: FirstStartChoice = {
  type: 'join',
  invite: 'the invite',
  name: 'laptop',
  capacityBytes: 0,
  startsAtLogin: false,
  addsDesktopEntry: false
}

type Headers = Record<string, string>

interface Served {
  url: URL
  code: string
  finished: Promise<boolean>
  /** The steps that have run. */
  calls: string[]
  post(route: string, headers?: Headers, body?: object): Promise<{ status: number; text: string }>
  signIn(): Promise<Headers>
}

async function withServer(
  use: (served: Served) => Promise<void>,
  {
    start = async () => [],
    idleMs = 60_000,
    signal = new AbortController().signal
  }: { start?: FirstStartSteps['start']; idleMs?: number; signal?: AbortSignal } = {}
): Promise<void> {
  const calls: string[] = []
  const steps: FirstStartSteps = {
    defaults: { name: 'laptop', capacityBytes: 1, freeBytes: 2, port: 3, phrase: PHRASE },
    check: async () => void calls.push('check'),
    start(choice) {
      calls.push('start')
      return start(choice)
    },
    link: async () => 'the link'
  }
  const server = await serveFirstStart(steps, { signal, idleMs, onBug: (error) => calls.push(`${error}`) })
  const url = new URL(server.url)
  const code = url.hash.replace('#sign-in=', '')
  const post: Served['post'] = (route, headers, body = CHOICE) =>
    new Promise((resolve, reject) => {
      const options = {
        method: 'POST',
        agent: false,
        headers: { 'content-type': 'application/json', origin: url.origin, ...headers }
      }
      request(new URL(`/first-start/${route}`, url), options, async (response) =>
        resolve({ status: response.statusCode as number, text: await text(response) })
      )
        .on('error', reject)
        .end(JSON.stringify(body))
    })
  const signIn = async () => ({
    authorization: `Bearer ${JSON.parse((await post('sign-in', {}, { code })).text).token}`
  })
  try {
    await use({ url, code, finished: server.finished, calls, post, signIn })
  } finally {
    await server.close()
  }
}

async function assertRefused({ post, calls }: Served, headers: Headers, status: number): Promise<void> {
  for (const route of ROUTES) {
    const reply = await post(route, headers)
    assert.is(reply.status, status, `${route} with ${JSON.stringify(headers)}`)
    assert.not.match(reply.text, PHRASE)
  }
  assert.equal(calls, [])
}

test('the code works once, and neither it nor any other token replaces its own', () =>
  withServer(async (served) => {
    const { url, code, post, signIn } = served
    assert.is(url.hostname, '127.0.0.1')
    assert.is((await post('sign-in', {}, { code: code.slice(1) })).status, 401)
    const own = await signIn()
    assert.is((await post('sign-in', {}, { code })).status, 401)
    await assertRefused(served, {}, 401)
    for (const token of [code, '', 'null'])
      await assertRefused(served, { authorization: `Bearer ${token}` }, 401)
    await withServer(async (other) => assertRefused(served, await other.signIn(), 401))
    assert.match((await post('state', own)).text, PHRASE)
  }))

test('another origin, a proxy, a rebound name and a form are refused, even with the code or the token', () =>
  withServer(async (served) => {
    const { url, code, post, signIn } = served
    const rebound = `rebound.test:${url.port}`
    const foreign: Headers[] = [
      ...['https://other.test', 'null', 'http://127.0.0.1:1'].map((origin) => ({ origin })),
      { 'x-forwarded-for': '192.0.2.1' },
      { host: rebound },
      { host: rebound, origin: `http://${rebound}` }
    ]
    const form = { 'content-type': 'text/plain' }
    for (const headers of foreign) assert.is((await post('sign-in', headers, { code })).status, 403)
    assert.is((await post('sign-in', form, { code })).status, 400)
    const own = await signIn()
    for (const headers of foreign) await assertRefused(served, { ...own, ...headers }, 403)
    await assertRefused(served, { ...own, ...form }, 400)
    assert.is((await post('check', own)).status, 200)
  }))

test('one start runs at a time, a failed one can be repeated, and only then is there a link', async () => {
  const [entered, first] = [Promise.withResolvers<void>(), Promise.withResolvers<never>()]
  const outcomes = [first.promise, Promise.resolve([])]
  const start = () => {
    entered.resolve()
    return outcomes.shift() as Promise<never>
  }
  await withServer(
    async ({ post, signIn, calls, finished }) => {
      const own = await signIn()
      assert.is((await post('start', own, { ...CHOICE, capacityBytes: -1 })).status, 400)
      const failing = post('start', own)
      await entered.promise
      assert.match((await post('start', own)).text, 'already being set up')
      first.reject(new CairnError('UNREACHABLE', 'no answer'))
      assert.match((await failing).text, 'no answer')
      assert.is((await post('finish', own)).status, 400)
      assert.is((await post('start', own)).status, 200)
      assert.match((await post('finish', own)).text, 'the link')
      assert.equal([calls, await finished], [['start', 'start'], true])
    },
    { start }
  )
})

test('Ctrl-C during a start ends the page, and is not reported as a bug', async () => {
  const stop = new AbortController()
  const start = async () => {
    stop.abort()
    throw stop.signal.reason
  }
  await withServer(
    async ({ post, signIn, calls, finished }) => {
      assert.match((await post('start', await signIn())).text, 'cancelled')
      assert.equal([calls, await finished], [['start'], false])
    },
    { start, signal: stop.signal }
  )
})

test('a page that nobody uses ends', () =>
  withServer(async ({ finished }) => assert.is(await finished, false), { idleMs: 1 }))

test.run()
