/** The description of what a record retains, and the rules by which the sweep ends the claims beyond it. */
import { type BlockKey, type RefBody, type RefRecord, toHex } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createKeyFilter } from '../../src/gc/key-filter.ts'
import {
  isReleasable,
  isSweepDue,
  leakKindOf,
  leakTombstones,
  sweepDelayMs,
  wasSuspected
} from '../../src/gc/leaks.ts'
import { describeRetention } from '../../src/gc/retention.ts'
import { sha256 } from '../support/data.ts'
import { OWNER, PHOTOS_ID, record } from '../support/refs.ts'

const DAY_MS = 86_400_000
const WEEK_MS = 7 * DAY_MS
const [UPLOAD, EARLIER_UPLOAD] = ['a'.repeat(64), 'b'.repeat(64)]

const parser = { parseCid: (text: string) => (text === '' ? undefined : Uint8Array.of(Number(text))) }
const entries = (metadata: Record<string, string>) =>
  Object.entries(metadata).map(([key, value]) => ({ key, value }))

/** The second record of a name. */
function photos(more: Partial<RefBody> = {}, forks: RefRecord[] = []) {
  const first = record([], { root: Uint8Array.of(1) })
  const history = [{ sequence: 1, root: first.root }]
  return describeRetention(
    { record: record([first], { root: Uint8Array.of(2), history, ...more }), forks },
    parser
  )
}

const ofName = (sequence: number) => ({ kind: 'ref', owner: OWNER, id: PHOTOS_ID, sequence }) as const
const ofUpload = (id: string) => ({ kind: 'upload', owner: OWNER, id, sequence: 1 }) as const

test('a record retains its states, their digest records and its forks', () => {
  const fork = record([], { root: Uint8Array.of(3) })
  const { trees } = photos({ metadata: entries({ digests: '12 11 10' }) }, [fork])
  assert.equal(
    trees.map(({ root, reach, content }) => `${root} ${reach} ${content}`),
    ['2 current state', '1 earlier state', '12 current digests', '11 earlier digests', '3 fork state']
  )
  assert.equal(photos({ root: undefined, metadata: entries({ digests: '12' }) }).trees, [])
})

test('the claim of an update that may still commit is not released', () => {
  assert.equal(
    [1, 2, 3].map((sequence) => isReleasable(ofName(sequence), photos())),
    [true, true, false]
  )
  assert.is(isReleasable({ ...ofName(1), id: UPLOAD }, photos()), false, 'the claim of another name')
})

test('nothing is released of a forked name, or of one whose loss is not accepted', () => {
  const damaged = (value: string) => ({ metadata: entries({ damaged: value }) })
  assert.is(isReleasable(ofName(1), photos({}, [record([])])), false)
  assert.is(isReleasable(ofName(1), photos(damaged('1'))), false)
  assert.is(isReleasable(ofName(1), photos(damaged('accepted'))), true)
  assert.is(isReleasable(ofName(1), photos({ ...damaged('1'), root: undefined })), true)
})

test("an upload's claim is released only once its pin no longer relies on it", () => {
  const metadata = entries({ past: EARLIER_UPLOAD, pin: '1', uploads: UPLOAD })
  const releasable = (pin: ReturnType<typeof photos>) =>
    [UPLOAD, EARLIER_UPLOAD, 'c'.repeat(64)].map((id) => isReleasable(ofUpload(id), pin))
  assert.equal(releasable(photos({ metadata })), [false, true, false])
  assert.equal(releasable(photos({ metadata, root: undefined })), [true, true, false])
})

test('a claim is abandoned if it is for the next record, and orphaned if no record accounts for it', () => {
  const kindsIn = (name: ReturnType<typeof photos> | undefined) =>
    [2, 3, 4].map((sequence) => leakKindOf(ofName(sequence), name))
  assert.equal(kindsIn(photos()), ['unreleased', 'abandoned', undefined])
  assert.equal(kindsIn(photos({ root: undefined })), ['unreleased', 'abandoned', 'orphaned'])
  assert.equal(kindsIn(photos({ lifetimeMs: DAY_MS })), ['unreleased', undefined, undefined])
  assert.equal(kindsIn(photos({ root: undefined }, [record([])])), [undefined, undefined, undefined])
  assert.equal(kindsIn(undefined), ['orphaned', 'orphaned', 'orphaned'])
  const pin = photos({ metadata: entries({ pin: '1', uploads: UPLOAD }) })
  assert.is(leakKindOf(ofUpload(UPLOAD), pin), 'orphaned', 'no nomination may end the claims of a live pin')
})

test("a name's tombstones have its horizon, and leave out what it retains", () => {
  const { sequence, except, live } = leakTombstones({ ref: PHOTOS_ID, claim: ofName(1), keys: [] }, photos())
  assert.equal(
    { sequence, except: except.map(String), live },
    { sequence: 2, except: ['2', '1'], live: false }
  )
})

test('a claim is leaked only if the last sweep has suspected one that is as recent', () => {
  const history = { dueMs: 0, suspects: new Map([['photos', 5]]) }
  assert.is(wasSuspected(history, { claimant: 'photos', sequence: 5 }), true)
  assert.is(wasSuspected(history, { claimant: 'photos', sequence: 6 }), false)
  assert.is(wasSuspected(history, { claimant: 'music', sequence: 0 }), false)
})

test('sweeps are weekly, and daily while they find something, within 2 % of a core', () => {
  assert.is(sweepDelayMs(WEEK_MS, { durationMs: 1_000, isClean: true }), WEEK_MS)
  assert.is(sweepDelayMs(WEEK_MS, { durationMs: 1_000, isClean: false }), DAY_MS)
  assert.is(sweepDelayMs(WEEK_MS, { durationMs: DAY_MS / 25, isClean: false }), 3 * DAY_MS)
  const history = { dueMs: 2 * WEEK_MS, suspects: new Map() }
  assert.equal(
    [0, WEEK_MS, 2 * WEEK_MS].map((nowMs) => isSweepDue(history, nowMs, WEEK_MS)),
    [true, false, true],
    'the first clock has been set back'
  )
})

test('the filter has every key that was added, and hardly any other', () => {
  const keys = Array.from(
    { length: 20_000 },
    (_, i) => `1220${toHex(sha256(Buffer.from(`${i}`)))}` as BlockKey
  )
  const filter = createKeyFilter(1)
  const added = keys.splice(0, 10_000)
  for (const key of added) filter.add(key)
  assert.ok(added.every(filter.mayHave))
  assert.ok(keys.filter(filter.mayHave).length < 5)
})

test.run()
