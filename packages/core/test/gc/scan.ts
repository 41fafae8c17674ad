import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import {
  allUnclaimed,
  createScan,
  expediteScan,
  forgetUnclaimed,
  isPageDue,
  postpone,
  recordAgreement,
  recordFound
} from '../../src/gc/scan.ts'
import { CONFIG, keyIn } from '../support/data.ts'

const scanning = suite('scan')

scanning('blocks queried together share one record of agreement, which expires', () => {
  const scan = createScan()
  const copies = [1, 2, 3].map((i) => ({ key: keyIn(i), replicas: 3, claims: [], forMs: 0 }))
  recordFound(scan, { token: 1, copies, next: undefined }, 0, 0)
  const [a, b, c] = [...allUnclaimed(scan)]
  assert.ok(a && b && c)
  const record = (blocks: (typeof a)[], id: string, nowMs: number): void =>
    recordAgreement(blocks, id as PeerId, { nowMs, freshMs: 100 })
  record([a, b], 'first', 0)
  record([a, b, c], 'second', 50)
  record([a], 'second', 60)
  assert.equal(
    [a, b, c].map(({ alike }) => alike?.ids),
    [['first', 'second'], ['first', 'second'], ['second']]
  )
  assert.is(a.alike, b.alike)
  record([a, b, c], 'third', 100)
  assert.equal(
    [a, b, c].map(({ alike }) => alike),
    [
      { sinceMs: 100, ids: ['third'] },
      { sinceMs: 100, ids: ['third'] },
      { sinceMs: 50, ids: ['second', 'third'] }
    ]
  )
})

/** A scan whose first page had all the blocks that may wait in memory, and whose second had another. */
function withBacklog({ isHurried }: { isHurried: boolean }) {
  const scan = createScan()
  const copies = Array.from({ length: LIMITS.endedKnown / 2 }, (_, i) => {
    return { key: keyIn(i % 1_000, i), replicas: 3, claims: [], forMs: 0 }
  })
  if (isHurried) expediteScan(scan, false)
  assert.ok(isPageDue(scan, CONFIG, 0))
  recordFound(scan, { token: 1, copies, next: 1_000 }, 0, CONFIG.collectGraceMs)
  assert.ok(isPageDue(scan, CONFIG, 0))
  const more = [{ key: keyIn(1_000), replicas: 3, claims: [], forMs: 0 }]
  recordFound(scan, { token: 2, copies: more, next: 1_001 }, 0, CONFIG.collectGraceMs)
  return scan
}

scanning('it retains no key of a block that was collected or postponed', () => {
  const scan = withBacklog({ isHurried: true })
  const [first, ...others] = [...allUnclaimed(scan)].map(({ key }) => key)
  for (const [i, key] of others.entries()) (i % 2 === 0 ? forgetUnclaimed : postpone)(scan, key)
  assert.equal([...scan.bySlot.values()], [[first]])
})

scanning('a backlog is listed with pauses, except for gc --now', () => {
  const waiting = withBacklog({ isHurried: false })
  assert.equal([isPageDue(waiting, CONFIG, 0), isPageDue(waiting, CONFIG, 500)], [false, true])
  assert.ok(isPageDue(withBacklog({ isHurried: true }), CONFIG, 0))
})

scanning.run()
