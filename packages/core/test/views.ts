import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../src/base/block.ts'
import { coreStep } from '../src/core.ts'
import type { Core } from '../src/types.ts'
import { mirrorContext, refContext, surveyContext, viewOf } from '../src/views.ts'
import { meet, newCore, receive } from './support/core.ts'
import { peer } from './support/data.ts'

const contexts = suite('views')
const ownTally = (core: Core, nowMs: number, without: PeerId[] = []) =>
  surveyContext(core, nowMs).tallyOf(without)

contexts('a node with only a join address waits a limited time before it votes alone', () => {
  const one = newCore()
  assert.not.ok(refContext(one, 0).isIsolated, 'alone on purpose')
  coreStep(one, { type: 'join', addresses: ['/ip4/10.0.0.9/tcp/4001'] }, 0)
  assert.ok(refContext(one, 0).isIsolated)
  assert.ok(refContext(one, 29_999).isIsolated)
  assert.not.ok(refContext(one, 30_000).isIsolated)
  meet(one, 1)
  assert.not.ok(refContext(one, 0).isIsolated, 'one was met')
})

contexts('audits see a member as alive until its death is reported', () => {
  const one = newCore()
  assert.not.ok(viewOf(one, 0).isOnline(peer(1)), 'unknown')
  meet(one, 1)
  assert.ok(viewOf(one, 0).isOnline(peer(1)))
  receive(one, 2, { type: 'news', rumours: [{ type: 'dead', id: peer(1), incarnation: 0 }] })
  assert.not.ok(viewOf(one, 0).isOnline(peer(1)))
})

contexts('the mirror view has no record of an unknown ref, and the tally counts local blocks', () => {
  const one = newCore()
  assert.is(mirrorContext(one, 0).bestOf('ab'.repeat(32)), undefined)
  assert.is(ownTally(one, 0).blocks, 0)
  coreStep(one, { type: 'summaries', summaries: [summary] }, 0)
  assert.is(ownTally(one, 0).blocks, 2)
})

contexts('an under-replication report is cached for a second per placement; a healthy one never is', () => {
  const one = newCore()
  const put = (slot: number, replicas: number) =>
    coreStep(one, { type: 'summaries', summaries: [{ ...summary, slot, replicas }] }, 0)
  put(1, 1)
  assert.equal([ownTally(one, 0).blocks, ownTally(one, 0).short], [2, []])
  put(2, 3)
  assert.is(ownTally(one, 0).blocks, 4)
  put(3, 3)
  assert.is(ownTally(one, 999).blocks, 4)
  assert.is(ownTally(one, 999, [peer(5)]).blocks, 6, 'a what-if query bypasses the cache')
  assert.is(ownTally(one, 1_000).blocks, 6)
  put(4, 3)
  meet(one, 1)
  assert.is(ownTally(one, 1_001).short[0]?.copies, 1)
  assert.is(ownTally(one, 1_001).blocks, 8)
})

const summary = { slot: 1, replicas: 3, fingerprint: 'ab'.repeat(16), blocks: 2, bytes: 20 }

contexts.run()
