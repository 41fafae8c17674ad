import { deadline, type MembershipAction } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { answer, type Context, context, NO_DIGEST, peer, sent } from '../support/membership-harness.ts'

const probe = suite('probe')
const OTHERS = ['a', 'b', 'c', 'd']

/** Runs to the first ping, then until 100 ms after its indirect probes start. */
function unanswered(self: Context) {
  let requested: MembershipAction[] = []
  while (sent(requested, 'ping').length === 0)
    requested = self.runTo(Math.max(deadline(self.state), self.nowMs))
  const target = sent(requested, 'ping')[0]?.to ?? peer('')
  const startMs = self.nowMs
  const later = self.runTo(startMs + 500)
  const rest = OTHERS.filter((name) => name !== target)
  return { requested, later, target, rest, endMs: startMs + 1_000 }
}

probe('probes every member once per round, in random order', () => {
  const self = context(OTHERS)
  const rounds: string[] = []
  for (let round = 0; round < 20; round++) {
    const requested: string[] = []
    while (requested.length < 4) {
      const actions = self.runTo(self.nowMs + 100)
      requested.push(...sent(actions, 'ping').map(({ to }) => to))
      answer(self, actions, OTHERS)
    }
    if (round > 0) assert.equal(requested.toSorted(), OTHERS) // members that join during a round come late
    rounds.push(requested.join())
  }
  assert.ok(new Set(rounds).size > 5)
  assert.is(self.state.suspicions.size, 0)
})

probe('sends three indirect probes and a second ping, then suspects the target', () => {
  const self = context(OTHERS)
  const { requested, later, target, rest, endMs } = unanswered(self)
  assert.equal(sent(requested, 'probe'), [])
  const helpers = sent(later, 'probe')
  assert.equal(
    helpers.map(({ to }) => to).sort(),
    OTHERS.filter((name) => name !== target)
  )
  assert.ok(helpers.every(({ message }) => message.target === target))
  assert.ok(sent(later, 'ping').some(({ to }) => to === target))
  assert.is(self.member(target)?.state, 'alive')
  answer(self, later, rest)
  self.runTo(endMs)
  assert.is(self.member(target)?.state, 'suspect')
})

probe('adds an indirect probe each time the network triples beyond a hundred', () => {
  const requestOf = (members: number): number => {
    const self = context(Array.from({ length: members - 1 }, (_, i) => `m${i}`))
    let requested: MembershipAction[] = []
    while (sent(requested, 'ping').length === 0)
      requested = self.runTo(Math.max(deadline(self.state), self.nowMs))
    return sent(self.runTo(self.nowMs + 500), 'probe').length
  }
  assert.equal([100, 250, 800].map(requestOf), [3, 4, 5])
})

probe('accepts an indirect ack', () => {
  const self = context(OTHERS)
  const { later, target, rest, endMs } = unanswered(self)
  const [ask] = sent(later, 'probe')
  assert.ok(ask)
  const { seq } = ask.message
  self.receive(ask.to, { type: 'probed', seq, reached: true })
  answer(self, later, rest)
  self.runTo(endMs)
  assert.is(self.member(target)?.state, 'alive')
})

probe('ignores acks from the wrong member or with the wrong sequence, and other messages', () => {
  const self = context(OTHERS)
  const { later, target, rest, endMs } = unanswered(self)
  const [ask] = sent(later, 'probe')
  assert.ok(ask)
  const { seq } = ask.message
  const stranger = rest[0] ?? ''
  self.receive(stranger, { type: 'ack', seq, digest: NO_DIGEST, rumours: [] })
  self.receive('stranger', { type: 'probed', seq, reached: true })
  self.receive(target, { type: 'ack', seq: (seq + 77) >>> 0, digest: NO_DIGEST, rumours: [] })
  self.receive(target, { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] })
  self.receive(target, { type: 'news', rumours: [] })
  self.runTo(endMs)
  assert.is(self.member(target)?.state, 'suspect')
})

probe('acks a ping, and answers an indirect probe with an ack or a timely nack', () => {
  const self = context(OTHERS)
  const [ack] = sent(self.receive('a', { type: 'ping', seq: 5, digest: NO_DIGEST, rumours: [] }), 'ack')
  assert.is(ack?.to, 'a')
  assert.is(ack?.message.seq, 5)
  const [first] = sent(self.receive('a', { type: 'probe', seq: 6, target: peer('b'), rumours: [] }), 'ping')
  assert.is(first?.to, 'b')
  const seq = first?.message.seq ?? 0
  const received = sent(self.receive('b', { type: 'ack', seq, digest: NO_DIGEST, rumours: [] }), 'probed')
  assert.equal(
    received.map(({ to, message }) => [to, message.seq, message.reached]),
    [['a', 6, true]]
  )
  self.receive('a', { type: 'probe', seq: 7, target: peer('c'), rumours: [] })
  const nack = sent(self.runTo(self.nowMs + 399), 'probed')
  assert.equal(
    nack.map(({ to, message }) => [to, message.seq, message.reached]),
    [['a', 7, false]]
  )
})

probe('probes at once when a connection closes, without suspecting', () => {
  const self = context(OTHERS)
  const requested = self.on({ type: 'disconnected', peer: peer('c') })
  assert.equal(
    sent(requested, 'ping').map(({ to }) => to),
    ['c']
  )
  assert.is(self.member('c')?.state, 'alive')
  answer(self, requested, ['c'])
  for (let i = 0; i < 20; i++) answer(self, self.runTo(self.nowMs + 100), OTHERS)
  assert.is(self.member('c')?.state, 'alive')
})

probe('lowers its probe rate to the limit when all are silent, and recovers', () => {
  const self = context(OTHERS)
  self.runTo(60_000)
  assert.is(self.state.health, 7)
  const back = context(OTHERS)
  back.state.health = 7
  for (let i = 0; i < 500; i++) answer(back, back.runTo(back.nowMs + 100), OTHERS)
  assert.is(back.state.health, 0)
})

probe('keeps its probe rate when helpers send nacks', () => {
  const self = context(OTHERS)
  const { later, rest, endMs } = unanswered(self)
  for (const { to, message } of sent(later, 'probe')) {
    self.receive(to, { type: 'probed', seq: message.seq, reached: false })
  }
  answer(self, later, rest)
  self.runTo(endMs)
  assert.is(self.state.suspicions.size, 1)
  assert.is(self.state.health, 0)
})

probe('pings one dead member every few seconds', () => {
  const self = context(['a'])
  self.receive('a', { type: 'news', rumours: [{ type: 'dead', id: peer('a'), incarnation: 0 }] })
  const tried = self.runTo(20_000)
  assert.ok(sent(tried, 'ping').length >= 3)
  assert.ok(tried.some((action) => action.type === 'dial' && action.peer === 'a'))
  assert.is(self.member('a')?.state, 'dead')
})

probe.run()
