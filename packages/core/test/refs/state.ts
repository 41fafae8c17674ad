import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeEntry } from '../../src/refs/rules/entry.ts'
import {
  type LoopbackContext,
  mergePeerEntry,
  mergePushedEntry,
  persist,
  type Refs,
  sendTo
} from '../../src/refs/state.ts'
import { peer } from '../support/data.ts'
import { PHOTOS_ID, record, voted } from '../support/refs.ts'
import { start, world } from '../support/refs-world.ts'

const state = suite('ref state')

const first = record([], { electorate: [peer(0), peer(1), peer(2)] })
const reported = writeEntry({
  id: PHOTOS_ID,
  best: voted(first, peer(0), peer(1)),
  rivals: [],
  forks: []
})

function stage(count: number): LoopbackContext {
  const { holders, nowMs } = world(count)
  return { holders, nowMs, isIsolated: false, isStarting: false, receive: () => [] }
}

state('a record from a peer is learned, and announced once', () => {
  const refs: Refs = start(0, 1, [])
  assert.equal(
    mergePeerEntry(refs, stage(3), PHOTOS_ID, reported).map(({ type }) => type),
    ['ref-changed']
  )
  assert.equal(mergePeerEntry(refs, stage(3), PHOTOS_ID, reported), [])
  assert.equal(mergePeerEntry(refs, stage(3), PHOTOS_ID, { records: [] }), [])
})

state('a pushed ref is stored by its learners only', () => {
  const learner = start(0, 1, [])
  const after = { type: 'taken', to: peer(1), token: 7 } as const
  const kept = mergePushedEntry(learner, stage(3), reported, after).filter(
    ({ type }) => type === 'persist-ref'
  )
  assert.is(kept.length, 1)
  assert.equal([...learner.afterPersist.values()], [after])
  const others = Array.from({ length: 20 }, (_, n) => start(n + 3, 1, []))
  const all = others.flatMap((one) =>
    mergePushedEntry(one, stage(23), reported, after).map(({ type }) => type)
  )
  assert.ok(all.filter((type) => type === 'persist-ref').length < others.length)
})

state('a message to oneself is delivered at once, and others are sent', () => {
  const refs = start(0, 1, [])
  const received: string[] = []
  const receive = (from: string) => {
    received.push(from)
    return []
  }
  const at: LoopbackContext = { ...stage(3), receive }
  const message = { type: 'ref-push-ack', token: 1 } as const
  assert.equal(sendTo(refs, at, peer(0), message), [])
  assert.equal(received, [peer(0)])
  assert.equal(sendTo(refs, at, peer(1), message), [{ type: 'send', to: peer(1), message }])
})

state('each write has its own token', () => {
  const refs = start(0, 1, [])
  mergePeerEntry(refs, stage(3), PHOTOS_ID, reported)
  const [held] = [...refs.table.read.values()]
  assert.ok(held !== undefined)
  const tokens = [persist(refs, held), persist(refs, held)]
    .flat()
    .map((one) => one.type === 'persist-ref' && one.token)
  assert.is(new Set(tokens).size, 2)
})

state.run()
