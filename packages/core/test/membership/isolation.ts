import type { MembershipAction } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { recordRequest } from '../../src/membership/isolation.ts'
import { answer, type Context, context, peer, sent } from '../support/membership-harness.ts'

const OTHERS = ['a', 'b', 'c', 'd', 'e', 'f']

/** Only the responsive members answer probes. Returns all actions. */
function runFor(self: Context, ms: number, responsive: string[]): MembershipAction[] {
  const all: MembershipAction[] = []
  for (const untilMs = self.nowMs + ms; self.nowMs < untilMs;) {
    const actions = self.runTo(self.nowMs + 100)
    all.push(...actions, ...answer(self, actions, responsive))
  }
  return all
}

function withRequest(others = OTHERS): Context {
  const self = context(others)
  runFor(self, 10_000, others)
  recordRequest(self.state, self.nowMs)
  return self
}

const deadOf = (self: Context) => OTHERS.filter((name) => self.member(name)?.state === 'dead')

const isolation = suite('isolation')

isolation('a silent majority is dead after nine seconds, and no rumour reports that', () => {
  const self = withRequest()
  runFor(self, 8_900, ['a', 'b'])
  assert.equal(deadOf(self), [])
  const later = runFor(self, 4_100, ['a', 'b'])
  assert.equal(deadOf(self), ['c', 'd', 'e', 'f'])
  const told = [...sent(later, 'news'), ...sent(later, 'ping')].filter(({ to }) => to === 'a')
  assert.ok(told.length > 0)
  assert.not(told.some(({ message }) => message.rumours.some(({ type }) => type === 'dead')))
})

isolation('a silent minority gets the whole suspicion timeout', () => {
  const self = withRequest()
  runFor(self, 13_000, ['a', 'b', 'c'])
  assert.equal(deadOf(self), [])
})

isolation('the verdict waits for a request', () => {
  const self = context(['a'])
  runFor(self, 11_000, [])
  assert.equal(deadOf(self), [])
  recordRequest(self.state, self.nowMs)
  runFor(self, 100, [])
  assert.equal(deadOf(self), ['a'])
})

isolation('a member whose messages arrive is not silent, although its acks are late', () => {
  const self = withRequest(['a'])
  for (let seconds = 0; seconds < 12; seconds += 4) {
    runFor(self, 4_000, [])
    self.receive('a', { type: 'news', rumours: [] })
  }
  assert.is(self.member('a')?.state, 'suspect')
})

isolation('near members that have closed their connections are dead after five seconds', () => {
  const self = withRequest(['a', 'b'])
  for (const name of ['a', 'b']) self.on({ type: 'disconnected', peer: peer(name) })
  runFor(self, 5_000, [])
  assert.equal(deadOf(self), ['a', 'b'])
})

isolation.run()
