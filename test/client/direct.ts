/** Direct reads from holders. Four real nodes run, and the client is configured with only the last. */
// limit: 240 s
// beside others
import { carOf, cidOf, keyOf, parseCid } from '@cairn/blocks'
import { type Client, type ClientOptions, createClient } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bytesOf } from '../../packages/blocks/test/support/dag.ts'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { flipBlock } from '../../packages/node/test/support/flip.ts'
import { eventually, type Nodes, openNodes } from '../../packages/node/test/support/nodes.ts'
import { type BadProxy, type Fault, startProxy } from './support/proxy.ts'
import { randomBytes } from './support/world.ts'

const direct = suite('direct')
const FILES = 48
const FILE_BYTES = 40_000
const HOLDERS = [0, 1, 2]

interface Site {
  net: Nodes
  /** Proxies in front of the first three nodes, which advertise the proxies' addresses. */
  holders: BadProxy[]
  /** The proxy in front of the fourth node, which the client is configured with. */
  configured: BadProxy
  client(options?: ClientOptions): Client
  /** Reads all stored data once. @throws if any byte differs */
  read(client: Client): Promise<void>
  /** Reads repeatedly until the holders have received further direct block requests. */
  readStraight(client: Client): Promise<void>
}

const NONE: Fault = { type: 'none' }
const requested = ({ paths }: BadProxy): number =>
  paths.filter((path) => path.startsWith('/v1/blocks')).length

async function withSite(body: (site: Site) => Promise<void>): Promise<void> {
  const net = await openNodes(3)
  const open: (() => Promise<void>)[] = [async () => net[Symbol.asyncDispose]()]
  const before = async (i: number): Promise<BadProxy> => {
    const { url, close } = await serveNode(net.at(i), { onStop: () => {} })
    open.push(close)
    const proxy = await startProxy(url, NONE)
    open.push(proxy.close)
    return proxy
  }
  try {
    const holders = await Promise.all(HOLDERS.map(before))
    for (const [i, { url }] of holders.entries()) net.at(i).announceHttp(url)
    const files = Array.from({ length: FILES }, (_, i) => ({
      path: `${i}`.padStart(3, '0'),
      content: randomBytes(FILE_BYTES, i + 1)
    }))
    const { token } = net.at(0)
    const { cid } = await createClient({ url: holders[0]?.url ?? '', token }).putDir(files, { digests: [] })
    await net.add()
    await net.gathered()
    await eventually(
      async () =>
        net
          .at(3)
          .peers()
          .filter(({ http }) => http !== undefined).length === HOLDERS.length,
      'the fourth knows where the others are'
    )
    const supplied = await before(3)
    const site: Site = {
      net,
      holders,
      configured: supplied,
      client: (options = {}) => createClient({ url: supplied.url, token: net.at(3).token, ...options }),
      async read(client) {
        let at = 0
        for await (const entry of client.content.getTree(cid)) {
          if (entry.type !== 'file') continue
          const pieces: Uint8Array[] = []
          for await (const piece of entry.content) pieces.push(piece.slice())
          assert.ok(Buffer.concat(pieces).equals(files[at]?.content as Uint8Array), `file ${at}`)
          at++
        }
        assert.is(at, FILES)
      },
      async readStraight(client) {
        const sum = (): number => holders.reduce((all, holder) => all + requested(holder), 0)
        const least = sum() + HOLDERS.length
        await eventually(async () => {
          await site.read(client)
          return sum() >= least
        }, 'holders are asked straight')
      }
    }
    await body(site)
  } finally {
    for (const close of open.reverse()) await close()
  }
}

/** Checks that the client does not trust holders that advertise the address `decoy`. */
async function misled({ net, holders, client, read, readStraight }: Site): Promise<void> {
  const [first, second] = holders as [BadProxy, BadProxy]
  const decoy = await startProxy(second.url, NONE)
  try {
    net.at(0).announceHttp(decoy.url)
    const reported = (): boolean =>
      net
        .at(3)
        .peers()
        .some(({ http }) => http === decoy.url)
    await eventually(async () => reported(), 'it is reported')
    const before = requested(first)
    const cairn = client()
    await readStraight(cairn)
    await eventually(async () => {
      await read(cairn)
      return decoy.paths.includes('/v1/node')
    }, 'it is asked who it is')
    await read(cairn)
    assert.equal([requested(decoy), requested(first)], [0, before])
  } finally {
    await decoy.close()
  }
}

direct('holders that prove their identity are read directly, without a token, unless that is disabled', () =>
  withSite(async (site) => {
    const { holders, client, read, readStraight } = site
    const off = client({ direct: false })
    const tokens = (): string[] => holders.flatMap((holder) => holder.tokens)
    const [known, requests] = [tokens().length, holders.flatMap(({ paths }) => paths).length]
    await read(off)
    await read(off)
    assert.is(holders.flatMap(({ paths }) => paths).length, requests)
    const on = client()
    await readStraight(on)
    await eventually(async () => {
      await read(on)
      return holders.every((holder) => requested(holder) > 0)
    }, 'each of them is asked')
    assert.is(tokens().length, known)
    await misled(site)
  })
)

direct('the reader detects a corrupt copy that its holder served unverified, and it is repaired', () =>
  withSite(async ({ net, client, read, readStraight }) => {
    const cairn = client()
    await readStraight(cairn)
    for (let i = 0; i < FILES; i += 6)
      assert.ok(await flipBlock(net.home(0), keyOf(cidOf(randomBytes(FILE_BYTES, i + 1)))))
    await eventually(async () => {
      await read(cairn)
      const { found, healed } = (await net.at(0).status()).damage
      return found > 0 && found === healed
    }, 'its holder knows of it, and got another')
  })
)

const FAULTS: Fault[] = [
  { type: 'flip', at: 20_000, towards: 'client' },
  { type: 'cut', at: 30_000 },
  { type: 'shorten', at: 30_000 },
  { type: 'stall', at: 0 },
  { type: 'stall', at: 20_000 },
  { type: 'page' },
  { type: 'busy', times: 2 }
]

direct('reads fall back to other nodes when a holder is corrupt, disconnected, silent or busy', () =>
  withSite(async ({ holders, configured, client, read, readStraight }) => {
    const [bad] = holders as [BadProxy]
    for (const fault of FAULTS) {
      bad.fault = NONE
      const cairn = client()
      await readStraight(cairn)
      bad.fault = { ...fault }
      bad.done = 0
      await eventually(async () => {
        await read(cairn)
        return bad.done > 0
      }, `${fault.type} is met`)
    }
    bad.fault = NONE
    const cairn = client()
    await readStraight(cairn)
    for (const holder of holders) holder.fault = { type: 'stall', at: 0 }
    const before = requested(configured)
    await read(cairn)
    assert.ok(requested(configured) > before, 'with all silent, the node that was given is asked')
  })
)

direct("another machine's loopback address and invalid addresses are not tried", async () => {
  const tried = new Set<string>()
  const hints = ['http://127.0.0.1:7401', 'http://localhost:1', 'http://[::1]:2', 'file:///etc', 'x', null]
  const peers = hints.map((http, i) => ({ id: `p${i}`, state: 'alive', capacity: 1, http }))
  const good = { id: 'p9', state: 'alive', capacity: 1, http: 'http://other.example:7401' }
  const fetch = async (input: string): Promise<Response> => {
    tried.add(new URL(input).origin)
    const { pathname } = new URL(input)
    if (pathname === '/v1/node') return Response.json({ id: 'me', api: 1, network: { replicas: 9 } })
    if (pathname === '/v1/peers') return Response.json({ peers: [...peers, good] })
    return Response.json({ error: { code: 'NO_PROVIDER', message: 'none' } }, { status: 404 })
  }
  const cairn = createClient({ url: 'http://given.example', fetch, direct: true })
  await eventually(async () => {
    await cairn.getBlock('bafkreicouv3sksjuzxb3rbb6rziy6duakk2aikegsmtqtz5rsuppjorxsa').catch(() => {})
    return tried.has('http://other.example:7401')
  }, 'the one that may be tried is')
  assert.equal([...tried].sort(), ['http://given.example', 'http://other.example:7401'])
})

direct('an untried holder is asked for one block, not for its full share', async () => {
  const blocks = new Map(
    Array.from({ length: 64 }, (_, i) => Uint8Array.of(i)).map((b) => [`${cidOf(b)}`, b])
  )
  const holders = ['a', 'b', 'c'].map((id) => ({ id, http: `http://${id}.example` }))
  const first = new Map<string, number>()
  const fetch = async (input: string, init?: RequestInit): Promise<Response> => {
    const { pathname, hostname } = new URL(input)
    const id = hostname.split('.')[0] ?? ''
    if (pathname === '/v1/node') return Response.json({ id, api: 1, network: { replicas: 3 } })
    if (pathname === '/v1/peers')
      return Response.json({ peers: holders.map((one) => ({ ...one, state: 'alive', capacity: 1 })) })
    const { cids } = JSON.parse(String(init?.body)) as { cids: string[] }
    if (!first.has(id)) first.set(id, cids.length)
    const wanted = cids.map((cid) => ({ cid: parseCid(cid), bytes: blocks.get(cid) ?? new Uint8Array(0) }))
    return new Response(Buffer.from(await bytesOf(carOf([], wanted))))
  }
  const cairn = createClient({ url: 'http://given.example', fetch, direct: true })
  const got = await Promise.all([...blocks.keys()].map((cid) => cairn.getBlock(cid)))
  assert.equal(got, [...blocks.values()])
  // one holder may serve everything before another has identified itself
  assert.ok(first.size > 1, 'holders are asked')
  assert.equal(new Set(first.values()), new Set([1]))
})

direct.run()
