/** Failover from one URL, against a `fetch` that plays the members. */
import { apiProofStatement, CairnError, toHex } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { newSeed, type RefKey, refKey, verifies } from '../../src/names/keys.ts'
import { createNodes, type Fetch, jsonPost } from '../../src/nodes/nodes.ts'

interface Server {
  key: RefKey
  /** The URL that it signs. */
  announced: string
  /** `gone` refuses connections, and `dying` does so after it has received a write. */
  state: 'up' | 'gone' | 'dying'
  /** The paths that it was sent with the token. */
  authorized: string[]
}

const READ = { path: '/v1/peers' }
const WRITE = jsonPost('/v1/buckets/notes', {})

/** A client of the first URL that has made one call. */
async function networkOf(...urls: [string, ...string[]]) {
  const servers = new Map<string, Server>()
  for (const url of urls)
    servers.set(url, { key: await refKey(newSeed()), announced: url, state: 'up', authorized: [] })
  const members = [...servers].map(([url, { key }]) => ({ id: key.id, url }))
  const fetch: Fetch = async (input, init) => {
    const { origin, pathname, searchParams } = new URL(input)
    const server = servers.get(origin) as Server
    if (server.state === 'gone') throw new Error('connection refused')
    if (new Headers(init?.headers).has('authorization')) server.authorized.push(pathname)
    if (server.state === 'dying' && init?.method === 'POST') {
      server.state = 'gone'
      throw new Error('connection reset')
    }
    if (pathname === '/v1/failover') return Response.json({ id: server.key.id, members })
    const challenge = searchParams.get('challenge')
    if (challenge === null) return Response.json({ from: origin })
    return Response.json({
      signature: toHex(await server.key.sign(apiProofStatement(server.announced, challenge)))
    })
  }
  const nodes = createNodes([{ url: urls[0], token: 'secret' }], fetch, { verify: verifies })
  await nodes.anyJson(READ)
  const [given, ...others] = [...servers.values()] as [Server, Server, ...Server[]]
  return { nodes, given, others }
}

const codeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'served',
    (error) => (CairnError.is(error) ? error.code : `${error}`)
  )

test('a member gets the token only while the given node is down', async () => {
  const { nodes, given, others } = await networkOf('http://a:7401', 'http://b:7401')
  await nodes.anyJson(WRITE)
  assert.equal(others[0].authorized, [])
  given.state = 'gone'
  assert.equal(await nodes.anyJson(READ), { from: 'http://b:7401' })
  assert.equal(await nodes.anyJson(WRITE), { from: 'http://b:7401' })
  assert.is(await codeOf(nodes.json(nodes.first, READ)), 'UNREACHABLE')
  given.state = 'up'
  await nodes.json(nodes.first, READ)
  assert.equal(await nodes.anyJson(READ), { from: 'http://a:7401' })
})

const PAIRS: [given: string, announced: string, isUsed: boolean][] = [
  ['https://proxy.example', 'https://b.example:7401', true],
  ['https://proxy.example', 'http://10.0.0.2:7401', false],
  ['https://proxy.example', 'http://127.0.0.1:7401', false],
  ['https://proxy.example', 'https://localhost:7401', false],
  ['http://127.0.0.1:7401', 'http://127.0.0.1:7402', true],
  ['http://127.0.0.1:7401', 'https://b.example', true],
  ['http://127.0.0.1:7401', 'http://10.0.0.2:7401', false],
  ['http://10.0.0.1:7401', 'http://10.0.0.2:7401', true],
  ['http://10.0.0.1:7401', 'http://127.0.0.1:7401', false],
  ['http://10.0.0.1:7401', 'http://0.0.0.0:7401', false],
  ['http://10.0.0.1:7401', 'http://203.0.113.2:7401', false],
  ['http://203.0.113.1:7401', 'http://203.0.113.2:7401', true]
]

test('the token never travels with less protection than the given URL has', async () => {
  for (const [url, announced, isUsed] of PAIRS) {
    const { nodes, given, others } = await networkOf(url, announced)
    given.state = 'gone'
    assert.is(await codeOf(nodes.anyJson(READ)), isUsed ? 'served' : 'UNREACHABLE', `${url} to ${announced}`)
    assert.is(others[0].authorized.length > 0, isUsed)
  }
})

test("a process on a member's port gets no token, even if it relays the challenge", async () => {
  for (const takeover of [{ key: await refKey(newSeed()) }, { announced: 'http://b:7402' }]) {
    const { nodes, given, others } = await networkOf('http://a:7401', 'http://b:7401', 'http://c:7401')
    Object.assign(others[0], takeover)
    given.state = 'gone'
    assert.equal(await nodes.anyJson(READ), { from: 'http://c:7401' })
    assert.equal(others[0].authorized, [])
  }
})

test('a member that has failed must prove itself again', async () => {
  const { nodes, given, others } = await networkOf('http://a:7401', 'http://b:7401')
  given.state = 'gone'
  await nodes.anyJson(READ)
  const [member] = nodes.ranked()
  assert.ok(member)
  others[0].state = 'gone'
  assert.is(await codeOf(nodes.anyJson(READ)), 'UNREACHABLE')
  Object.assign(others[0], { state: 'up', key: await refKey(newSeed()), authorized: [] })
  assert.is(await codeOf(nodes.json(member, READ)), 'UNREACHABLE')
  assert.equal(others[0].authorized, [])
})

test('a write whose reply was lost is looked up, and never sent to another node', async () => {
  for (const found of [{ isFound: true }, undefined]) {
    const { nodes, given, others } = await networkOf('http://a:7401', 'http://b:7401')
    given.state = 'dying'
    const result = await nodes.anyJson({ ...WRITE, confirm: async () => found }).catch(String)
    if (found === undefined) assert.match(result as string, 'the outcome of the write is unknown')
    else assert.is(result, found)
    assert.equal(others[0].authorized, [])
  }
})

test('an idempotent write is repeated on another node', async () => {
  const { nodes, given } = await networkOf('http://a:7401', 'http://b:7401')
  given.state = 'dying'
  assert.equal(await nodes.anyJson({ ...WRITE, repeatable: true }), { from: 'http://b:7401' })
})

test.run()
