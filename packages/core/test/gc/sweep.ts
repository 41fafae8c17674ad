import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { allEnded, createSweep, noteFound, recordAgreement } from '../../src/gc/sweep.ts'
import { keyIn } from '../support/data.ts'

const sweeping = suite('sweep')

sweeping('blocks queried together share one record of agreement, which expires', () => {
  const sweep = createSweep()
  const copies = [1, 2, 3].map((i) => ({ key: keyIn(i), replicas: 3, claims: [] }))
  noteFound(sweep, { token: 1, copies, next: undefined }, 0)
  const [a, b, c] = [...allEnded(sweep)]
  assert.ok(a && b && c)
  const note = (blocks: (typeof a)[], id: string, nowMs: number): void =>
    recordAgreement(blocks, id as PeerId, { nowMs, freshMs: 100 })
  note([a, b], 'first', 0)
  note([a, b, c], 'second', 50)
  note([a], 'second', 60)
  assert.equal(
    [a, b, c].map(({ alike }) => alike?.ids),
    [['first', 'second'], ['first', 'second'], ['second']]
  )
  assert.is(a.alike, b.alike)
  note([a, b, c], 'third', 100)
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
