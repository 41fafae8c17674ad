import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { electorateOf } from '../../src/refs/electorates.ts'
import type { RefMessage } from '../../src/refs/messages.ts'
import { bestRef, onRefEvent, onRefMessage, refsDeadline } from '../../src/refs/refs.ts'
import type { Refs } from '../../src/refs/state.ts'
import { become, peer } from '../support/data.ts'
import { PHOTOS_ID } from '../support/refs.ts'
import { contextOf, set, start, tick, world } from '../support/refs-world.ts'

const suiteOfRefs = suite('ref protocol')

suiteOfRefs('an update commits, and every node reads it', () => {
  const at = world(3)
  assert.is(set(at, 0, 1), 'acknowledged')
  assert.is(set(at, 0, 2), 'acknowledged')
  assert.is(set(at, 2, 3), 'acknowledged')
  for (const refs of at.refs) {
    const [held] = [...refs.table.stored.values()]
    assert.is(held?.entry.best?.record.sequence, 3)
  }
})

suiteOfRefs('messages with invalid signatures are dropped', () => {
  const at = world(3)
  const context = contextOf(at)
  const junk: RefMessage = {
    type: 'ref-push',
    token: 1,
    entry: { records: [{ record: new Uint8Array(99), receipts: [] }] }
  }
  assert.equal(onRefMessage(at.refs[0] as Refs, context, peer(1), junk), [])
  assert.ok(refsDeadline(at.refs[0] as Refs) > 0)
})

suiteOfRefs('a restarted node loads its refs and votes', () => {
  const at = world(3)
  assert.is(set(at, 0, 1), 'acknowledged')
  tick(at, 5_000) // the write-back of the others' receipts
  const again = start(1, 2, [...(at.states[1]?.values() ?? [])])
  const [id, held] = [...again.table.stored][0] ?? []
  assert.is(bestRef(again, id ?? '')?.sequence, 1)
  assert.is(held?.ballot.vote?.sequence, 1)
})

suiteOfRefs('no state remains of refs carried elsewhere, or of nodes that have left', () => {
  const at = world(5)
  const outside = at.refs.findIndex(({ table }) => {
    return !electorateOf(at.holders, PHOTOS_ID, 3).includes(table.self)
  })
  const refs = at.refs[outside] as Refs
  assert.is(set(at, outside, 1), 'acknowledged')
  assert.is(refs.committedHere.size, 1)
  for (let i = 0; i < 5; i++) tick(at, 1_000)
  assert.equal([refs.table.stored.size, refs.committedHere.size], [0, 0])

  const voter = at.refs.find(({ antiEntropy }) => antiEntropy.shared.size > 1) as Refs
  const [gone] = [...voter.antiEntropy.shared.keys()] as [PeerId]
  become(at.holders, Number(gone.slice(5)), { state: 'left' })
  tick(at, 2_000)
  assert.not(voter.antiEntropy.shared.has(gone))
})

suiteOfRefs('a listing waits longer for distant nodes', () => {
  const at = world(3)
  const hasEnded = () => at.reported.some(({ type }) => type === 'refs-listed')
  // Its requests are not delivered.
  onRefEvent(
    at.refs[0] as Refs,
    { ...contextOf(at), slackMs: 10_000 },
    { type: 'ref-list', request: 1, owner: undefined }
  )
  tick(at, 10_000)
  assert.not(hasEnded())
  tick(at, 5_000)
  assert.ok(hasEnded())
})

suiteOfRefs.run()
