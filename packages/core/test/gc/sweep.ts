import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { allUnclaimed, createSweep, recordAgreement, recordFound } from '../../src/gc/sweep.ts'
import { keyIn } from '../support/data.ts'

const sweeping = suite('sweep')

sweeping('blocks queried together share one record of agreement, which expires', () => {
  const sweep = createSweep()
  const copies = [1, 2, 3].map((i) => ({ key: keyIn(i), replicas: 3, claims: [], forMs: 0 }))
  recordFound(sweep, { token: 1, copies, next: undefined }, 0, 0)
  const [a, b, c] = [...allUnclaimed(sweep)]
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

sweeping.run()
