// limit: 120 s
/** Standard library behaviour of the client: promises, input types, option validation and iteration. */
// beside others
import { runInNewContext } from 'node:vm'
import { type Client, createClient, type PutOptions, type Source } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { clientOf, withWorld } from './support/world.ts'

const application = suite('application')

async function failureOf(promise: PromiseLike<unknown>): Promise<CairnError> {
  return await promise.then(
    () => assert.unreachable('it succeeded') as never,
    (error) => error
  )
}

/** Options without type checking, as a JavaScript caller would pass them. */
const untyped = (options: object) => options as PutOptions

application(
  'a put is a promise that can be caught and combined, and an unhandled failure is not lost',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const [one, two] = await Promise.all([cairn.put('one'), cairn.put('two')])
    assert.is.not(`${one.cid}`, `${two.cid}`)
    let settled = 0
    assert.is((await cairn.put('one').finally(() => settled++)).size, 3)
    const denied = createClient({ url, token: 'wrong' })
    const code = (error: CairnError) => error.code
    assert.is(await denied.put('x').catch(code), 'UNAUTHORIZED')
    assert.is(await denied.putDir([{ path: 'a', content: 'x' }]).catch(code), 'UNAUTHORIZED')

    const lost = new Promise((resolve) => process.once('unhandledRejection', resolve))
    void denied.put('nobody waits for it')
    assert.is(((await lost) as CairnError).code, 'UNAUTHORIZED')
  })
)

application(
  'bytes from any realm are accepted; other values throw a TypeError and store nothing',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const { cid } = await cairn.put('abc')
    const realm = { source: undefined as unknown }
    for (const made of [
      'new Uint8Array([97, 98, 99])',
      'new Uint8Array([97, 98, 99]).buffer',
      'new DataView(new Uint8Array([97, 98, 99]).buffer)',
      '[new Uint8Array([97]), new Uint8Array([98, 99])]'
    ]) {
      realm.source = runInNewContext(made)
      assert.is(`${(await cairn.put(realm.source as Source)).cid}`, `${cid}`, made)
    }
    node.calls.length = 0
    for (const source of [undefined, null, 5, {}, [1, 2], new Date(0), new Map([[1, 2]])]) {
      assert.instance(await failureOf(cairn.put(source as unknown as Source)), TypeError, String(source))
    }
    assert.not.ok(node.calls.includes('finish'))
  })
)

application(
  'an unknown option is an error that suggests the intended one',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const wrong: [() => PromiseLike<unknown>, RegExp][] = [
      [() => cairn.put('x', untyped({ replica: 2 })), /put has no option replica: did you mean replicas/],
      [() => cairn.get('x', untyped({ rnge: {} }) as object), /did you mean range/],
      [() => cairn.pins.add('x', untyped({ title: 'x' }) as object), /client\.pins\.add has no option title/],
      [() => cairn.refs.set('x', 'same', untyped({ ifMach: 'x' }) as object), /did you mean ifMatch/]
    ]
    for (const [call, message] of wrong) {
      const error = await failureOf(call())
      assert.instance(error, TypeError)
      assert.match(error.message, message)
    }
    try {
      for await (const _ of cairn.walk('x', { sgnal: 1 } as object)) assert.unreachable()
      assert.unreachable()
    } catch (error) {
      assert.match((error as Error).message, /did you mean signal/)
    }
    assert.throws(() => createClient({ url, tokn: 'x' } as object), /did you mean token/)
    assert.equal(node.calls, [])
    assert.is((await cairn.put('x', untyped({ replica: undefined }))).size, 1)
  })
)

application(
  'a file reports its size first, and can be read in any form, whole or in parts',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const text = JSON.stringify({ name: 'é', list: [1, 2, 3] })
    const { cid } = await cairn.put(text)
    const get = () => cairn.get(cid)
    const size = Buffer.byteLength(text)
    assert.equal(await (await get()).json(), JSON.parse(text))
    const buffer = await (await get()).arrayBuffer()
    assert.is(Buffer.from(buffer).toString(), text)
    assert.is(buffer.byteLength, size)
    const blob = await (await get()).blob({ type: 'application/json' })
    assert.equal([blob.size, blob.type, await blob.text()], [size, 'application/json', text])

    const file = await cairn.get(cid, { range: { start: 2, end: 5 } })
    assert.equal([file.size, file.length], [size, 4])
    const parts = [file.range({ start: 0, end: 1 }), file.range({ start: size - 3 }), file]
    assert.equal(await Promise.all(parts.map((part) => part.text())), ['{"', '3]}', 'name'])
    assert.is(file.range({ start: size + 9 }).length, 0)
    assert.throws(() => file.range({ start: -1 }), RangeError)
    assert.instance(await failureOf(cairn.get(cid, { range: { start: 0.5 } })), RangeError)
  })
)

application(
  'every list can be awaited or iterated',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const { cid } = await cairn.putDir([
      { path: 'a/b.txt', content: 'b' },
      { path: 'c.txt', content: 'c' }
    ])
    const lists: ((client: Client) => AsyncIterable<unknown> & PromiseLike<unknown[]>)[] = [
      (client) => client.ls(cid),
      (client) => client.walk(cid),
      (client) => client.pins.list(),
      (client) => client.peers(),
      (client) => client.refs.list(),
      (client) => client.mirrors.list(),
      (client) => client.content.digests(cid)
    ]
    const counts: number[] = []
    for (const list of lists) {
      const all = await list(cairn)
      const each: unknown[] = []
      for await (const one of list(cairn)) each.push(one)
      assert.equal(each, all)
      counts.push(all.length)
    }
    assert.equal(counts, [2, 4, 1, 1, 0, 0, 2])
    assert.is((await failureOf(cairn.ls('bafkqaaa'))).code, 'BAD_CID')
  })
)

application(
  'too few replicas are reported, and are an error if the caller asks for that',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const few = await cairn.put('x', { replicas: 3 })
    assert.equal([few.complete, few.replicas, few.wanted], [false, 1, 3])
    assert.is((await cairn.put('y')).complete, true)
    node.calls.length = 0
    const error = await failureOf(cairn.put('z', { replicas: 3, ack: 'strict' }))
    assert.is(error.code, 'TOO_FEW_REPLICAS')
    assert.match(error.message, '1 of 3 copies')
    assert.not.ok(node.calls.includes('finish'))
    assert.is((await cairn.put('z', { ack: 'strict' })).complete, true)
  })
)

application('a put with no node listening fails at once, with a hint for programmers', async () => {
  const requested: string[] = []
  const cairn = createClient({
    urls: ['http://127.0.0.1:9', 'http://127.0.0.1:11'],
    fetch(url) {
      requested.push(url)
      return Promise.reject(new TypeError('fetch failed'))
    }
  })
  const error = await failureOf(cairn.put('x'))
  assert.ok(CairnError.is(error, 'UNREACHABLE'))
  assert.match(error.hint ?? '', 'createNode({ home })')
  assert.is(requested.length, 2, 'each node is asked once')
})

application.run()
