// limit: 240 s
// beside others
import { carOf, cidOf } from '@cairn/blocks'
import { createClient, type NodeEvent, type Progress } from '@cairn/client'
import { CairnError, concat } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BARE, clientOf, failureOf, randomBytes, until, withWorld } from './support/world.ts'

const client = suite('client')
const MIB = 1024 * 1024
/** The golden value of IPIP-0499's profile, as Kubo and Helia give it. */
const HELLO = 'bafkreicouv3sksjuzxb3rbb6rziy6duakk2aikegsmtqtz5rsuppjorxsa'

async function all<T>(source: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = []
  for await (const item of source) items.push(item)
  return items
}

client(
  'every kind of input gets the same CID as in IPFS and round-trips',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const text = 'hello IPFS\n'
    const bytes = new TextEncoder().encode(text)
    async function* pieces() {
      for (const byte of bytes) yield Uint8Array.of(byte)
    }
    const sources = [
      text,
      bytes,
      new Blob([text]),
      new File([text], 'hello.txt'),
      new Blob([text]).stream(),
      pieces(),
      [bytes]
    ]
    for (const source of sources) {
      const { cid, size, blocks, replicas, wanted, pin } = await cairn.put(source)
      assert.is(cid.toString(), HELLO)
      assert.equal([size, blocks, replicas, wanted], [11, 1, 1, 1])
      assert.is(pin?.name, source instanceof File ? 'hello.txt' : undefined)
    }
    assert.is(await (await cairn.get(HELLO)).text(), text)
    assert.is(await new Response((await cairn.get(HELLO)).body).text(), text)
    assert.equal(concat(await all(await cairn.get(HELLO))), bytes)
  })
)

client(
  'empty files, multi-block files and other hash functions round-trip',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    for (const hash of ['sha2-256', 'sha2-512', 'blake3'] as const) {
      for (const size of [0, 1, MIB, MIB + 1, 20 * MIB + 5]) {
        const bytes = randomBytes(size, size + 1)
        const put = await cairn.put(bytes, { hash, ...(size > 2 * MIB && BARE) })
        const got = await cairn.get(put.cid)
        assert.is(got.size, size)
        assert.ok(Buffer.from(await got.bytes()).equals(bytes), `${hash} ${size}`)
      }
    }
  })
)

client(
  'a range read fetches only the leaves that it covers',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const bytes = randomBytes(9 * MIB + 7)
    const { cid } = await cairn.put(bytes, BARE)
    const requested: string[] = []
    const get = node.get
    node.get = (cid, options) => {
      requested.push(cid.toString())
      return get(cid, options)
    }
    const range = { start: 3 * MIB + 5, end: 4 * MIB + 4 }
    const got = await cairn.get(cid, { range })
    assert.ok(Buffer.from(await got.bytes()).equals(bytes.subarray(range.start, range.end + 1)))
    assert.is(new Set(requested).size, 3)
    const tail = await cairn.get(cid, { range: { start: bytes.length - 3 } })
    assert.equal(await tail.bytes(), bytes.subarray(-3))
    assert.is((await (await cairn.get(cid, { range: { start: 10 ** 9 } })).bytes()).length, 0)
  })
)

client(
  'a directory, in any order, is listed, walked, read by path, and copied to another network',
  withWorld(async (world) => {
    const [one, two] = [await world.node(), await world.node()]
    const cairn = clientOf([[one.url, one.node]])
    const { cid, size } = await cairn.putDir([
      { path: 'b/c/deep.txt', content: 'deep' },
      { path: 'a.txt', content: new Blob(['a']) },
      { path: 'b/b.bin', content: randomBytes(2 * MIB) }
    ])
    assert.is(size, 2 * MIB + 5)
    const walked = (await all(cairn.walk(cid))).map(({ path, type }) => `${type} ${path.join('/')}`)
    assert.equal(walked, [
      'directory ',
      'file a.txt',
      'directory b',
      'file b/b.bin',
      'directory b/c',
      'file b/c/deep.txt'
    ])
    assert.equal(
      (await all(cairn.ls(`${cid}/b`))).map(({ name }) => name),
      ['b.bin', 'c']
    )
    assert.is(await (await cairn.get(`${cid}/b/c/deep.txt`)).text(), 'deep')
    assert.is((await failureOf(cairn.get(`${cid}/b/none`))).code, 'NOT_FOUND')
    assert.is((await failureOf(cairn.get(`${cid}/b`))).code, 'BAD_DAG')
    const copy = await clientOf([[two.url, two.node]]).putDir(cairn.content.getTree(cid))
    assert.is(copy.cid.toString(), cid.toString())
  })
)

client(
  'a directory with one file is distinct from that file',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const { cid } = await cairn.putDir([{ path: 'only', content: 'x' }])
    assert.equal(
      (await all(cairn.ls(cid))).map(({ name }) => name),
      ['only']
    )
    const bad = await failureOf(cairn.putDir([{ path: '../x', content: 'x' }]))
    assert.is(bad.code, 'BAD_NAME')
  })
)

client(
  'progress covers both phases and ends with all bytes and all replicas',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const put = cairn.put(randomBytes(30 * MIB))
    const seen: Progress[] = await all(put.progress())
    await put
    assert.equal([...new Set(seen.map(({ phase }) => phase))], ['hashing', 'sending'])
    for (const phase of ['hashing', 'sending']) {
      const bytes = seen.filter((step) => step.phase === phase).map((step) => step.bytes)
      assert.equal(
        bytes,
        bytes.toSorted((a, b) => a - b),
        phase
      )
    }
    assert.equal(seen.at(-1), {
      phase: 'sending',
      bytes: 30 * MIB,
      storedBytes: 30 * MIB,
      total: 30 * MIB,
      replicas: 1
    })
  })
)

client(
  'a failed put rejects its promise, while its progress stream just ends',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = createClient({ url, token: 'wrong' })
    const put = cairn.put('x')
    await all(put.progress())
    const error = await failureOf(put)
    assert.is(error.code, 'UNAUTHORIZED')
    assert.equal(node.calls, [])
  })
)

client(
  'an aborted put throws the reason, stops reading, and pins nothing',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const stop = new AbortController()
    let returned = false
    async function* endless() {
      try {
        for (let i = 1; ; i++) {
          yield new Uint8Array(MIB).fill(i)
          if (i === 40) stop.abort(new Error('enough'))
        }
      } finally {
        returned = true
      }
    }
    try {
      await cairn.put(endless(), { signal: stop.signal })
      assert.unreachable()
    } catch (error) {
      assert.is((error as Error).message, 'enough')
    }
    await until(() => returned)
    assert.not.ok(node.calls.includes('finish'))
  })
)

client(
  'a put fails with the error of its source',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    async function* broken() {
      yield new Uint8Array(10)
      throw new CairnError('DISK_FAILED', 'the file went away')
    }
    assert.is((await failureOf(cairn.put(broken()))).code, 'DISK_FAILED')
  })
)

client(
  'a repeated put sends no block that is already stored',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const bytes = randomBytes(40 * MIB)
    const { cid } = await cairn.put(bytes)
    node.calls.length = 0
    const again = await cairn.put(bytes)
    assert.is(again.cid.toString(), cid.toString())
    assert.equal([again.blocks, again.replicas], [41, 1])
    assert.equal(
      node.calls.filter((call) => call.startsWith('put')),
      []
    )
    for (const key of [...node.blocks.keys()].slice(10, 15)) node.blocks.delete(key)
    node.calls.length = 0
    await cairn.put(bytes, BARE)
    const sent = node.calls.filter((call) => call.startsWith('put')).map((call) => Number(call.slice(4)))
    assert.is(
      sent.reduce((sum, count) => sum + count, 0),
      5
    )
  })
)

client(
  'a put of new data checks only a few blocks for existence',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    await clientOf([[url, node]]).put(randomBytes(128 * MIB), BARE)
    const kept = node.calls.filter((call) => call.startsWith('keep')).length
    const sent = node.calls.filter((call) => call.startsWith('put')).length
    assert.ok(sent >= 16 && kept <= sent / 2, `${kept} asked, ${sent} sent`)
  })
)

client(
  'a source may reuse its buffer',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    async function* reusing() {
      const buffer = new Uint8Array(MIB)
      for (let i = 0; i < 20; i++) yield buffer.fill(i)
    }
    const { cid } = await cairn.put(reusing())
    const got = await (await cairn.get(cid)).bytes()
    assert.ok(Buffer.concat(Array.from({ length: 20 }, (_, i) => Buffer.alloc(MIB, i))).equals(got))
  })
)

client(
  'status, peers, pins, node, invite, stop, leave',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const { cid } = await cairn.put('x', { name: 'x.txt', digests: [] })
    assert.is((await cairn.status()).alive, 1)
    assert.is((await cairn.status(cid)).root.toString(), cid.toString())
    assert.is((await cairn.waitFor(cid, { replicas: 1 })).blocks, 1)
    assert.is((await failureOf(cairn.waitFor(cid, { replicas: 9 }))).code, 'BAD_REQUEST')
    assert.is((await cairn.peers())[0]?.self, true)
    assert.is((await cairn.node()).id, node.id)
    assert.is(await cairn.invite({ lifetimeMs: Infinity }), node.invite({ lifetimeMs: Infinity }))
    assert.equal(
      (await all(cairn.pins.list())).map((pin) => [pin.root.toString(), pin.name]),
      [[cid.toString(), 'x.txt']]
    )
    assert.is((await failureOf(cairn.pins.rm(cid, { name: 'y & z' }))).code, 'NOT_FOUND')
    await cairn.pins.rm(cid, { name: 'x.txt' })
    assert.is((await failureOf(cairn.pins.rm(cid))).code, 'NOT_FOUND')
    const reported: unknown[] = []
    await cairn.admin.leave({ onProgress: (left) => reported.push(left) })
    assert.equal(reported, [{ blocks: 1, bytes: 1 }])
    assert.ok(node.stopped)
    await cairn.admin.stop()
  })
)

client(
  'events are filtered by type and stream until aborted',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const stop = new AbortController()
    const cid = cidOf(Uint8Array.of(1))
    const seen: NodeEvent[] = []
    const reading = (async () => {
      for await (const event of cairn.events({ types: ['pin', 'ref'], signal: stop.signal })) {
        seen.push(event)
        if (seen.length === 2) stop.abort(new Error('seen'))
      }
    })()
    const broadcast = setInterval(() => {
      node.emit({ type: 'log', level: 'info', text: 'no', atMs: 1 })
      node.emit({ type: 'pin', root: cid, removed: false, atMs: 2 })
      node.emit({ type: 'ref', owner: node.id, name: 'photos', sequence: 1, root: cid, forks: 0, atMs: 3 })
    }, 20)
    try {
      await reading
      assert.unreachable()
    } catch (error) {
      assert.is((error as Error).message, 'seen')
    } finally {
      clearInterval(broadcast)
    }
    const roots = seen.map((event) => 'root' in event && `${event.root}`)
    assert.equal([roots, new Set(seen.map(({ type }) => type)).size], [[`${cid}`, `${cid}`], 2])
  })
)

client(
  'a CAR file transfers data between networks',
  withWorld(async (world) => {
    const [one, two] = [await world.node(), await world.node()]
    const from = clientOf([[one.url, one.node]])
    const to = clientOf([[two.url, two.node]])
    const { cid, blocks } = await from.putDir([
      { path: 'a', content: randomBytes(3 * MIB) },
      { path: 'b', content: 'b' }
    ])
    const encrypting = createClient({ url: two.url, token: two.node.token, encrypt: true })
    const refused = await failureOf(encrypting.car.import(await from.car.export(cid)))
    assert.match(refused.message, 'nothing was stored: new data is encrypted here')
    const imported = await encrypting.car.import(await from.car.export(cid), { encrypt: false })
    assert.equal([imported.cid.toString(), imported.blocks], [cid.toString(), blocks])
    assert.is(await (await to.get(`${cid}/b`)).text(), 'b')
    assert.is((await failureOf(to.car.import('rubbish'))).code, 'BAD_CAR')
  })
)

client(
  'a CAR with an unknown codec is imported only if all its blocks are retained',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const blockOf = (code: number, bytes: Uint8Array) => ({
      cid: CID.createV1(code, cidOf(bytes).multihash),
      bytes
    })
    const [DAG_JSON, DAG_JOSE] = [0x0129, 0x85]
    const payload = blockOf(0x55, randomBytes(100, 1))
    const envelope = blockOf(DAG_JOSE, randomBytes(100, 2))
    const refused = await failureOf(cairn.car.import(carOf([envelope.cid], [envelope, payload])))
    assert.equal([refused.code, await cairn.pins.list()], ['BAD_CAR', []])
    assert.match(refused.message, '1 block of the CAR would not be retained')

    const links = [envelope, payload].map(({ cid }) => ({ '/': `${cid}` }))
    const root = blockOf(DAG_JSON, new TextEncoder().encode(JSON.stringify(links)))
    await cairn.car.import(carOf([root.cid], [root, envelope, payload]), { title: 'release' })
    const pins = (await cairn.pins.list()).map((pin) => [pin.name, `${pin.root}`])
    assert.equal(pins, [['release', `${root.cid}`]])
  })
)

client('an absent node is UNREACHABLE, with the URL and a hint', async () => {
  const error = await failureOf(createClient({ url: 'http://127.0.0.1:9' }).status())
  assert.is(error.code, 'UNREACHABLE')
  assert.match(error.message, /127\.0\.0\.1:9/)
  assert.match(error.hint ?? '', /createNode/)
  assert.throws(() => createClient({}), TypeError)
  assert.throws(
    () => createClient({ url: 'ftp://x' }),
    (error: Error) => CairnError.is(error, 'BAD_CONFIG')
  )
})

client.run()
