import { type RefRecord, signRef } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { onRefEvent } from '../../src/refs/refs.ts'
import type { Refs } from '../../src/refs/state.ts'
import { become, peer } from '../support/data.ts'
import { cryptoOf, OWNER } from '../support/refs.ts'
import {
  contextOf,
  draft,
  draftOf,
  outcome,
  perform,
  propose,
  set,
  start,
  tick,
  type World,
  world
} from '../support/refs-world.ts'

const voting = suite('ref voter')

voting('no vote is sent, and no caller answered, before the write is durable', () => {
  const at = world(3)
  set(at, 0, 1)
  const record = draft(at, 0, 2) as RefRecord
  at.slowDisk = true
  at.sent.length = 0
  propose(at, 0, record)
  assert.ok(at.sent.includes('ref-propose'), 'all write at once')
  assert.is(at.waiting.length, 3)
  const [own, ...others] = at.waiting.splice(0)
  assert.not(at.sent.includes('ref-vote'))
  for (const done of others) done()
  assert.is(at.sent.filter((type) => type === 'ref-vote').length, 2)
  assert.is(outcome(at), undefined, 'a majority has it, and who made it has not')
  own?.()
  assert.is(outcome(at), 'acknowledged')
})

voting('the first record under a node key is durable before it is proposed', () => {
  const at = world(3)
  const want = { owner: peer(0), name: 'mine', root: Uint8Array.of(1) }
  const record = draftOf(at, 0, want) as RefRecord
  at.slowDisk = true
  at.sent.length = 0
  propose(at, 0, record)
  assert.equal(at.sent, [])
  at.slowDisk = false
  at.waiting.shift()?.()
  assert.is(outcome(at), 'acknowledged')
})

voting('an update whose local write fails is not reported as committed', () => {
  const at = world(3)
  set(at, 0, 1)
  const record = draft(at, 0, 2) as RefRecord
  at.failing = new Set([0])
  assert.is(propose(at, 0, record), 'failed')
  at.failing.clear()
  assert.is(propose(at, 0, record), 'acknowledged', 'others have it, and whoever tries again finishes it')
})

voting('a rolled-back voter does not vote twice', () => {
  const at = world(3)
  set(at, 0, 1)
  const old = [...(at.states[1]?.values() ?? [])]
  const record = draft(at, 0, 2) as RefRecord
  const rival = signRef({ ...record, root: Uint8Array.of(9) }, cryptoOf(OWNER))
  assert.is(propose(at, 0, record), 'acknowledged')
  at.refs[1] = start(1, 1, old)
  at.down = new Set([0])
  propose(at, 1, rival)
  for (let i = 0; i < 20; i++) tick(at, 500)
  assert.is.not(outcome(at), 'acknowledged')
  at.down.clear()
  assert.is(set(at, 0, 3), 'acknowledged')
  assert.is(set(at, 0, 4), 'acknowledged')
})

voting('a rolled-back voter does not vote twice after another restart either', () => {
  const at = world(3)
  set(at, 0, 1)
  const old = [...(at.states[1]?.values() ?? [])]
  const voter = at.voters[1]
  at.refs[1] = start(1, 2, old, at.voters[1])
  assert.is(set(at, 0, 2), 'acknowledged')
  const record = draft(at, 0, 3) as RefRecord
  const rival = signRef({ ...record, root: Uint8Array.of(9) }, cryptoOf(OWNER))
  at.down = new Set([2])
  assert.is(propose(at, 0, record), 'acknowledged')
  at.down = new Set([0])
  at.voters[1] = voter
  for (const boot of [2, 3, 4]) {
    at.refs[1] = start(1, boot, old, at.voters[1])
    propose(at, 2, rival)
    for (let i = 0; i < 20; i++) tick(at, 500)
    assert.is.not(outcome(at), 'acknowledged', `start ${boot}`)
  }
  at.down.clear()
  for (let i = 0; i < 4; i++) tick(at, 1_000)
  assert.is(set(at, 0, 4), 'acknowledged')
  assert.is(set(at, 0, 5), 'acknowledged')
  at.refs[1] = start(1, 5, [...(at.states[1]?.values() ?? [])], at.voters[1])
  at.down = new Set([0])
  for (const ms of [0, 250]) tick(at, ms)
  set(at, 2, 6)
  for (let i = 0; i < 4; i++) tick(at, 250)
  assert.is(outcome(at), 'acknowledged', 'what it voted for since then is on its disk')
})

/** Counts each node's writes during `work`, including the delayed ones. */
function writesOf(at: World, work: () => void): number[] {
  const before = at.writes.slice()
  work()
  tick(at, 250)
  tick(at, 5_000)
  return at.writes.map((count, n) => count - (before[n] as number))
}

voting(
  'a new name costs at most three writes per voter and one more on the proposer; an update costs one',
  () => {
    const at = world(3)
    const atMost = (most: number[], work: () => void) => {
      const writes = writesOf(at, work)
      assert.ok(
        writes.every((count, n) => count >= 1 && count <= (most[n] as number)),
        `${writes} writes, at most ${most}`
      )
    }
    atMost([4, 3, 3], () => assert.is(set(at, 0, 1), 'acknowledged')) // one is for its confirmation
    const updates = () => {
      for (let root = 2; root < 12; root++) assert.is(set(at, 0, root), 'acknowledged')
    }
    atMost([11, 11, 11], updates) // learned receipts go into the next write
  }
)

voting('a single voter writes an update once', () => {
  const at = world(1)
  set(at, 0, 1)
  tick(at, 5_000)
  assert.equal(
    writesOf(at, () => assert.is(set(at, 0, 2), 'acknowledged')),
    [1]
  )
})

voting('a commit survives all nodes crashing before they store the receipts', () => {
  const at = world(3)
  set(at, 0, 1)
  tick(at, 5_000)
  assert.is(set(at, 0, 2), 'acknowledged')
  at.refs = at.states.map((states, n) => start(n, 2, [...states.values()], at.voters[n]))
  const id = [...(at.states[1] as Map<string, Uint8Array>).keys()][0] as string
  at.reported.length = 0
  const ask = { type: 'ref-read', request: 4, id, latest: false } as const
  perform(at, 1, onRefEvent(at.refs[1] as Refs, contextOf(at), ask))
  const [reported] = at.reported.filter(({ type }) => type === 'ref-read-finished')
  assert.equal(reported?.type === 'ref-read-finished' && reported.entry.best?.record.root, Uint8Array.of(2))
})

voting('a request repeated during the write of a vote causes no second write', () => {
  const at = world(3)
  set(at, 0, 1)
  const record = draft(at, 0, 2) as RefRecord
  const before = at.writes.slice()
  at.slowDisk = true
  propose(at, 0, record)
  for (let i = 0; i < 6; i++) tick(at, 500)
  assert.equal(
    at.writes.map((count, n) => count - (before[n] as number)),
    [1, 1, 1]
  )
})

voting('a new name waits for no dead voter', () => {
  const at = world(3)
  become(at.holders, 2, { state: 'dead' })
  at.down = new Set([2])
  assert.is(set(at, 0, 1), 'acknowledged')
})

voting.run()
