/** A bucket loses each kind of block, and is compared with a map of what was written. */
// limit: 180 s
import { CairnError, withLeadingFields } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decodeDelta } from '../../src/bucket/delta-block.ts'
import { MERGE_LIMITS } from '../../src/bucket/merge-plan.ts'
import { decodeTreeNode } from '../../src/bucket/node.ts'
import { contains } from '../../src/bucket/range.ts'
import { decodeCounters } from '../../src/bucket/usage.ts'
import {
  applyChanges,
  type Block,
  type BucketSnapshot,
  cidOf,
  countersChange,
  createOpener,
  dagBlocks,
  decodeSettings,
  droppedFiles,
  EMPTY_FILE,
  emptyBucket,
  emptyEncryptedBucket,
  encodeSettings,
  fileBlocks,
  findObject,
  type GetBlock,
  getObject,
  isDeltaBlock,
  keptAs,
  keyOf,
  linked,
  listVersions,
  lostRangesOf,
  NO_USAGE,
  type ObjectChange,
  pageOf,
  type RequestedChange,
  readDirectory,
  readFile,
  refFieldsOf,
  resolvePath,
  SETTINGS_KEY,
  salvageBucket,
  sealBucket,
  sealFile,
  transact,
  USAGE_KEY,
  walk,
  walkObjects,
  writeBucket
} from '../../src/index.ts'
import type { SalvageOptions } from '../../src/salvage/bucket.ts'
import { objectsAfter } from '../../src/trash/batches.ts'
import { Blocks, bytesOf, collect, listed, rejects } from '../support/dag.ts'

const salvage = suite('salvage of a bucket')

const SECRET = new Uint8Array(32).fill(7)
const MEMORY = { take: (length: number) => new Uint8Array(length), give: () => {}, has: () => false }
/** A few commits make logs, and runs of several leaves. */
const LIMITS = { ...MERGE_LIMITS, logs: 3, leafBytes: 300, fanout: 2 }
const keyAt = (n: number) => `d${n % 3}/${String(n).padStart(4, '0')}`
const keysUpTo = (count: number) => Array.from({ length: count }, (_, n) => keyAt(n))
const ETAG = '1'.repeat(32)

class Bucket {
  readonly blocks = new Blocks()
  readonly lost = new Map<string, Uint8Array>()
  /** The content of each key. */
  readonly model = new Map<string, string>()
  /** Earlier roots, newest first. */
  history: CID[] = []
  root = this.blocks.add(emptyBucket())
  /** The nodes that a search of the disks finds. */
  orphans: CID[] = []
  /** The earlier roots that are still claimed, newest first. */
  retained: CID[] = []
  secret: Uint8Array | undefined
  readonly get: GetBlock = createOpener((cid: CID) => this.blocks.get(cid), [SECRET], MEMORY).fetch

  static async of(keys: readonly string[], { encrypted = false } = {}): Promise<Bucket> {
    const bucket = new Bucket()
    if (encrypted) {
      bucket.secret = SECRET
      bucket.commit(await emptyEncryptedBucket(SECRET))
    } else await bucket.write([countersChange({ usage: NO_USAGE }, EMPTY_FILE)])
    await bucket.request(await bucket.puts(keys))
    return bucket
  }

  commit({ root, blocks }: { root: CID; blocks: Iterable<Block> }): void {
    for (const block of blocks) this.blocks.add(block)
    this.history.unshift(this.root)
    this.root = root
  }

  async file(text: string): Promise<CID> {
    const bytes = new TextEncoder().encode(text)
    if (this.secret === undefined) return this.blocks.add({ cid: cidOf(bytes), bytes })
    const { root, blocks } = await collect(sealFile(this.secret, fileBlocks([bytes])))
    for (const [key, block] of blocks.all) this.blocks.all.set(key, block)
    return root.cid
  }

  async puts(keys: readonly string[], suffix = ''): Promise<RequestedChange[]> {
    const changes: RequestedChange[] = []
    for (const key of keys) {
      this.model.set(key, key + suffix)
      changes.push({
        key,
        object: { cid: await this.file(key + suffix), size: 1, etag: ETAG, modifiedMs: 1 }
      })
    }
    return changes
  }

  async write(changes: readonly ObjectChange[], limiter: 'defer' | 'fold' = 'fold'): Promise<void> {
    const { secret, root, get } = this
    this.commit(
      secret === undefined
        ? await writeBucket(root, changes, get, { pace: limiter, limits: LIMITS })
        : await sealBucket(secret, await applyChanges(root, changes.map(linked), get))
    )
  }

  snapshot(): BucketSnapshot {
    const { root, get } = this
    return {
      get: (key) => getObject(root, key, get),
      page: (options) => pageOf(root, get, options),
      lost: { ranges: () => lostRangesOf(root, get), find: (key) => findObject(root, key, get) }
    }
  }

  /** Writes through the rules. Returns the code of a refusal. */
  async request(requested: readonly RequestedChange[], limiter?: 'defer'): Promise<string | undefined> {
    const { changes, outcomes } = await transact(this.snapshot(), [requested], 1_000)
    await this.write(changes, limiter)
    return CairnError.is(outcomes[0]) ? outcomes[0].code : undefined
  }

  /** The content, `absent`, or `lost`. */
  async read(key: string): Promise<string> {
    try {
      const object = await getObject(this.root, key, this.get)
      if (object === undefined || object.lost) return object ? 'lost' : 'absent'
      return Buffer.from(await bytesOf(readFile(object.cid, this.get))).toString()
    } catch (error) {
      if (CairnError.is(error, 'DATA_LOST')) return 'lost'
      throw error
    }
  }

  async indexBlocks(): Promise<CID[]> {
    const all = await listed(dagBlocks(this.root, this.blocks.get, { unread: true }))
    return all.flatMap(({ cid }) => (cid.code === this.root.code ? [cid] : []))
  }

  lose(cid: CID): void {
    this.lost.set(keyOf(cid), this.blocks.all.get(keyOf(cid)) as Uint8Array)
    this.blocks.all.delete(keyOf(cid))
  }

  giveBack(): void {
    for (const [key, bytes] of this.lost) this.blocks.all.set(key, bytes)
    this.lost.clear()
  }

  async salvage(options: Partial<SalvageOptions> = {}) {
    const isLost = (cid: CID) => this.lost.has(keyOf(cid))
    const roots = [this.root, ...this.history]
    const rootBefore = async (lost: CID) => {
      const at = roots.findLastIndex((root) => root.equals(lost))
      return at < 0 ? undefined : roots.slice(at).find((root) => !isLost(root))
    }
    const orphans = async () => this.orphans.filter((cid) => !isLost(cid))
    const retained = this.retained.filter((root) => !isLost(root))
    async function* retainedRoots() {
      yield* retained
    }
    const emptyFile = this.secret ? await this.file('') : EMPTY_FILE
    const all = { metadata: {}, secret: this.secret, emptyFile, nowMs: 1, async pause() {}, ...options }
    const salvaged = await salvageBucket(
      this.root,
      { getBlock: this.get, isLost, rootBefore, orphans, retainedRoots },
      all
    )
    this.commit({ root: salvaged.root, blocks: salvaged.nodes.values() })
    return salvaged
  }

  /** The node of a plain tree at this level that has the key. */
  async nodeOf(key: string, wanted: number): Promise<CID> {
    await getObject(this.root, key, this.get)
    const read = this.blocks.requested.toReversed()
    return read.find(
      (cid) => decodeTreeNode(cid, this.blocks.all.get(keyOf(cid)) as Uint8Array).level === wanted
    ) as CID
  }
}

/** Every key is intact or reported, a second salvage changes nothing, and lost keys can be written. */
async function checkSalvage(bucket: Bucket, what: string): Promise<{ intact: number }> {
  const { losses, isNew, root } = await bucket.salvage()
  assert.ok(isNew, what)
  const lost: string[] = []
  let intact = 0
  for (const [key, content] of bucket.model) {
    const read = await bucket.read(key)
    const range = losses.ranges.find((one) => contains(one, key))
    if (read === content) intact++
    else if (read === 'absent') assert.ok(range?.revertedToMs, `${what}: ${key} is absent`)
    else if (read !== 'lost') assert.ok(range?.outdated, `${what}: ${key} is ${read}`)
    else {
      assert.ok(range ?? losses.objects.some((one) => one.key === key), `${what}: ${key} is not reported`)
      lost.push(key)
    }
  }
  const again = await bucket.salvage()
  assert.equal([`${again.root}`, again.isNew, again.losses.ranges], [`${root}`, false, losses.ranges], what)
  const [put, deleted = put] = lost.length > 0 ? lost : [keyAt(0)]
  await bucket.request(await bucket.puts([put as string], ' again'), 'defer')
  assert.is(await bucket.read(put as string), `${put} again`, what)
  await bucket.request([{ key: deleted as string }])
  assert.is(await bucket.read(deleted as string), 'absent', what)
  return { intact }
}

for (const encrypted of [false, true]) {
  const kind = encrypted ? 'an encrypted' : 'a plain'
  salvage(`whichever node of ${kind} tree is lost, the others' objects remain`, async () => {
    const keys = keysUpTo(120)
    const { length } = await (await Bucket.of(keys, { encrypted })).indexBlocks()
    assert.ok(length > 2)
    let lost = 0
    for (let i = 0; i < length; i++) {
      const bucket = await Bucket.of(keys, { encrypted })
      bucket.history = []
      bucket.lose((await bucket.indexBlocks())[i] as CID)
      lost += keys.length - (await checkSalvage(bucket, `node ${i}`)).intact
    }
    assert.is(lost, 2 * keys.length, 'each key is lost with the root and with its leaf')
  })

  salvage(`the leaves of ${kind} tree are adopted when its root is lost`, async () => {
    const bucket = await Bucket.of(keysUpTo(120), { encrypted })
    Object.assign(bucket, { history: [], orphans: await bucket.indexBlocks() })
    const { root } = bucket
    bucket.lose(root)
    assert.equal([`${(await bucket.salvage()).root}`, await bucket.read('unknown')], [`${root}`, 'absent'])
    for (const cid of bucket.orphans.slice(0, 2)) bucket.lose(cid)
    const { intact } = await checkSalvage(bucket, 'the root and a leaf')
    assert.ok(intact > 0 && intact < 120)
  })

  salvage(`a lost file of ${kind} bucket is named, and is readable again when it returns`, async () => {
    const bucket = await Bucket.of(keysUpTo(5), { encrypted })
    bucket.lose(keptAs((await getObject(bucket.root, keyAt(2), bucket.get))?.cid as CID))
    const { losses } = await bucket.salvage()
    assert.equal(losses, { objects: [{ key: keyAt(2) }], objectCount: 1, ranges: [], settings: false })
    await rejects(() => resolvePath(bucket.root, keyAt(2), bucket.get), 'DATA_LOST')
    assert.is((await listed(walkObjects(bucket.root, bucket.get))).length, 5)
    bucket.giveBack()
    assert.is((await bucket.salvage()).losses.objectCount, 0)
    assert.is(await bucket.read(keyAt(2)), keyAt(2))
  })
}

salvage('a lost inner node loses only the keys below it, and the counters follow', async () => {
  const bucket = await Bucket.of(keysUpTo(3_000))
  const inner = await bucket.nodeOf(keyAt(0), 1)
  assert.not.ok(inner.equals(bucket.root))
  bucket.lose(inner)
  const { intact } = await checkSalvage(bucket, 'inner node')
  assert.ok(intact > 0 && intact < 3_000)
  await bucket.request([{ key: USAGE_KEY }])
  assert.is(decodeCounters(await getObject(bucket.root, USAGE_KEY, bucket.get))?.usage.objects, intact + 1)
})

salvage('whichever delta block is lost, only its changes are', async () => {
  const busy = async (): Promise<Bucket> => {
    const bucket = await Bucket.of(keysUpTo(120))
    for (let n = 0; n < 10; n++)
      await bucket.request(await bucket.puts([keyAt(n), keyAt(20 + n), keyAt(200 + n)], ' new'), 'defer')
    return bucket
  }
  const kinds = new Set<string>()
  for (const cid of await (await busy()).indexBlocks()) {
    const bucket = await busy()
    const bytes = await bucket.get(cid)
    if (!isDeltaBlock({ cid, bytes })) continue
    const { kind } = decodeDelta(cid, bytes)
    kinds.add(kind)
    bucket.lose(cid)
    assert.ok((await checkSalvage(bucket, kind)).intact >= 100, kind)
  }
  assert.equal([...kinds].sort(), ['index', 'leaf', 'log', 'manifest'])
})

async function withLostLeaf() {
  const bucket = await Bucket.of(keysUpTo(400))
  const key = keyAt(199)
  bucket.lose(await bucket.nodeOf(key, 0))
  const [range] = (await bucket.salvage()).losses.ranges
  assert.ok(range?.from.startsWith('d1/') && range.to?.startsWith('d1/'))
  return { bucket, key, range: range as { from: string; to: string } }
}

salvage('a listing never passes a lost range in silence', async () => {
  const { bucket, range } = await withLostLeaf()
  const page = (options: object) => pageOf(bucket.root, bucket.get, { limit: 1_000, ...options })
  const before = [...bucket.model.keys()].sort().filter((key) => key < range.from)
  const first = await page({})
  assert.equal([first.entries.length, first.more], [before.length, true])
  await rejects(() => page({ after: before.at(-1) }), 'DATA_LOST')
  await rejects(() => listed(listVersions(bucket.snapshot())), 'DATA_LOST')
  await rejects(
    async () => listed(readDirectory(await resolvePath(bucket.root, 'd1', bucket.get), bucket.get)),
    'DATA_LOST'
  )
  await rejects(
    () => objectsAfter({ root: bucket.root, getBlock: bucket.get }, 'd1/', undefined),
    'DATA_LOST'
  )
  for (const options of [{ after: range.to }, { prefix: 'd2/' }, { delimiter: '/' }])
    assert.is((await page(options)).more, false)
  const skipped: unknown[] = []
  const rest = await listed(walk(bucket.root, bucket.get, { onUnreadable: ({ keys }) => skipped.push(keys) }))
  assert.equal(skipped, [{ from: range.from, to: range.to }])
  await bucket.salvage({ discard: 'ranges' })
  assert.is((await page({})).entries.length, rest.filter(({ type }) => type === 'file').length)
  assert.is(await bucket.read(range.from), 'absent')
})

salvage('a condition on a key in a lost range is refused until the key is deleted', async () => {
  const { bucket, key } = await withLostLeaf()
  const create = (await bucket.puts([key])).map((change) => ({ ...change, ifNoneMatch: '*' }))
  assert.is(await bucket.request(create), 'DATA_LOST')
  await bucket.request([{ key }])
  assert.is(await bucket.request(create), undefined)
})

salvage('a leaf that returns restores its keys, except those written since', async () => {
  const { bucket, key, range } = await withLostLeaf()
  await bucket.request([{ key }, ...(await bucket.puts([range.from], ' new'))])
  bucket.giveBack()
  assert.equal((await bucket.salvage()).losses.ranges, [])
  for (const [one, content] of bucket.model)
    assert.is(await bucket.read(one), one === key ? 'absent' : content)
})

async function locked(keys: readonly string[]): Promise<Bucket> {
  const bucket = await Bucket.of([])
  const settings = encodeSettings({ versioning: 'enabled', objectLock: {}, acl: 'public-read' }, 1)
  await bucket.request([{ key: SETTINGS_KEY, object: { ...settings, cid: EMPTY_FILE, size: 0 } }])
  for (const suffix of [' old', '']) await bucket.request(await bucket.puts(keys, suffix))
  return bucket
}

salvage('lost settings leave a locked bucket locked and private', async () => {
  const bucket = await locked(keysUpTo(200))
  bucket.lose(await bucket.nodeOf(SETTINGS_KEY, 0))
  const { losses, fields } = await bucket.salvage({ metadata: { 'bucket.rules': 'lock' } })
  assert.equal(
    [losses.settings, fields.rules, losses.ranges.map(({ of }) => of)],
    [true, 'lock', ['versions']]
  )
  const settings = decodeSettings(await getObject(bucket.root, SETTINGS_KEY, bucket.get))
  assert.equal(settings, { versioning: 'enabled', objectLock: {} })
  await rejects(() => listed(listVersions(bucket.snapshot())), 'DATA_LOST')
})

/** A bucket with a retained state, and later writes that are all lost with the blocks that they added. */
async function withLostWrites(bucket: Bucket, write: () => Promise<unknown>, survivors = 0) {
  const [before, model] = [new Set(bucket.blocks.all.keys()), new Map(bucket.model)]
  bucket.retained = [bucket.root]
  await write()
  bucket.history = []
  const added = (await bucket.indexBlocks()).filter((cid) => !before.has(keyOf(cid)))
  for (const cid of added.slice(survivors)) bucket.lose(cid)
  return model
}

for (const encrypted of [false, true]) {
  for (const [what, survivors] of Object.entries({ root: 0, leaves: 1 })) {
    const kind = encrypted ? 'an encrypted' : 'a plain'
    salvage(`${kind} bucket that loses its new ${what} lists its earlier objects again`, async () => {
      const bucket = await Bucket.of(keysUpTo(200), { encrypted })
      const write = async () => bucket.request(await bucket.puts([keyAt(3), keyAt(150), 'new'], ' later'))
      const earlier = await withLostWrites(bucket, write, survivors)
      const { losses, root } = await bucket.salvage()
      assert.ok(
        losses.ranges.length > 0 && losses.ranges.every(({ revertedToMs }) => revertedToMs !== undefined)
      )
      for (const [key, content] of earlier) assert.is(await bucket.read(key), content)
      assert.is((await listed(walkObjects(bucket.root, bucket.get))).length, earlier.size)
      assert.is(`${(await bucket.salvage()).root}`, `${root}`)
      bucket.giveBack()
      assert.equal((await bucket.salvage()).losses.ranges, [])
      assert.is(await bucket.read('new'), 'new later', 'a node that returns brings the missing writes back')
    })
  }
}

salvage('reverted settings stay, unless a lost write has changed them', async () => {
  for (const isChanged of [false, true]) {
    const bucket = await locked(keysUpTo(5))
    const object = {
      ...encodeSettings({ versioning: 'enabled', objectLock: {} }, 2),
      cid: EMPTY_FILE,
      size: 0
    }
    let metadata = {}
    await withLostWrites(bucket, async () => {
      await bucket.request(isChanged ? [{ key: SETTINGS_KEY, object }] : await bucket.puts(['new']))
      metadata = withLeadingFields({}, await refFieldsOf(bucket.snapshot()))
    })
    assert.is((await bucket.salvage({ metadata })).losses.settings, isChanged)
    const { acl } = decodeSettings(await getObject(bucket.root, SETTINGS_KEY, bucket.get))
    assert.is(acl, isChanged ? undefined : 'public-read')
  }
})

for (const kind of ['plain', 'busy', 'encrypted']) {
  salvage(`the dropped files of a ${kind} bucket are classified as deleted or replaced`, async () => {
    const bucket = await Bucket.of(keysUpTo(200), { encrypted: kind === 'encrypted' })
    if (kind === 'busy') await bucket.request(await bucket.puts([keyAt(1), keyAt(2)], ' new'), 'defer')
    const earlier = bucket.root
    const fileOf = async (key: string) => `${keptAs((await getObject(earlier, key, bucket.get))?.cid as CID)}`
    await bucket.request([{ key: keyAt(1) }, ...(await bucket.puts([keyAt(2)], ' later'))])
    const shared = new Set(
      (await listed(dagBlocks(bucket.root, bucket.blocks.get))).map(({ cid }) => `${cid}`)
    )
    const comparison = { getBlock: bucket.get, isShared: (cid: CID) => shared.has(`${cid}`) }
    const dropped = await listed(droppedFiles({ earlier: [earlier], latest: bucket.root }, comparison))
    const isDeleted = new Map(dropped.map((file) => [`${file.cid}`, file.isDeleted]))
    assert.equal(
      [isDeleted.get(await fileOf(keyAt(1))), isDeleted.get(await fileOf(keyAt(2)))],
      [true, false]
    )
    assert.is(isDeleted.size, kind === 'busy' ? 4 : 2)
  })
}

salvage('the versions of a key whose current object is lost can all be deleted', async () => {
  const bucket = await locked(keysUpTo(200))
  const key = keyAt(100)
  bucket.lose(await bucket.nodeOf(key, 0))
  const { losses } = await bucket.salvage({ metadata: { 'bucket.rules': 'lock' }, discard: 'ranges' })
  assert.ok(losses.objects.some((one) => one.key === key))
  assert.is(await bucket.read(key), 'lost')
  const versions = await listed(listVersions(bucket.snapshot()))
  await bucket.request(versions.map(({ key, versionId }) => ({ key, versionId })))
  assert.equal(await listed(listVersions(bucket.snapshot())), [])
})

salvage.run()
