import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  applyChanges,
  type Block,
  cidOf,
  createOpener,
  dagBlocks,
  emptyEncryptedBucket,
  fileBlocks,
  type GetBlock,
  getObject,
  isEncrypted,
  joinEncrypted,
  keptAs,
  keyOf,
  type ObjectChange,
  pageOf,
  readFile,
  type StoredObject,
  sealBucket,
  sealFile
} from '../../src/index.ts'
import { Blocks, bytesOf, collect, noise, rejects } from '../support/dag.ts'

const MIB = 1024 * 1024
const SECRET = new Uint8Array(32).fill(7)
const memory = { take: (length: number) => new Uint8Array(length), give: () => {}, has: () => false }

interface Bucket {
  kept: Blocks
  get: GetBlock
  root: CID
}

function retain(kept: Blocks, blocks: Iterable<Block>): void {
  for (const block of blocks) kept.add(block)
}

const textBytes = (text: string): Uint8Array => new TextEncoder().encode(text)

async function emptyBucketIn(kept: Blocks, secret = SECRET): Promise<Bucket> {
  const { root, blocks } = await emptyEncryptedBucket(secret)
  retain(kept, blocks)
  return { kept, root, get: createOpener((cid: CID) => kept.get(cid), [secret], memory).fetch }
}

async function fileIn({ kept }: Bucket, bytes: Uint8Array): Promise<Omit<StoredObject, 'key'>> {
  const { root, blocks } = await collect(sealFile(SECRET, fileBlocks([bytes])))
  for (const [key, block] of blocks.all) kept.all.set(key, block)
  return { cid: root.cid, size: root.size, etag: '0'.repeat(32), modifiedMs: 1 }
}

async function change(bucket: Bucket, changes: readonly ObjectChange[]): Promise<Bucket> {
  const { root, blocks } = await sealBucket(SECRET, await applyChanges(bucket.root, changes, bucket.get))
  retain(bucket.kept, blocks)
  return { ...bucket, root }
}

const keysOf = async ({ root, get }: Bucket, options = {}) =>
  (await pageOf(root, get, { limit: 5_000, ...options })).entries.map((entry) =>
    'key' in entry ? entry.key : entry.prefix
  )

test('an encrypted bucket is read and changed like a plain one, and is deterministic', async () => {
  const bucket = await emptyBucketIn(new Blocks())
  const keys = Array.from({ length: 400 }, (_, i) => `folder ${i % 7}/${i}`)
  const object = await fileIn(bucket, textBytes('a few words'))
  const changes = keys.map((key) => ({ key, object }))
  const full = await change(bucket, changes)
  assert.equal(await keysOf(full), [...keys].sort())
  assert.equal(
    await keysOf(full, { delimiter: '/' }),
    [0, 1, 2, 3, 4, 5, 6].map((i) => `folder ${i}/`)
  )
  let parts = bucket
  for (const part of [changes.slice(200).reverse(), changes.slice(0, 200)]) parts = await change(parts, part)
  assert.is(`${parts.root}`, `${full.root}`)
  assert.is(`${(await change(full, [{ key: 'none' }])).root}`, `${full.root}`)
  const emptied = await change(
    full,
    keys.map((key) => ({ key }))
  )
  assert.is(`${emptied.root}`, `${bucket.root}`)
})

test('files are read by ranges, and joined without being read', async () => {
  const bucket = await emptyBucketIn(new Blocks())
  const [one, two] = [noise(2 * MIB + 77), noise(MIB + 5)]
  const [first, second] = [await fileIn(bucket, one), await fileIn(bucket, two)]
  const { root, blocks } = await joinEncrypted(SECRET, [first, second])
  retain(bucket.kept, blocks)
  const file = { ...first, cid: root.cid, size: root.size }
  const then = await change(await change(bucket, [{ key: 'joined', object: file }]), [
    { key: 'b', object: first }
  ])
  const found = (await getObject(then.root, 'joined', then.get)) as StoredObject
  const full = Buffer.concat([one, two])
  assert.is(found.size, full.length)
  assert.ok(isEncrypted(found.cid))
  assert.ok((await bytesOf(readFile(found.cid, then.get))).every((byte, i) => byte === full[i]))
  const [offset, length] = [2 * MIB, MIB]
  const range = await bytesOf(readFile(found.cid, then.get, { offset, length }))
  assert.ok(Buffer.from(range).equals(full.subarray(offset, offset + length)))
})

test('nodes reach every block without the secret, and see no object key, content or exact size', async () => {
  const bucket = await emptyBucketIn(new Blocks())
  const text = 'what nobody else should read. '.repeat(50)
  const small = await fileIn(bucket, textBytes(text))
  const large = await fileIn(bucket, textBytes(text.repeat(2_000)))
  const { root, kept } = await change(bucket, [
    { key: 'private name', object: { ...small, metadata: { owner: 'somebody' } } },
    { key: 'private large', object: large }
  ])
  const reached = new Set<string>()
  for await (const { cid } of dagBlocks(root, kept.get)) reached.add(`${cid.multihash.digest}`)
  assert.is(reached.size, kept.all.size - 1) // all but the empty bucket
  assert.ok(reached.has(`${keptAs(small.cid).multihash.digest}`))
  for (const bytes of kept.all.values()) {
    for (const word of ['private', 'nobody', 'somebody']) assert.not.ok(Buffer.from(bytes).includes(word))
  }
  const other = await fileIn(bucket, textBytes(`${text} `))
  assert.is(kept.all.get(keyOf(keptAs(other.cid)))?.length, kept.all.get(keyOf(keptAs(small.cid)))?.length)
})

test('a bucket cannot be read or changed without its key, and refuses unencrypted files', async () => {
  const { root, kept, get } = await emptyBucketIn(new Blocks())
  for (const secrets of [[], [new Uint8Array(32)]]) {
    const { fetch } = createOpener((cid: CID) => kept.get(cid), secrets, memory)
    await rejects(() => pageOf(root, fetch, { limit: 1 }), 'WRONG_SECRET', /no available key/)
  }
  await rejects(() => pageOf(root, kept.get, { limit: 1 }), 'WRONG_SECRET', /no available key/)
  const plain = { cid: cidOf(textBytes('plain')), size: 5, etag: '0'.repeat(32), modifiedMs: 1 }
  const changed = await applyChanges(root, [{ key: 'a', object: plain }], get)
  await rejects(() => sealBucket(SECRET, changed), 'BAD_REQUEST', /"a" is not/)
})

test.run()
