// limit: 120 s
import { pick, seeded } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { emptyBucket, type ObjectChange } from '../../src/bucket/change.ts'
import { writeBucket } from '../../src/bucket/delta-write.ts'
import { createExpirySearch } from '../../src/bucket/expiry-search.ts'
import { compareKeys } from '../../src/bucket/keys.ts'
import { expiryChange } from '../../src/bucket/lifecycle.ts'
import { getObject } from '../../src/bucket/lookup.ts'
import { pageOf } from '../../src/bucket/read.ts'
import type { LifecycleRule } from '../../src/bucket/settings.ts'
import { listVersions } from '../../src/bucket/version-listing.ts'
import { type ObjectVersion, versionKey } from '../../src/bucket/versions.ts'
import { cidOf } from '../../src/index.ts'
import { Blocks, listed } from '../support/dag.ts'

const DAY_MS = 86_400_000
const FILE = { cid: cidOf(Uint8Array.of(1)), size: 1, etag: '0'.repeat(32) }

const put = (key: string, day: number, more = {}): ObjectChange => {
  return { key, object: { ...FILE, modifiedMs: day * DAY_MS, ...more } }
}

function createBucket() {
  const blocks = new Blocks()
  const bucket = {
    root: blocks.add(emptyBucket()),
    reads: 0,
    get(cid: CID) {
      bucket.reads++
      return blocks.get(cid)
    },
    async write(changes: ObjectChange[], pace: 'fold' | 'defer' = 'fold') {
      const written = await writeBucket(bucket.root, changes, blocks.get, { pace })
      for (const block of written.blocks) blocks.add(block)
      bucket.root = written.root
    }
  }
  return bucket
}

/** The keys that have a version due, by judging every version. */
function dueKeys(versions: readonly ObjectVersion[], rules: readonly LifecycleRule[], nowMs: number) {
  return [...Map.groupBy(versions, ({ key }) => key)]
    .filter(([, all]) =>
      all.some((version, i) => {
        const newer = all.slice(1, i).filter(({ deleteMarker }) => !deleteMarker).length
        const position = {
          replacedMs: all[i - 1]?.modifiedMs,
          newer,
          hasOlder: i + 1 < all.length,
          sinceMs: 0
        }
        return expiryChange(rules, version, position, nowMs) !== undefined
      })
    )
    .map(([key]) => key)
}

const search = suite('expiry search')

search('it never skips a key that has a version due, in the tree or in a delta', async () => {
  const random = seeded(1)
  const [bucket, skip] = [createBucket(), createExpirySearch()]
  const history = (key: string): ObjectChange[] => {
    const days = Array.from({ length: 1 + pick(random, 3) }, () => pick(random, 400)).sort((a, b) => b - a)
    return days.map((day, i) => {
      const version = { id: day.toString(16).padStart(32, '0'), rank: 9 - i }
      const isCurrent = i === 0 && pick(random, 40) > 0
      const marker = (i === 0 || pick(random, 5) === 0) && !isCurrent ? { deleteMarker: true } : {}
      return put(isCurrent ? key : versionKey(key, version.rank), day, { version, ...marker })
    })
  }
  const keys = (count: number, ending: string) =>
    Array.from({ length: count }, (_, i) => `${['a/', 'b\0', '😀'][i % 3]}${i}${ending}`)
  await bucket.write([...keys(300, ''), ...keys(100, '\0'), ...keys(100, '\ue000')].flatMap(history))
  await bucket.write(keys(60, 'new').flatMap(history), 'defer')
  const { root, get } = bucket
  const versions = await listed(
    listVersions({ get: (key) => getObject(root, key, get), page: (options) => pageOf(root, get, options) })
  )
  const rule = { id: 'r', enabled: true }
  for (const rules of [
    [{ ...rule, expireDays: 1 }],
    [{ ...rule, prefix: 'b', noncurrentDays: 2 }],
    [{ ...rule, noncurrentKept: 1 }],
    [{ ...rule, expireDeleteMarkers: true }]
  ]) {
    const nowMs = 60 * DAY_MS
    const due = dueKeys(versions, rules, nowMs)
    assert.ok(due.length > 0, JSON.stringify(rules))
    for (const [i, key] of due.entries()) {
      const bound = await skip(root, get, { rules, sinceMs: 0, nowMs, after: due[i - 1] })
      assert.ok(bound !== undefined && compareKeys(bound, key) < 0, `${JSON.stringify(rules)} skips ${key}`)
    }
  }
})

search('after a change, finding one key costs the same in a bucket of ten times the size', async () => {
  const rules = [{ id: 'r', enabled: true, expireDays: 10 }]
  const costs: number[] = []
  for (const count of [2_500, 25_000]) {
    const [bucket, skip] = [createBucket(), createExpirySearch()]
    const find = (day: number, after?: string) =>
      skip(bucket.root, bucket.get, { rules, sinceMs: 0, nowMs: day * DAY_MS, after })
    await bucket.write(Array.from({ length: count }, (_, i) => put(`${i}`, i === 777 ? 1 : 100)))
    assert.is(await find(10), undefined)
    await bucket.write([put('1500', 101)])
    bucket.reads = 0
    assert.equal([await find(11), await find(11, '777')], ['776\u{10ffff}', undefined])
    costs.push(bucket.reads)
  }
  assert.ok((costs[1] as number) <= 1.5 * (costs[0] as number), `${costs}`)
})

search.run()
