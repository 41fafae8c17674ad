import { deadline, type Gossip, leftStatement, members, type Rumour } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  alive,
  answer,
  context,
  NO_DIGEST,
  peer,
  sealOf,
  sent,
  signed
} from '../support/membership-harness.ts'

const OTHERS = ['a', 'b', 'c', 'd']
const suspect = (id: string, accuser: string): Rumour => ({
  type: 'suspect',
  id: peer(id),
  incarnation: 0,
  accuser: peer(accuser)
})

const membership = suite('membership')

membership('after a stall, discards probes, extends suspicions and lowers its local health', () => {
  const self = context(OTHERS)
  self.receive('a', { type: 'news', rumours: [suspect('b', 'a')] })
  const dueMs = self.state.suspicions.get(peer('b'))?.dueMs ?? 0
  while (self.state.probing.probes.size === 0) self.runTo(self.nowMs + 10)
  const health = self.state.health
  const lateMs = 10_000
  const appointed = deadline(self.state)
  self.nowMs = appointed + lateMs
  const actions = self.on({ type: 'tick' })
  assert.ok(actions.some(({ type }) => type === 'log'))
  assert.is(self.state.suspicions.get(peer('b'))?.dueMs, dueMs + lateMs)
  assert.is(self.state.health, health + 1)
  assert.is(self.member('b')?.state, 'suspect')
  for (const name of ['a', 'c', 'd']) assert.is(self.member(name)?.state, 'alive')
  assert.ok(deadline(self.state) > self.nowMs)
})

membership('detects a stall on any event, once', () => {
  const self = context(OTHERS)
  self.on({ type: 'join', addresses: ['/x'] })
  self.nowMs = deadline(self.state) + 5_000
  const actions = self.receive('a', { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] })
  assert.ok(actions.some(({ type }) => type === 'log'))
  assert.is(self.on({ type: 'tick' }).filter(({ type }) => type === 'log').length, 0)
})

membership('announces changed metadata with a new incarnation, and ignores a no-op', () => {
  const self = context(OTHERS)
  self.on({ type: 'describe', metadata: { full: true } })
  assert.is(self.member('me')?.incarnation, 1)
  assert.is(self.member('me')?.full, true)
  assert.equal(self.on({ type: 'describe', metadata: { full: true, capacity: 1 } }), [])
  const reported = sent(self.runTo(1_000), 'news').flatMap(({ message }) => message.rumours)
  assert.ok(reported.some((rumour) => rumour.type === 'metadata' && rumour.member.full))
})

membership('announces leaving, then sends a signed departure and goes silent', () => {
  const self = context(OTHERS)
  self.on({ type: 'leave' })
  assert.equal([self.member('me')?.state, self.member('me')?.incarnation], ['leaving', 1])
  assert.equal(self.on({ type: 'leave' }), [])
  const farewells = sent(self.on({ type: 'left-now' }), 'news')
  assert.equal(farewells.map(({ to }) => to).sort(), OTHERS)
  const [left] = farewells[0]?.message.rumours ?? []
  assert.is(left?.type, 'left')
  if (left?.type === 'left') {
    assert.is(left.incarnation, 2)
    assert.equal(left.signature, sealOf('me', leftStatement(peer('me'), 2)))
  }
  assert.is(deadline(self.state), Number.POSITIVE_INFINITY)
  assert.equal(self.on({ type: 'tick' }), [])
  assert.equal(self.receive('a', { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] }), [])
})

membership('rate-limits persisting the member list', () => {
  const self = context(OTHERS)
  const retains: string[][] = []
  for (let i = 0; i < 100; i++) {
    const metadata = signed({ ...alive('a', i + 1), addresses: [`/dns/${i}`] })
    self.receive('a', { type: 'news', rumours: [{ type: 'metadata', member: metadata }] })
    const actions = self.runTo(self.nowMs + 1_000)
    answer(self, actions, OTHERS)
    for (const action of actions) {
      if (action.type === 'persist-members') retains.push(action.members.map(({ id }) => id).sort())
    }
  }
  assert.ok(retains.length >= 3 && retains.length <= 5, `${retains.length} in 100 s`)
  assert.equal(retains.at(-1), OTHERS)
})

membership('persists the first peer at once, and again soon when the count doubles', () => {
  const self = context()
  const kept = (untilMs: number) =>
    self
      .runTo(untilMs)
      .flatMap((action) => (action.type === 'persist-members' ? [action.members.length] : []))
  self.on({ type: 'describe', metadata: { capacity: 7 } })
  assert.equal(kept(5_000), [0])
  self.receive('a', { type: 'news', rumours: [{ type: 'metadata', member: alive('a') }] })
  assert.equal(kept(5_000), [1], 'the node may be killed at any moment')
  for (const name of ['b', 'c', 'd']) {
    self.receive(name, { type: 'news', rumours: [{ type: 'metadata', member: alive(name) }] })
  }
  assert.equal(kept(7_000), [4], 'the first peer may be undialable')
  assert.is(kept(100_000).length, 1, 'and once more at the regular time')
})

membership('persists a new peer before it stops, without waiting for the regular time', () => {
  const self = context()
  const stop = () =>
    self
      .on({ type: 'stopping' })
      .flatMap((one) => (one.type === 'persist-members' ? [one.members.length] : []))
  for (const name of ['a', 'b']) {
    self.runTo(self.nowMs + 100)
    self.receive(name, { type: 'news', rumours: [{ type: 'metadata', member: alive(name) }] })
  }
  assert.equal(stop(), [2])
  assert.equal(stop(), [])
})

membership('limits each peer to a hundred messages a second', () => {
  const self = context(OTHERS)
  const ping: Gossip = { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] }
  self.nowMs = 500
  const acks = () => sent(self.receive('y', ping), 'ack').length
  let answered = 0
  for (let i = 0; i < 1_000; i++) answered += acks()
  assert.is(answered, 100)
  assert.is(sent(self.receive('z', ping), 'ack').length, 1)
  self.nowMs = 1_000
  assert.is(acks(), 1)
})

membership('excludes dead members from sync after half of forgetMs, then drops them from the table', () => {
  const forgetMs = 1_000_000
  const self = context(['a', 'b'], { forgetMs })
  self.receive('a', { type: 'news', rumours: [{ type: 'dead', id: peer('b'), incarnation: 0 }] })
  const step = (untilMs: number) => {
    while (self.nowMs < untilMs) answer(self, self.runTo(self.nowMs + 100), ['a'])
  }
  step(450_000)
  assert.is(self.state.table.known.get(peer('b'))?.quiet, false)
  step(600_000)
  assert.is(self.state.table.known.get(peer('b'))?.quiet, true)
  step(1_100_000)
  assert.equal(
    members(self.state).map(({ id }) => id),
    ['me', 'a']
  )
})

membership('pushes a fresh rumour within 250 ms, then stops', () => {
  const quiet = context(OTHERS)
  for (let i = 0; i < 100; i++) answer(quiet, quiet.runTo(quiet.nowMs + 100), OTHERS)
  assert.is(quiet.state.rumours.size, 0)
  quiet.on({ type: 'describe', metadata: { full: true } })
  assert.ok(sent(quiet.runTo(quiet.nowMs + 250), 'news').length >= 3)
  for (let i = 0; i < 50; i++) answer(quiet, quiet.runTo(quiet.nowMs + 100), OTHERS)
  assert.is(quiet.state.rumours.size, 0)
  assert.is(quiet.state.newsDueMs, Number.POSITIVE_INFINITY)
})

membership.run()
