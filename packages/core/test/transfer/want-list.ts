import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createWants,
  dropWant,
  queueWant,
  SHORTAGE_RANKS,
  type Want,
  wakeWants,
  wantsDeadline
} from '../../src/transfer/want-list.ts'
import { keyIn, peer } from '../support/data.ts'

function wantOf(i: number, notBeforeMs: number): Want {
  return {
    key: keyIn(i),
    read: false,
    repair: true,
    replicas: 3,
    size: 1,
    sources: new Set([peer(1)]),
    sinceMs: 0,
    reportedBy: undefined,
    requestedFrom: new Set([peer(1)]),
    pending: new Map(),
    tried: [],
    notBeforeMs,
    resting: false,
    deadlineMs: Number.POSITIVE_INFINITY,
    attempts: 0,
    rank: undefined,
    dueMs: undefined
  }
}

const [ONE_SOURCE, TWO_SOURCES] = [SHORTAGE_RANKS + 1, SHORTAGE_RANKS + 2]

const wants = suite('wants')

wants('delayed repairs become ready on time, in any insertion order', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(50), { maxLength: 80 }), fc.array(fc.nat(60)), (times, attempts) => {
      const all = createWants()
      const each = times.map((ms, i) => wantOf(i, ms))
      for (const known of each) {
        all.byKey.set(known.key, known)
        queueWant(all, known, -1)
      }
      for (const nowMs of [...attempts].sort((a, b) => a - b)) {
        wakeWants(all, nowMs)
        for (const known of each) assert.is(known.rank !== undefined, known.notBeforeMs <= nowMs)
        const left = each.filter(({ notBeforeMs }) => notBeforeMs > nowMs).map((known) => known.notBeforeMs)
        assert.is(wantsDeadline(all), Math.min(Number.POSITIVE_INFINITY, ...left))
      }
    })
  )
})

wants('ignores the stale timer of a rescheduled or dropped want', () => {
  const all = createWants()
  const [sooner, gone] = [wantOf(1, 100), wantOf(2, 100)]
  for (const known of [sooner, gone]) {
    all.byKey.set(known.key, known)
    queueWant(all, known, 0)
  }
  sooner.notBeforeMs = 50
  queueWant(all, sooner, 0)
  dropWant(all, gone)
  wakeWants(all, 60)
  assert.equal([sooner.rank, all.ready[ONE_SOURCE]?.size], [ONE_SOURCE, 1])
  sooner.notBeforeMs = 200
  queueWant(all, sooner, 60)
  wakeWants(all, 100)
  assert.equal([sooner.rank, gone.rank], [undefined, undefined])
  wakeWants(all, 200)
  assert.is(sooner.rank, ONE_SOURCE)
})

wants('another known replica lowers the priority; after a backoff all sources are tried again', () => {
  const all = createWants()
  const known = wantOf(1, 0)
  all.byKey.set(known.key, known)
  queueWant(all, known, 0)
  known.sources.add(peer(2))
  queueWant(all, known, 0)
  assert.equal([all.ready[ONE_SOURCE]?.size, all.ready[TWO_SOURCES]?.size], [0, 1])
  known.resting = true
  known.notBeforeMs = 10
  queueWant(all, known, 0)
  assert.equal([known.rank, known.requestedFrom.size], [undefined, 1])
  wakeWants(all, 10)
  assert.equal([known.rank, known.requestedFrom.size, known.resting], [TWO_SOURCES, 0, false])
})

wants.run()
