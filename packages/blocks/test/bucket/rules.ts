/** The rules of versioning, object lock and quota, against a model with a list of versions per key. */
import type { BatchOutcome } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  applyChanges,
  type BucketSettings,
  type BucketSnapshot,
  cidOf,
  countersChange,
  countMore,
  createVersionId,
  decodeCounters,
  EMPTY_FILE,
  emptyBucket,
  encodeSettings,
  findVersion,
  fingerprintOf,
  getObject,
  groupVersions,
  listVersions,
  type ObjectChange,
  type ObjectVersion,
  objectsAt,
  pageOf,
  type RequestedChange,
  type Retention,
  rankOf,
  SETTINGS_KEY,
  transact,
  USAGE_KEY,
  viewOfSnapshot
} from '../../src/index.ts'

const rules = suite('bucket rules')
const DAY_MS = 86_400_000
const RUNS = { seed: 38, numRuns: 40 }

const file = (size: number, modifiedMs = 0) => ({
  cid: cidOf(Uint8Array.of(size)),
  size,
  etag: 'ab'.repeat(16),
  modifiedMs
})
const configure = (settings: BucketSettings): RequestedChange => ({
  key: SETTINGS_KEY,
  object: { ...encodeSettings(settings, 0), cid: EMPTY_FILE, size: 0 }
})
const kindOf = (outcome: BatchOutcome[number]) =>
  typeof outcome === 'object' ? outcome.code : (outcome ?? 'plain')
const at = (ms: number) => ({ time: { earliestMs: ms, latestMs: ms } })
const idAt = (ms: number, serial = 0) => createVersionId(ms, new Uint8Array(10).fill(serial))

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = []
  for await (const item of items) list.push(item)
  return list
}

/** A bucket in a real tree, so that every entry passes through its encoding. */
async function openBucket(settings?: BucketSettings) {
  const empty = emptyBucket()
  const blocks = new Map([[`${empty.cid}`, empty.bytes]])
  const getBlock = async (cid: unknown) => blocks.get(`${cid}`) as Uint8Array
  let root = empty.cid
  const snapshot: BucketSnapshot = {
    get: (key) => getObject(root, key, getBlock),
    page: (options) => pageOf(root, getBlock, options)
  }
  const store = async (changes: readonly ObjectChange[]) => {
    const changed = await applyChanges(root, changes, getBlock)
    for (const { cid, bytes } of changed.blocks) blocks.set(`${cid}`, bytes)
    root = changed.root
  }
  const commit = async (callers: RequestedChange[][], nowMs = 0) => {
    const inlined = new Set(callers.flat().flatMap(({ object, bytes }) => (bytes ? [`${object?.cid}`] : [])))
    const { changes, added, outcomes, fields } = await transact(snapshot, callers, nowMs)
    await store(changes)
    for (const { object, bytes } of added) if (object && bytes) blocks.set(`${object.cid}`, bytes)
    for (const { key, object } of changes)
      assert.ok(
        !object?.size || !inlined.has(`${object.cid}`) || blocks.has(`${object.cid}`),
        `the inlined file of ${key} is lost`
      )
    return { kinds: outcomes.map(kindOf), fields, added }
  }
  const one = async (change: RequestedChange, nowMs = 0) => (await commit([[change]], nowMs)).kinds[0]
  if (settings !== undefined) await commit([[{ key: USAGE_KEY }], [configure(settings)]])
  const counters = async () => decodeCounters(await snapshot.get(USAGE_KEY))
  return { snapshot, view: viewOfSnapshot(snapshot), store, commit, one, counters }
}

const KEYS = ['a', 'a\0', 'a/b', 'a/c', 'ab', 'ü'.repeat(512)]
const steps = fc.array(
  fc.record({
    type: fc.constantFrom('put', 'put', 'put', 'delete', 'destroy', 'destroy', 'tag', 'enabled', 'suspended'),
    key: fc.constantFrom(...KEYS),
    /** The writer's clock, which may run backwards. */
    clockMs: fc.integer({ min: 1, max: 5 }),
    pick: fc.nat(9),
    endsCommit: fc.boolean()
  }),
  { minLength: 20, maxLength: 60 }
)
type Step = typeof steps extends fc.Arbitrary<(infer T)[]> ? T : never
interface Modelled {
  id: string
  /** Undefined for a delete marker. */
  size: number | undefined
  tag: string | undefined
}
interface Model {
  versioning: BucketSettings['versioning']
  /** Newest first. */
  histories: Map<string, Modelled[]>
}

/** Applies a step to the model, and returns the request for it. */
function play(model: Model, { type, key, clockMs, pick }: Step, serial: number): RequestedChange {
  if (type === 'enabled' || type === 'suspended') {
    model.versioning = type
    return configure({ versioning: type })
  }
  const history = model.histories.get(key) ?? []
  const without = (id: string) => history.filter((version) => version.id !== id)
  const picked = history[pick % history.length]
  const versionId = picked?.id ?? 'null'
  if (type === 'tag') {
    if (picked?.size !== undefined) picked.tag = `${serial}`
    return { key, versionId, amend: { tags: { step: `${serial}` } } }
  }
  if (type === 'destroy') {
    model.histories.set(key, without(versionId))
    return { key, versionId }
  }
  const newVersionId = idAt(clockMs, serial)
  const id = model.versioning === 'enabled' ? newVersionId : 'null'
  const size = type === 'put' ? serial : undefined
  const added = size === undefined && model.versioning === undefined ? [] : [{ id, size, tag: undefined }]
  model.histories.set(key, [...added, ...without(id)])
  return { key, newVersionId, ...(size !== undefined && { object: file(size), bytes: Uint8Array.of(size) }) }
}

async function played(list: readonly Step[]) {
  const bucket = await openBucket({})
  const model: Model = { versioning: undefined, histories: new Map() }
  const callers: RequestedChange[][] = []
  for (const [serial, step] of list.entries()) {
    callers.push([play(model, step, serial)])
    if (step.endsCommit || serial === list.length - 1) await bucket.commit(callers.splice(0))
  }
  const expected = KEYS.flatMap((key) =>
    (model.histories.get(key) ?? []).map((version, i) => ({ key, ...version, isLatest: i === 0 }))
  )
  return { ...bucket, expected }
}

const modelled = ({ key, versionId: id, deleteMarker, size, tags, isLatest }: ObjectVersion) => ({
  key,
  id,
  size: deleteMarker ? undefined : size,
  tag: tags?.step,
  isLatest
})

rules('versions, current objects and counters follow the model, whatever the clocks say', async () => {
  const check = fc.asyncProperty(steps, async (list) => {
    const { snapshot, view, counters, expected } = await played(list)
    assert.equal((await all(listVersions(snapshot))).map(modelled), expected)
    for (const version of expected)
      assert.equal(modelled((await findVersion(view, version.key, version.id)) as ObjectVersion), version)
    const objects = expected.filter(({ size }) => size !== undefined)
    const current = objects.filter(({ isLatest }) => isLatest)
    const listed = await view.range({ prefix: '', limit: 99 })
    assert.equal(
      listed.map(({ key, size }) => [key, size]),
      current.map(({ key, size }) => [key, size])
    )
    const sum = (some: typeof objects) => some.reduce((bytes, { size = 0 }) => bytes + size, 0)
    assert.equal((await counters())?.usage, {
      objects: current.length,
      bytes: sum(current),
      noncurrentObjects: objects.length - current.length,
      noncurrentBytes: sum(objects) - sum(current),
      uploadBytes: 0
    })
  })
  await fc.assert(check, RUNS)
})

rules(
  'a listing resumes after any version, and deleting each one as it is listed leaves nothing',
  async () => {
    const check = fc.asyncProperty(steps, async (list) => {
      const { snapshot, view, one, expected } = await played(list)
      const versions = await all(listVersions(snapshot))
      const after = (version: ObjectVersion) => ({ after: { key: version.key, rank: rankOf(version) } })
      for (const [i, version] of versions.entries())
        assert.equal(await all(listVersions(snapshot, after(version))), versions.slice(i + 1))
      const grouped = await all(groupVersions(snapshot, { prefix: 'a', delimiter: '/' }))
      const names = expected.flatMap(({ key }) =>
        key.startsWith('a/') ? ['a/'] : key.startsWith('a') ? [key] : []
      )
      assert.equal(
        grouped.map((entry) => ('key' in entry ? entry.key : entry.prefix)),
        names.filter((name, i) => name !== 'a/' || names[i - 1] !== name)
      )
      for (let [next] = versions; next !== undefined; [next] = await all(listVersions(snapshot, after(next))))
        await one({ key: next.key, versionId: next.versionId })
      const left = [...(await view.range({ prefix: '\0', limit: 9 })), ...(await all(listVersions(snapshot)))]
      assert.equal(
        left.map(({ key }) => key),
        [SETTINGS_KEY, USAGE_KEY]
      )
    })
    await fc.assert(check, { ...RUNS, numRuns: 15 })
  }
)

rules('a listing crosses pages, and skips large groups', async () => {
  const { snapshot, commit } = await openBucket({ versioning: 'enabled' })
  const keys = ['a', 'z', ...Array.from({ length: 60 }, (_, i) => `m/${i}`)]
  for (const size of [1, 2, 3]) await commit([keys.map((key) => ({ key, object: file(size) }))])
  assert.is((await all(listVersions(snapshot))).length, 3 * keys.length)
  const grouped = await all(groupVersions(snapshot, { delimiter: '/' }))
  assert.equal(
    grouped.map((entry) => ('key' in entry ? entry.size : entry.prefix)),
    [3, 2, 1, 'm/', 3, 2, 1]
  )
  const rest = await all(groupVersions(snapshot, { delimiter: '/', after: { key: 'm/' } }))
  assert.equal(rest, grouped.slice(4))
})

rules('a commit stores only the files that its callers brought', async () => {
  const { commit, one } = await openBucket({ versioning: 'enabled' })
  await one({ key: 'a', object: file(1) })
  const puts = [2, 3].map((size) => [{ key: 'a', object: file(size) }])
  const { added } = await commit([[{ key: 'a', amend: { tags: {} } }], ...puts])
  assert.equal(added.map(({ object }) => object?.size).sort(), [2, 3])
})

rules('a bucket can be read as it was at a time', async () => {
  const { snapshot, one } = await openBucket({ versioning: 'enabled' })
  await one({ key: 'a', object: file(1, 10) }, 10)
  await one({ key: 'b', object: file(2, 20) }, 20)
  await one({ key: 'a', object: file(3, 30) }, 30)
  await one({ key: 'b' }, 40)
  const sizes = async (timeMs: number) => (await all(objectsAt(snapshot, timeMs))).map(({ size }) => size)
  assert.equal(await Promise.all([9, 10, 29, 39, 40].map(sizes)), [[], [1], [1, 2], [3, 2], [3]])
})

rules('no request shortens, lifts or removes compliance retention', async () => {
  const locked: Retention = { mode: 'compliance', untilMs: 1_000 }
  const versionId = idAt(1)
  const retention = fc.record({ mode: fc.constantFrom('governance', 'compliance'), untilMs: fc.nat(2_000) })
  const request = fc.oneof(
    fc.record(
      {
        key: fc.constant('a'),
        versionId: fc.constantFrom(versionId, 'null'),
        newVersionId: fc.constant(versionId),
        object: fc.constant(file(2)),
        amend: fc.record({ retention: fc.oneof(retention, fc.constant('none' as const)) }),
        bypassGovernance: fc.constant(true),
        time: fc.nat(999).map((ms) => ({ earliestMs: ms, latestMs: 9_999 }))
      },
      { requiredKeys: ['key'] }
    ),
    fc.constantFrom(
      configure({}),
      configure({ versioning: 'enabled' }),
      configure({ versioning: 'suspended', objectLock: {} }),
      { key: SETTINGS_KEY },
      { key: `\0v\0a\0\0${'f'.repeat(12)}e` }
    )
  )
  const check = fc.asyncProperty(fc.array(request, { minLength: 15 }), async (requests) => {
    const { view, one } = await openBucket({ versioning: 'enabled', objectLock: {} })
    await one({ key: 'a', newVersionId: versionId, object: { ...file(1), retention: locked } })
    for (const change of requests) await one(change, 9_999) // the committing node's clock is wrong
    const found = await findVersion(view, 'a', versionId)
    assert.equal([found?.size, found?.retention?.mode], [1, 'compliance'])
    assert.ok((found?.retention?.untilMs ?? 0) >= locked.untilMs)
  })
  await fc.assert(check, RUNS)
})

rules('retention ends by the agreed time, governance can be bypassed, and a legal hold cannot', async () => {
  const defaultRetention = { mode: 'governance', days: 1 } as const
  const { one, view } = await openBucket({ versioning: 'enabled', objectLock: { defaultRetention } })
  const put = (key: string) => ({ key, newVersionId: idAt(1), object: file(1) })
  const version = (key: string) => ({ key, versionId: idAt(1) })
  assert.is(await one(put('a')), 'CLOCK_UNCONFIRMED')
  for (const key of 'abc') await one({ ...put(key), time: { earliestMs: 0, latestMs: 5 } })
  assert.equal((await view.get('a'))?.retention, { mode: 'governance', untilMs: DAY_MS + 5 })
  const steps: [RequestedChange, string][] = [
    [{ key: 'a' }, 'enabled'],
    [version('a'), 'CLOCK_UNCONFIRMED'],
    [{ ...version('a'), ...at(DAY_MS + 4) }, 'OBJECT_LOCKED'],
    [{ ...version('a'), ...at(DAY_MS + 5) }, 'enabled'],
    [
      { key: 'b', amend: { retention: { mode: 'compliance', untilMs: 2 * DAY_MS } }, ...at(0) },
      'OBJECT_LOCKED'
    ],
    [{ ...version('b'), bypassGovernance: true }, 'enabled'],
    [{ key: 'c', amend: { legalHold: true } }, 'enabled'],
    [{ ...version('c'), bypassGovernance: true, ...at(9 * DAY_MS) }, 'OBJECT_LOCKED'],
    [{ key: 'c', amend: { legalHold: false } }, 'enabled'],
    [{ ...version('c'), ...at(9 * DAY_MS) }, 'enabled']
  ]
  for (const [i, [change, kind]] of steps.entries()) assert.is(await one(change), kind, `step ${i}`)
  for (const key of 'abc') assert.is(await findVersion(view, key, idAt(1)), undefined)
  const plain = await openBucket({ versioning: 'enabled' })
  assert.is(await plain.one({ key: 'a', object: { ...file(1), legalHold: true } }), 'BAD_REQUEST')
})

rules(
  'conditions protect a version that has changed, and data from a writer that must not destroy',
  async () => {
    const { one, view } = await openBucket({})
    const overwrite = { key: 'a', object: file(2), preserve: true }
    assert.equal([await one(overwrite), await one(overwrite)], ['plain', 'PRECONDITION_FAILED'])
    const ifUnchanged = fingerprintOf((await view.get('a')) as ObjectVersion)
    await one({ key: 'a', amend: { tags: { keep: '' } } })
    assert.is(await one({ key: 'a', ifUnchanged }), 'PRECONDITION_FAILED')
    await one(configure({ versioning: 'enabled' }))
    assert.is(await one(overwrite), 'enabled')
    await one(configure({ versioning: 'suspended' }))
    assert.is(await one(overwrite), 'PRECONDITION_FAILED')
    await one({ key: 'a' })
    await one({ key: 'b' })
    assert.is(await one({ key: 'a', versionId: 'null', ifSole: true }), 'PRECONDITION_FAILED')
    assert.is(await one({ key: 'b', versionId: 'null', ifSole: true }), 'suspended')
    assert.is(await one({ key: 'c', object: { ...file(1), tags: { a: 'x'.repeat(16_357) } } }), 'TOO_LARGE')
  }
)

rules('a quota admits exactly what fits, within one commit too, and never refuses a delete', async () => {
  const { commit, one } = await openBucket({ quota: { bytes: 10, objects: 3 } })
  const put = (key: string, size: number) => [{ key, object: file(size) }]
  const callers = [
    put('a', 6),
    put('b', 5),
    put('\0part\0x', 2),
    put('b', 1),
    put('c', 1),
    put('d', 0),
    put('a', 6)
  ]
  const [yes, no] = ['plain', 'QUOTA_EXCEEDED']
  assert.equal((await commit(callers)).kinds, [yes, no, yes, yes, yes, no, yes])
  assert.equal((await commit([[configure({ quota: { bytes: 1 } })]])).fields, {
    rules: 'quota',
    defaultEncryption: undefined,
    hasLifecycle: undefined,
    settingsMs: undefined
  })
  assert.is((await commit([])).fields.rules, 'quota', 'any commit restores a missing field')
  assert.equal((await commit([put('a', 5), put('a', 6), [{ key: 'b' }]])).kinds, [yes, no, yes])
  assert.is(await one(configure({})), yes)
})

rules('a count in steps is exact although writes continue, and a quota waits for it', async () => {
  const keys = ['\0part\0a', '\0part\0b', ...'abcdef']
  const write = fc.record({ key: fc.constantFrom(...keys), size: fc.option(fc.nat(99)) })
  const check = fc.asyncProperty(fc.array(write, { minLength: 10 }), fc.nat(8), async (writes, counted) => {
    const { view, commit, one, counters, store } = await openBucket()
    await commit([keys.map((key) => ({ key, object: file(1) }))])
    const begun = countersChange(await countMore(view, undefined, counted), EMPTY_FILE)
    await store([begun])
    assert.is(await one(configure({ quota: { bytes: 1 } })), 'BAD_REQUEST')
    await commit(writes.map(({ key, size }) => [{ key, object: size === null ? undefined : file(size) }]))
    await one({ key: USAGE_KEY })
    assert.equal(await counters(), { ...(await countMore(view, undefined, 99)), cursor: undefined })
  })
  await fc.assert(check, RUNS)
})

rules('settings with a Deny have a format version that readers of version 1 refuse', () => {
  const versionOf = (Effect: string) =>
    encodeSettings({ policy: JSON.stringify({ Statement: { Effect } }) }, 0).metadata?.version
  assert.equal(['Allow', 'Deny'].map(versionOf), ['1', '3'])
})

rules.run()
