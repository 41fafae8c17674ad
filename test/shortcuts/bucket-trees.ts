// limit: 600 s
// beside others
// campaign
/** Incremental edits of a bucket's tree, and their lists of new blocks, against a tree that is built anew. */
import { hash } from 'node:crypto'
import {
  applyChanges,
  type Block,
  bucketOver,
  CODECS,
  cidOf,
  countersChange,
  createExpirySearch,
  createMemoryTables,
  dagBlocks,
  decodeCounters,
  EMPTY_FILE,
  emptyBucket,
  emptyEncryptedBucket,
  fileBlocks,
  keyOf,
  linked,
  NO_USAGE,
  type ObjectChange,
  pageOf,
  type StoredObject,
  sealBucket,
  sealFile,
  transact,
  treeBlocks,
  treeOfBase,
  USAGE_KEY,
  withoutBase,
  writeBucket
} from '@cairn/blocks'
import type { LogEntry } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Blocks, collect, drain } from '../../packages/blocks/test/support/dag.ts'
import { expiryOf, MERGE_LIMITS } from '../../packages/blocks/test/support/internals.ts'
import { createDecryptingReader } from '../../packages/client/test/support/internals.ts'
import { createRandom, type Random } from '../simulation/machine/random.ts'
import { sampleOf } from '../support/campaign.ts'
import { drawVersions, type Files } from '../support/edits.ts'
import { changesBetween } from './changes.ts'

const SEEDS = sampleOf(4, 150)
const VERSIONS = 12
/** A node has about 45 entries, so these trees gain and lose a level. */
const SHAPE = { files: 50, fileBytes: [16, 40] }
const SECRET = new Uint8Array(32).fill(7)
const ALL = { limit: 1_000 }
const DAY_MS = 86_400_000
/** With these, a few versions go through logs, runs and folds of several steps. */
const SMALL_LIMITS = {
  ...MERGE_LIMITS,
  logs: 2,
  leafBytes: 1_024,
  fanout: 2,
  foldCountMin: 32,
  stepCount: 24
}

interface Written {
  readonly root: CID
  readonly blocks: readonly Block[]
}

/** A store that has only the nodes of the current root, as after a collection. */
class Store extends Blocks {
  root = this.add(emptyBucket())

  /** Fails if the list of new blocks lacks one, or has one that would leak. */
  async commit({ root, blocks }: Written): Promise<void> {
    for (const block of blocks) this.add(block)
    const reached = new Set<string>()
    const skip = (cid: CID) => cid.code === CODECS.raw
    for await (const { cid } of dagBlocks(root, this.get, { skip })) reached.add(keyOf(cid))
    assert.ok(
      blocks.every(({ cid }) => reached.has(keyOf(cid))),
      'a new block is not in the tree'
    )
    for (const key of this.all.keys()) if (!reached.has(key)) this.all.delete(key)
    this.root = root
  }
}

function objectOf(bytes: Buffer, cid = cidOf(bytes)): Omit<StoredObject, 'key'> {
  return { cid, size: bytes.length, etag: hash('md5', bytes), modifiedMs: bytes[0]! * DAY_MS }
}

const changesOf = (before: Files, after: Files, toObject = objectOf): ObjectChange[] =>
  changesBetween(before, after).map(([key, bytes]) => ({ key, object: bytes && toObject(bytes) }))

const built = (changes: readonly ObjectChange[]) => applyChanges(emptyBucket().cid, changes, new Store().get)

function checkListing({ entries }: { entries: readonly unknown[] }, files: Files): void {
  const listed = (entries as StoredObject[]).map(({ key, cid }) => [key, keyOf(cid)])
  const expected = Object.keys(files)
    .sort()
    .map((key) => [key, keyOf(cidOf(files[key]!))])
  assert.equal(listed, expected, 'the objects differ')
}

type Step = readonly [before: Files, after: Files]

function property(
  title: string,
  check: (steps: Step[], store: Store, random: Random) => Promise<void>
): void {
  test(title, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const random = createRandom(`${title} ${seed}`)
      const versions = drawVersions(VERSIONS, random, SHAPE)
      const steps = versions.map((files, i): Step => [versions[i - 1] ?? {}, files])
      await check(steps, new Store(), random).catch((cause: Error) => {
        throw new Error(`seed ${seed}: ${cause.message}`, { cause })
      })
    }
  })
}

property('an edit gives the canonical tree, and lists the nodes that are gone', async (steps, store) => {
  for (const [before, after] of steps) {
    const nodes = [...store.all.keys()]
    const changed = await applyChanges(store.root, changesOf(before, after), store.get)
    await store.commit(changed)
    assert.is(`${store.root}`, `${(await built(changesOf({}, after))).root}`)
    assert.equal(changed.gone.map(keyOf).sort(), nodes.filter((key) => !store.all.has(key)).sort())
  }
})

property('an encrypted edit gives the canonical tree', async (steps, store) => {
  const cids = new Map<Buffer, CID>()
  for (const bytes of new Set(steps.flatMap(([, files]) => Object.values(files))))
    cids.set(bytes, (await drain(sealFile(SECRET, fileBlocks([bytes])))).cid)
  const encryptedChanges = (before: Files, after: Files) =>
    changesOf(before, after, (bytes) => objectOf(bytes, cids.get(bytes))).map(linked)
  await store.commit(await emptyEncryptedBucket(SECRET))
  for (const [before, after] of steps) {
    const { fetchBlock } = createDecryptingReader(store.get, [SECRET])
    const changed = await applyChanges(store.root, encryptedChanges(before, after), fetchBlock)
    await store.commit(await sealBucket(SECRET, changed))
    assert.is(`${store.root}`, `${(await sealBucket(SECRET, await built(encryptedChanges({}, after)))).root}`)
  }
})

property('deltas show the same objects, and fold into the canonical tree', async (steps, store, random) => {
  const write = async (changes: readonly ObjectChange[], pace: 'defer' | 'fold'): Promise<boolean> => {
    const before = store.root
    await store.commit(await writeBucket(before, changes, store.get, { pace, limits: SMALL_LIMITS }))
    return !store.root.equals(before)
  }
  for (const [before, after] of steps) {
    await write(changesOf(before, after), random.below(4) === 0 ? 'fold' : 'defer')
    checkListing(await pageOf(store.root, store.get, ALL), after)
  }
  for (let hasChanged = true; hasChanged;) hasChanged = await write([], 'fold')
  assert.is(`${store.root}`, `${(await built(changesOf({}, steps.at(-1)![1]))).root}`)
})

property('an overlay shows the same objects, also after it is flattened', async (steps, store, random) => {
  const [, folder] = steps.shift()!
  const entryOf = (path: string) =>
    ({ type: 'file', path: path.split('/'), content: [folder[path]!] }) as const
  const { root, blocks } = await collect(treeBlocks(Object.keys(folder).sort().map(entryOf)))
  for (const [key, bytes] of blocks.all) store.all.set(key, bytes)
  store.root = store.add(bucketOver({ cid: root.cid, name: '', modifiedMs: 1 }, await store.get(root.cid)))
  const base = await treeOfBase(store.root, store.get, async () => {})
  const flattensAt = random.below(steps.length)
  for (const [i, [before, after]] of steps.entries()) {
    await store.commit(await applyChanges(store.root, changesOf(before, after), store.get))
    if (i === flattensAt) await store.commit((await withoutBase(store.root, base!, store.get))!)
    checkListing(await pageOf(store.root, store.get, ALL), after)
  }
})

property(
  'the memory table of a log and the usage counters agree with the files',
  async (steps, store, random) => {
    await store.commit(await built([countersChange({ usage: NO_USAGE }, EMPTY_FILE)]))
    const snapshotWith = createMemoryTables()
    const log = { id: 'log', folded: 0, entries: [] as LogEntry<readonly ObjectChange[]>[] }
    const snapshot = (length = log.entries.length) =>
      snapshotWith({ ...log, entries: log.entries.slice(0, length) }, store.root, store.get)
    for (const [before, after] of steps) {
      const { changes } = await transact(snapshot(), [changesOf(before, after)], 0)
      log.entries.push({ changes } as (typeof log.entries)[number])
      const checkpoint = log.entries.splice(0, random.pick([0, 0, random.below(log.entries.length)]))
      log.folded += checkpoint.length
      await store.commit(
        await applyChanges(
          store.root,
          checkpoint.flatMap((entry) => entry.changes),
          store.get
        )
      )
      checkListing(await snapshot().page(ALL), after)
      const earlier = snapshot(log.entries.length - 1)
      checkListing(await earlier.page(ALL), before)
      for (const key of Object.keys({ ...before, ...after }))
        assert.is((await earlier.get(key))?.size, before[key]?.length)
      const contents = Object.values(after)
      const usage = { ...NO_USAGE, objects: contents.length, bytes: Buffer.concat(contents).length }
      assert.equal(decodeCounters(await snapshot().get(USAGE_KEY))?.usage, usage)
    }
  }
)

property(
  'the cached search for expired objects skips none that a scan finds',
  async (steps, store, random) => {
    const search = createExpirySearch()
    let dueKeys = 0
    for (const [before, after] of steps) {
      const pace = random.pick(['defer', 'fold'] as const)
      await store.commit(await writeBucket(store.root, changesOf(before, after), store.get, { pace }))
      const rules = [{ id: 'old', enabled: true, prefix: random.pick(['', 'albums/']), expireDays: 1 }]
      const nowMs = objectOf(random.pick(Object.values(after))).modifiedMs + 2 * DAY_MS
      const isDue = (key: string) =>
        (expiryOf(rules, { key, ...objectOf(after[key]!) })?.atMs ?? Infinity) <= nowMs
      const due = Object.keys(after).sort().filter(isDue)
      for (const [i, key] of due.entries()) {
        const bound = await search(store.root, store.get, { rules, sinceMs: 0, nowMs, after: due[i - 1] })
        assert.ok(bound !== undefined && bound < key, `${key} was skipped`)
      }
      dueKeys += due.length
    }
    assert.ok(dueKeys > 0)
  }
)

test.run()
