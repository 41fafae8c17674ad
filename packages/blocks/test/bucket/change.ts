// limit: 300 s
import { decode, encode } from '@ipld/dag-pb'
import * as fc from 'fast-check'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { applyChanges, emptyBucket, type ObjectChange } from '../../src/bucket/change.ts'
import { compareKeys, HIDDEN } from '../../src/bucket/keys.ts'
import { getObject } from '../../src/bucket/lookup.ts'
import type { StoredObject } from '../../src/bucket/object.ts'
import { pageOf, walkObjects } from '../../src/bucket/read.ts'
import { cidOf, dagBlocks } from '../../src/index.ts'
import { Blocks, listed, rejects } from '../support/dag.ts'

const bucket = suite('buckets')

const utf8 = new TextEncoder()
const FILES = Array.from({ length: 5 }, (_, i) => cidOf(utf8.encode(`file ${i}`)))

function objectOf(n: number): Omit<StoredObject, 'key'> {
  const etag = n.toString(16).padStart(32, '0')
  return {
    cid: FILES[n % FILES.length] as CID,
    size: n,
    etag: n % 3 === 0 ? `${etag}-${(n % 10_000) + 1}` : etag,
    modifiedMs: 1_700_000_000_000 + n,
    ...(n % 2 === 0 ? {} : { type: 'text/plain' }),
    ...(n % 7 === 0 ? { headers: { 'cache-control': 'no-cache', expires: '' } } : {}),
    ...(n % 5 === 0 ? { metadata: { 'name with space': `ä ${n}`, __proto__x: '1' } } : {})
  }
}

/** A bucket tree, and a map of the same objects as its reference model. */
class Both {
  readonly blocks = new Blocks()
  readonly objects = new Map<string, Omit<StoredObject, 'key'>>()
  root = this.blocks.add(emptyBucket())

  async change(changes: readonly ObjectChange[]): Promise<{ blocks: number; gone: number }> {
    const before = await this.nodes()
    const { root, blocks, gone } = await applyChanges(this.root, changes, this.blocks.get)
    for (const block of blocks) this.blocks.add(block)
    this.root = root
    for (const { key, object } of changes) {
      if (object === undefined) this.objects.delete(key)
      else this.objects.set(key, object)
    }
    const after = await this.nodes()
    assert.equal(strings(blocks.map(({ cid }) => cid)), strings(minus(after, before)), 'told as new')
    assert.equal(strings(gone), strings(minus(before, after)), 'told as gone')
    return { blocks: blocks.length, gone: gone.length }
  }

  /** All nodes, found by a generic DAG traversal. */
  async nodes(): Promise<CID[]> {
    const isFile = (cid: CID) => FILES.some((file) => file.equals(cid))
    const found: CID[] = []
    for await (const { cid } of dagBlocks(this.root, this.blocks.get, { skip: isFile })) found.push(cid)
    return found
  }

  sorted(): StoredObject[] {
    const all = [...this.objects].map(([key, object]) => ({ key, ...object }))
    return all.sort((a, b) => Buffer.compare(Buffer.from(a.key), Buffer.from(b.key)))
  }
}

/** Converts CIDs to strings, because equal CIDs may differ in their buffer offsets. */
const plain = (objects: readonly StoredObject[]) => objects.map((one) => ({ ...one, cid: `${one.cid}` }))
const strings = (cids: readonly CID[]) => cids.map(String).sort()
const minus = (a: readonly CID[], b: readonly CID[]) =>
  a.filter((one) => !b.some((other) => other.equals(one)))

const PARTS = [
  'a',
  'b',
  'a.',
  'a/',
  '/',
  '//',
  '..',
  '.',
  '%',
  '%2F',
  '%25',
  ' ',
  '+',
  'é',
  '\uffff',
  '😀',
  '\0'
]
const key = fc
  .array(fc.constantFrom(...PARTS), { minLength: 1, maxLength: 6 })
  .map((parts) => parts.join(''))
  .filter((one) => one !== HIDDEN)
/** Many similar keys, so that trees grow tall, mixed with unusual ones. */
const anyKey = fc.oneof(
  { weight: 5, arbitrary: fc.nat(2_000).map((n) => `photos/${n % 20}/${n}.jpg`) },
  { weight: 1, arbitrary: key }
)
const change = fc.record({ key: anyKey, n: fc.option(fc.nat(500), { nil: undefined }) })
const changesOf = (drawn: readonly { key: string; n: number | undefined }[]): ObjectChange[] =>
  drawn.map(({ key, n }) => ({ key, object: n === undefined ? undefined : objectOf(n) }))

bucket('behaves like a map, and the same objects give the same tree', async () => {
  const steps = fc.array(fc.array(change, { size: 'max', maxLength: 600 }), { maxLength: 5 })
  await fc.assert(
    fc.asyncProperty(steps, async (steps) => {
      const both = new Both()
      for (const drawn of steps) await both.change(changesOf(drawn))
      const all = both.sorted()
      const hidden = all.filter(({ key }) => key.startsWith('\0'))
      const reported = all.filter(({ key }) => !key.startsWith('\0'))
      const { get } = both.blocks
      assert.equal(plain(await listed(walkObjects(both.root, get))), plain(reported))
      assert.equal(plain(await listed(walkObjects(both.root, get, { prefix: '\0' }))), plain(hidden))
      for (const object of all.slice(0, 20)) {
        const found = await getObject(both.root, object.key, get)
        assert.equal(plain(found === undefined ? [] : [found]), plain([object]))
      }
      assert.is(await getObject(both.root, 'photos/none', both.blocks.get), undefined)
      const atOnce = new Both()
      await atOnce.change(all.map(({ key, ...object }) => ({ key, object })))
      assert.is(`${atOnce.root}`, `${both.root}`)
    }),
    { seed: 7, numRuns: 30 }
  )
})

/** Reference listing: the first `limit` entry names after `after`. */
function pageByHand(
  all: readonly StoredObject[],
  { prefix, delimiter, after, limit }: { prefix: string; delimiter?: string; after?: string; limit: number }
): { names: string[]; more: boolean } {
  const names = all.flatMap(({ key }) => {
    if (!key.startsWith(prefix) || (key.startsWith('\0') && !prefix.startsWith('\0'))) return []
    const at = delimiter === undefined ? -1 : key.indexOf(delimiter, prefix.length)
    return at < 0 ? [key] : [key.slice(0, at + (delimiter as string).length)]
  })
  const rest = [...new Set(names)].filter((name) => after === undefined || compareKeys(name, after) > 0)
  return { names: rest.slice(0, limit), more: rest.length > limit }
}

bucket('pages match a reference listing for any prefix, delimiter, start and limit', async () => {
  const options = fc.record(
    {
      prefix: fc.constantFrom('', 'a', 'a/', 'photos/', 'photos/1', '//', '\0', 'z', '😀'),
      delimiter: fc.constantFrom('/', '//', '.', '0/'),
      after: anyKey,
      limit: fc.integer({ min: 1, max: 50 })
    },
    { requiredKeys: ['prefix', 'limit'] }
  )
  const requested = fc.array(options, { minLength: 10, maxLength: 30 })
  await fc.assert(
    fc.asyncProperty(
      fc.array(change, { size: 'max', maxLength: 600 }),
      requested,
      async (drawn, requested) => {
        const both = new Both()
        await both.change(changesOf(drawn))
        const all = both.sorted()
        for (const options of requested) {
          const { entries, more } = await pageOf(both.root, both.blocks.get, options)
          const names = entries.map((entry) => ('key' in entry ? entry.key : entry.prefix))
          assert.equal({ names, more }, pageByHand(all, options), JSON.stringify(options))
        }
      }
    ),
    { seed: 7, numRuns: 30 }
  )
})

const MANY = 100_000
const keyOfMany = (i: number) => `backup/${(i % 256).toString(16).padStart(2, '0')}/${i}`

bucket('with 100,000 objects, a put, a get and a page read only the nodes that they touch', async () => {
  const both = new Both()
  const all = Array.from({ length: MANY }, (_, i) => ({ key: keyOfMany(i), object: objectOf(i) }))
  await both.change(all)
  const readBy = async (work: () => Promise<unknown>): Promise<number> => {
    const before = both.blocks.requested.length
    await work()
    return both.blocks.requested.length - before
  }
  const { get } = both.blocks
  assert.ok((await readBy(() => getObject(both.root, keyOfMany(77_777), get))) <= 4)
  assert.ok((await readBy(() => pageOf(both.root, get, { limit: 1, delimiter: '/' }))) <= 8)
  const folders = await pageOf(both.root, get, { limit: 1000, prefix: 'backup/', delimiter: '/' })
  assert.is(folders.entries.length, 256)
  const { root, blocks, gone } = await applyChanges(
    both.root,
    [{ key: 'backup/7f/new', object: objectOf(1) }],
    get
  )
  assert.is.not(`${root}`, `${both.root}`)
  assert.ok(blocks.length <= 5 && gone.length <= 5, `${blocks.length} new, ${gone.length} gone`)
  assert.ok(blocks.reduce((sum, { bytes }) => sum + bytes.length, 0) < 128 * 1024)
})

bucket('nodes are valid dag-pb directories for other software', async () => {
  const both = new Both()
  const keys = [...PARTS.filter((one) => one !== HIDDEN), 'a/b', 'a.b', 'a']
  await both.change(keys.map((key, n) => ({ key, object: objectOf(n) })))
  const bytes = await both.blocks.get(both.root)
  const node = decode(bytes)
  assert.equal(encode(node), bytes)
  assert.is(UnixFS.unmarshal(node.Data as Uint8Array).type, 'directory')
  assert.ok(node.Links.some(({ Name }) => Name === 'a%2Fb'))
})

bucket('rejects invalid keys and oversized metadata', async () => {
  const both = new Both()
  const put = (key: string, more = {}) => both.change([{ key, object: { ...objectOf(1), ...more } }])
  await put('k'.repeat(1024))
  await put(`\0${'k'.repeat(1099)}`)
  for (const key of ['', HIDDEN, 'k'.repeat(1025), 'é'.repeat(513), '\ud800'])
    await rejects(() => put(key), 'BAD_NAME')
  await rejects(() => put('a', { metadata: { a: 'x'.repeat(20_000) } }), 'TOO_LARGE')
  assert.is(both.objects.size, 2)
})

bucket.run()
