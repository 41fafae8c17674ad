/** `cairnBlockstore`: what it retains, what it verifies, how it batches, and how it fails. */
// beside others
// limit: 400 s
import { hash } from 'node:crypto'
import { cidOf, keyOf } from '@cairn/blocks'
import { type ClientOptions, createClient } from '@cairn/client'
import { type Blockstore, cairnBlockstore } from '@cairn/client/blockstore'
import { BLOCK_BYTES_MAX } from '@cairn/core'
import { type CairnNode, createNode } from '@cairn/node'
import { unixfs } from '@helia/unixfs'
import { CID } from 'multiformats/cid'
import { create as multihashOf } from 'multiformats/hashes/digest'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { openNodes, shellOf } from '../../packages/node/test/support/nodes.ts'
import { eventually } from '../support/eventually.ts'
import { failureOf, randomBytes } from './support/world.ts'

const blockstore = suite('cairnBlockstore')

const [RAW, DAG_PB, DAG_CBOR, DAG_JOSE] = [0x55, 0x70, 0x71, 0x85]
const [IDENTITY, SHA256, SHA3_256, BLAKE2B_512] = [0x00, 0x12, 0x16, 0xb240]
const WAIT_MS = 120_000

interface Block {
  cid: CID
  bytes: Uint8Array
}

const blockOf = (bytes: Uint8Array): Block => ({ cid: cidOf(bytes), bytes })
const blocksOf = (count: number, firstSeed = 1): Block[] =>
  Array.from({ length: count }, (_, i) => blockOf(randomBytes(100, firstSeed + i)))
const putAll = (store: Blockstore, blocks: readonly Block[]) =>
  Promise.all(blocks.map(({ cid, bytes }) => store.put(cid, bytes)))
const read = async (store: Blockstore, cid: CID) => Buffer.concat(await Array.fromAsync(store.get(cid)))
const count = async (store: Blockstore) => (await Array.fromAsync(store.getAll())).length

async function mustHave(store: Blockstore, blocks: readonly Block[]): Promise<void> {
  const check = async ({ cid, bytes }: Block) =>
    assert.ok((await store.has(cid)) && (await read(store, cid)).equals(bytes), `${cid}`)
  await Promise.all(blocks.map(check))
}

/** Blocks that no node could follow or address by their own CIDs. */
function unusualBlocks(): Block[] {
  const withCid = (
    seed: number,
    codec: number,
    code: number,
    digestOf: (bytes: Uint8Array) => Uint8Array
  ) => {
    const bytes = randomBytes(60, seed)
    return { cid: CID.createV1(codec, multihashOf(code, digestOf(bytes))), bytes }
  }
  const by = (name: string) => (bytes: Uint8Array) => hash(name, bytes, 'buffer')
  const danglingLink = Uint8Array.of(0xd8, 42, 0x58, 37, 0, ...cidOf(randomBytes(16, 9)).bytes)
  const notProtobuf = randomBytes(60, 10)
  return [
    withCid(1, DAG_JOSE, SHA256, by('sha256')),
    withCid(2, DAG_CBOR, BLAKE2B_512, by('blake2b512')),
    withCid(3, RAW, SHA3_256, by('sha3-256')),
    withCid(4, RAW, SHA256, (bytes) => by('sha256')(bytes).subarray(0, 20)),
    withCid(5, RAW, IDENTITY, (bytes) => bytes),
    { cid: cidOf(randomBytes(60, 6), { hash: 'sha2-512' }), bytes: randomBytes(60, 6) },
    { cid: CID.createV1(DAG_CBOR, cidOf(danglingLink).multihash), bytes: danglingLink },
    { cid: CID.createV1(DAG_PB, cidOf(notProtobuf).multihash).toV0(), bytes: notProtobuf },
    ...[0, 100_000, 300_000, BLOCK_BYTES_MAX].map((size) => blockOf(randomBytes(size, 11)))
  ]
}

interface Request {
  path: string
  signal: AbortSignal | null | undefined
  /** Sends it, also repeatedly. */
  send(): Promise<Response>
}

/**
 * Serves a node over HTTP. Each client passes its requests for batches through `onBatch`, and takes
 * the node for `urls` different ones.
 */
async function served(node: CairnNode, resources: AsyncDisposableStack) {
  const { url } = resources.adopt(await serveNode(node, { onStop: () => {} }), (one) => one.close())
  return (onBatch = (request: Request) => request.send(), options: ClientOptions = {}, urls = 1) =>
    createClient({
      urls: new Array<string>(urls).fill(url),
      token: node.token,
      fetch(input, init) {
        const path = /\/batch\/(\w+)$/.exec(input)?.[1]
        const send = () => fetch(input, init)
        return path === undefined ? send() : onBatch({ path, signal: init?.signal, send })
      },
      ...options
    })
}

function withNode(body: (connect: Awaited<ReturnType<typeof served>>) => Promise<void>) {
  return async () => {
    await using resources = new AsyncDisposableStack()
    const node = resources.adopt(await createNode({ home: ':memory:' }), (one) => one.stop())
    await body(await served(node, resources))
  }
}

blockstore('the blocks of two writers survive collection and repair, until they are deleted', async () => {
  await using net = await openNodes(3, { config: { collectGraceMs: 500, collectIntervalMs: 200 } })
  const [first, second, third] = net.nodes.map(({ client }) => cairnBlockstore(client, 'helia')) as [
    Blockstore,
    Blockstore,
    Blockstore
  ]
  const [kept, deleted] = [[...unusualBlocks(), ...blocksOf(40, 100)], blocksOf(100, 200)]
  await Promise.all([putAll(first, kept), putAll(second, [...deleted, ...kept.slice(-10)])])
  await mustHave(third, [...kept, ...deleted])

  const remaining = async (blocks: readonly Block[]) => {
    const stats = net.nodes.flatMap((node) => blocks.map(({ cid }) => shellOf(node).store.stat(keyOf(cid))))
    return (await Promise.all(stats)).filter((stat) => stat !== undefined).length
  }
  assert.ok((await remaining(deleted)) >= 2 * deleted.length)
  await Array.fromAsync(second.deleteMany(deleted.map(({ cid }) => cid)))
  await eventually('the deleted blocks are freed', WAIT_MS, async (report) => {
    const copies = await remaining(deleted)
    report(`${copies} copies`)
    return copies === 0 || undefined
  })
  await eventually('fsck finds no problem', WAIT_MS, async (report) => {
    const found = await net.at(0).fsck({ repair: true })
    report(JSON.stringify(found))
    assert.equal([found.missing, found.unclaimed], [0, 0])
    return found.verdict === 'consistent' || undefined
  })
  for (const { client } of net.nodes) await client.admin.gc({ now: true })
  await net.at(0).stop()
  await mustHave(cairnBlockstore(net.at(2).client, 'helia'), kept)
  assert.is(await count(third), kept.length)

  // Without a quorum, no answer is certain.
  await net.at(1).stop()
  const { cid, bytes } = blockOf(randomBytes(100, 999))
  const calls = [third.has(cid), read(third, cid), third.put(cid, bytes), third.delete(cid), count(third)]
  for (const error of await Promise.all(calls.map(failureOf))) assert.is(error.code, 'TOO_FEW_REPLICAS')
})

blockstore(
  'the concurrent calls of Helia share requests, and the client reads what it has added',
  withNode(async (connect) => {
    const requests: string[] = []
    const client = connect(({ path, send }) => {
      requests.push(path)
      return send()
    })
    const fs = unixfs({ blockstore: cairnBlockstore(client, 'site') })
    const files = blocksOf(100).map(({ bytes }, i) => ({ path: `site/${i}`, content: bytes }))
    const root = (await Array.fromAsync(fs.addAll(files))).at(-1)?.cid as CID
    assert.equal(requests.splice(0), ['put', 'put', 'put'], 'twice 50 files, and their directory')
    await Promise.all(files.map((_, i) => Array.fromAsync(fs.cat(root, { path: `${i}` }))))
    assert.equal(requests, ['get', 'get'])
    assert.equal(await (await client.get(`${root}/7`)).bytes(), files[7]?.content)
  })
)

blockstore(
  'a listing has the blocks of several pages, and none of the other files of the bucket',
  withNode(async (connect) => {
    const client = connect()
    const store = cairnBlockstore(client, 'mixed')
    await Array.fromAsync(store.putMany(blocksOf(1_100)))
    await client.bucket('mixed').put('notes.txt', 'not a block')
    assert.is(await count(store), 1_100)
  })
)

blockstore(
  'an invalid block fails only its own put',
  withNode(async (connect) => {
    const store = cairnBlockstore(connect(), 'blocks')
    const [good, other] = blocksOf(2) as [Block, Block]
    const long = randomBytes(2_000)
    const outcomes = [
      good,
      { cid: other.cid, bytes: good.bytes },
      { cid: cidOf(other.bytes, { hash: 'sha2-512' }), bytes: good.bytes },
      blockOf(new Uint8Array(BLOCK_BYTES_MAX + 1)),
      { cid: CID.createV1(RAW, multihashOf(IDENTITY, long)), bytes: long }
    ].map(({ cid, bytes }) => store.put(cid, bytes).then(String, ({ code }) => code))
    assert.equal(await Promise.all(outcomes), [
      `${good.cid}`,
      'BLOCK_CORRUPT',
      'BLOCK_CORRUPT',
      'BLOCK_TOO_LARGE',
      'BAD_NAME'
    ])
    assert.is(await count(store), 1)
  })
)

blockstore(
  'bytes that do not match are never returned',
  withNode(async (connect) => {
    const [block, other] = blocksOf(2) as [Block, Block]
    const swapped = (text: string) => text.replace(block.bytes.toBase64(), other.bytes.toBase64())
    const honest = connect()
    await putAll(cairnBlockstore(honest, 'blocks'), [block])
    let swaps = 0
    const garbling = connect(async ({ send }) => {
      const text = await (await send()).text()
      if (swapped(text) !== text) swaps++
      return new Response(swapped(text))
    })
    await mustHave(cairnBlockstore(garbling, 'blocks'), [block])
    assert.is(swaps, 1)

    await honest.bucket('blocks').put(`${block.cid}`, other.bytes)
    assert.is((await failureOf(read(cairnBlockstore(honest, 'blocks'), block.cid))).code, 'BLOCK_CORRUPT')
  })
)

blockstore(
  'a delete that a node runs late spares the block that was put again',
  withNode(async (connect) => {
    let late: Request | undefined
    const client = connect((request) => {
      if (request.path === 'delete') late = request
      return request.send()
    })
    const store = cairnBlockstore(client, 'blocks')
    const [block] = blocksOf(1) as [Block]
    await putAll(store, [block])
    await mustHave(store, [block])
    await store.delete(block.cid)
    assert.is(await read(store, block.cid).catch(({ name }) => name), 'NotFoundError')
    await putAll(store, [block])
    assert.is((await late?.send())?.status, 200)
    await mustHave(store, [block])
  })
)

blockstore(
  'a put of any size is repeated if its node fails during the commit',
  withNode(async (connect) => {
    for (const size of [100, 200_000]) {
      let commits = 0
      const failingOnce: typeof fetch = (input, init) => {
        const isCommit = init?.method === 'POST' && /\/buckets\/blocks(\/batch\/put)?$/.test(`${input}`)
        return isCommit && ++commits === 1 ? Promise.reject(new Error('connection lost')) : fetch(input, init)
      }
      const store = cairnBlockstore(connect(undefined, { fetch: failingOnce }, 2), 'blocks')
      const block = blockOf(randomBytes(size))
      await putAll(store, [block])
      await mustHave(store, [block])
      assert.is(commits, 2)
    }
  })
)

blockstore(
  'a lost block can be put again, and is not reported as absent',
  withNode(async (connect) => {
    const client = connect(async ({ send }) => {
      const { entries, ...rest } = (await (await send()).json()) as { entries?: object[] }
      return Response.json({ ...rest, entries: entries?.map((entry) => ({ ...entry, lost: true })) })
    })
    const store = cairnBlockstore(client, 'blocks')
    const [block] = blocksOf(1) as [Block]
    await putAll(store, [block])
    assert.is(await store.has(block.cid), false, 'otherwise Helia would skip the put')
    assert.is((await failureOf(read(store, block.cid))).code, 'DATA_LOST')
  })
)

blockstore(
  'an abort ends its own call at once, and the request once nobody waits for it',
  withNode(async (connect) => {
    const sent = Promise.withResolvers<Request>()
    const client = connect((request) => {
      sent.resolve(request)
      return new Promise((_, reject) => request.signal?.addEventListener('abort', reject))
    })
    const store = cairnBlockstore(client, 'blocks')
    const aborts = [new AbortController(), new AbortController()]
    const puts = blocksOf(2).map(({ cid, bytes }, i) => store.put(cid, bytes, aborts[i]))
    const { signal } = await sent.promise
    for (const [i, abort] of aborts.entries()) {
      assert.is(signal?.aborted, false)
      abort.abort()
      assert.is(await puts[i]?.catch((error) => error), abort.signal.reason)
    }
    assert.is(signal?.aborted, true)
  })
)

blockstore(
  'a client that encrypts shows the node neither CIDs nor bytes',
  withNode(async (connect) => {
    const options = { secrets: [randomBytes(32)], encrypt: true }
    const client = connect(({ path }) => assert.unreachable(`it sent a ${path}`) as never, options)
    const store = cairnBlockstore(client, 'private')
    const [deleted, ...kept] = blocksOf(4) as [Block, ...Block[]]
    assert.is(await store.has(deleted.cid), false)
    await putAll(store, [deleted, ...kept])
    await store.delete(deleted.cid)
    await mustHave(store, kept)
    assert.is(await count(store), kept.length)

    const keyless = cairnBlockstore(connect(), 'private')
    for (const call of [() => keyless.has(deleted.cid), () => keyless.put(deleted.cid, deleted.bytes)])
      assert.is((await failureOf(call())).code, 'WRONG_SECRET')
  })
)

blockstore(
  'a name that holds a folder takes blocks, and retains its files',
  withNode(async (connect) => {
    const client = connect()
    await client.putDir([{ path: 'a.txt', content: 'a' }], { ref: 'folder' })
    const store = cairnBlockstore(client, 'folder')
    const blocks = blocksOf(3)
    for (const block of blocks) await putAll(store, [block])
    await mustHave(store, blocks)
    assert.is(await (await client.bucket('folder').get('a.txt'))?.text(), 'a')
  })
)

blockstore.run()
