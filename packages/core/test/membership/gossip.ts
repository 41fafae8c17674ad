// limit: 180 s
import { type Gossip, leftStatement, type OnlineMember, type Rumour } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GOSSIP_LIMITS, MEMBER_LIMITS } from '../../src/base/limits.ts'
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

const news = (...rumours: Rumour[]): Gossip => ({ type: 'news', rumours })
const suspect = (id: string, accuser: string, incarnation = 0): Rumour => ({
  type: 'suspect',
  id: peer(id),
  incarnation,
  accuser: peer(accuser)
})
const dead = (id: string, incarnation = 0): Rumour => ({ type: 'dead', id: peer(id), incarnation })

const view = suite('gossip state')
const OTHERS = ['a', 'b', 'c', 'd']

view('accepts metadata of a newer incarnation and reports the change', () => {
  const self = context()
  const first = self.receive('a', news({ type: 'metadata', member: alive('b') }))
  assert.ok(first.some((action) => action.type === 'member' && action.was === undefined))
  const member = signed({ ...alive('b', 1), full: true })
  const next = self.receive('a', news({ type: 'metadata', member }))
  assert.ok(next.some((action) => action.type === 'member' && action.was === 'alive' && action.member.full))
  assert.equal(self.receive('a', news({ type: 'metadata', member: alive('b', 0) })), [])
  assert.equal(self.member('b'), member)
})

view('refutes an accusation with a higher incarnation, and gossips that', () => {
  for (const rumour of [suspect('me', 'a', 3), dead('me', 3)]) {
    const self = context(OTHERS)
    self.receive('a', news(rumour))
    assert.is(self.member('me')?.state, 'alive')
    assert.is(self.member('me')?.incarnation, 4)
    const [ack] = sent(self.receive('a', { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] }), 'ack')
    const statement = ack?.message.rumours.find((r) => r.type === 'metadata' && r.member.id === 'me')
    assert.is(statement?.type === 'metadata' ? statement.member.incarnation : undefined, 4)
    self.receive('b', news(suspect('me', 'b', 3)))
    assert.is(self.member('me')?.incarnation, 4)
  }
})

view('supersedes the incarnation of its previous run', () => {
  const self = context(['a'])
  self.receive('a', news({ type: 'metadata', member: { ...alive('me', 9), addresses: ['/dns/elsewhere'] } }))
  assert.is(self.member('me')?.incarnation, 10)
  assert.equal(self.member('me')?.addresses, ['/dns/me'])
})

view('sends a member that lost its incarnation the last known one', () => {
  const self = context(['a'])
  self.receive('a', news({ type: 'metadata', member: alive('a', 6) }))
  const reported = sent(self.receive('a', news({ type: 'metadata', member: alive('a', 0) })), 'news')
  assert.is(reported[0]?.to, 'a')
  const [rumour] = reported[0]?.message.rumours ?? []
  assert.is(rumour?.type === 'metadata' ? rumour.member.incarnation : undefined, 6)
})

view('confirmations by distinct accusers shorten the suspicion timeout', () => {
  const until = (accusers: string[]) => {
    const self = context(['a', 'b', 'c', 'd', 'x'])
    for (const accuser of accusers) self.receive('a', news(suspect('x', accuser)))
    assert.is(self.member('x')?.state, 'suspect')
    const dueMs = self.state.suspicions.get(peer('x'))?.dueMs ?? 0
    self.state.probing.probes.clear()
    self.state.probing.urgent.clear()
    return dueMs
  }
  assert.ok(until(['a', 'b', 'c']) < until(['a', 'b']))
  assert.ok(until(['a', 'b']) < until(['a']))
  assert.is(until(['a', 'a', 'a']), until(['a']))
})

view('a refutation ends a suspicion, and outdated accusations are ignored', () => {
  const self = context(OTHERS)
  self.receive('a', news(suspect('b', 'a')))
  assert.is(self.member('b')?.state, 'suspect')
  self.receive('c', news({ type: 'metadata', member: alive('b', 1) }))
  assert.is(self.member('b')?.state, 'alive')
  assert.is(self.state.suspicions.size, 0)
  self.receive('a', news(suspect('b', 'd'), dead('b')))
  assert.is(self.member('b')?.state, 'alive')
})

view('ignores an accusation of an unknown member or incarnation', () => {
  const self = context(['a'])
  self.receive('a', news(suspect('x', 'a'), dead('x'), suspect('a', 'x', 1), dead('a', 1)))
  assert.is(self.member('x'), undefined)
  assert.is(self.member('a')?.state, 'alive')
})

view('notifies a presumed dead member that sends any message', () => {
  const self = context(OTHERS)
  self.receive('a', news(dead('b')))
  for (let i = 0; i < 100; i++) answer(self, self.runTo(self.nowMs + 100), ['a', 'c', 'd'])
  assert.is(self.state.rumours.size, 0, 'the rumour has expired')
  assert.is(self.member('b')?.state, 'dead')
  const reported = sent(self.receive('b', news()), 'news')
  assert.equal(
    reported.map(({ to, message }) => [to, message.rumours]),
    [['b', [dead('b')]]]
  )
  const [ack] = sent(self.receive('b', { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] }), 'ack')
  assert.equal(ack?.message.rumours.at(-1), dead('b'))
  self.receive('b', news({ type: 'metadata', member: alive('b', 1) }))
  assert.is(self.member('b')?.state, 'alive')
})

view('accepts a departure only if the departing member signed it', () => {
  const self = context(OTHERS)
  const left = (by: string, incarnation: number): Rumour => ({
    type: 'left',
    id: peer('b'),
    incarnation,
    signature: sealOf(by, leftStatement(peer('b'), 1))
  })
  for (const forged of [left('a', 1), left('b', 2)]) {
    self.receive('a', news(forged))
    assert.is(self.member('b')?.state, 'alive')
  }
  self.receive('a', news(left('b', 1)))
  assert.is(self.member('b')?.state, 'left')
  self.receive('a', news(suspect('b', 'a', 1), dead('b', 1), { type: 'metadata', member: alive('b', 1) }))
  assert.is(self.member('b')?.state, 'left')
  self.receive('b', news({ type: 'metadata', member: alive('b', 2) }))
  assert.is(self.member('b')?.state, 'alive')
})

/** A metadata rumour signed by `by`. */
const rumourOf = (member: OnlineMember, by: string = member.id): Rumour => {
  return { type: 'metadata', member: signed(member, by) }
}

view('accepts metadata from any sender, but only if its member signed it', () => {
  const self = context(OTHERS)
  self.receive('a', news(rumourOf({ ...alive('b', 1), capacity: 7 })))
  assert.is(self.member('b')?.capacity, 7)
  self.receive('a', news(rumourOf({ ...alive('b', 2), capacity: 8 }, 'a'), rumourOf(alive('x'), 'a')))
  assert.is(self.member('b')?.capacity, 7)
  assert.is(self.member('x'), undefined)
})

view('ignores unsigned metadata, even from the member itself', () => {
  const self = context(OTHERS)
  for (const [from, name] of [
    ['a', 'b'],
    ['b', 'b'],
    ['a', 'x'],
    ['x', 'x']
  ] as const) {
    const { signature: _, ...member } = { ...alive(name, 5), capacity: 9 }
    self.receive(from, news({ type: 'metadata', member }))
  }
  assert.is(self.member('b')?.capacity, 1)
  assert.is(self.member('x'), undefined)
})

view('rate-limits signature checks', () => {
  const self = context(OTHERS)
  const known = () => self.state.table.known.size
  const flood = () => {
    for (let i = 0; i < 80; i++) {
      self.receive('a', news(...Array.from({ length: 20 }, (_, k) => rumourOf(alive(`m${i}-${k}`)))))
    }
  }
  const before = known()
  self.nowMs += 1_000
  flood()
  assert.is(known() - before, GOSSIP_LIMITS.checksPerSecondOfOne)
  self.receive('b', news(rumourOf(alive('other'))))
  assert.ok(self.member('other'))
  self.nowMs += 1_000
  flood()
  assert.is(known() - before, 2 * GOSSIP_LIMITS.checksPerSecondOfOne + 1)
})

view('a leaving member stays leaving while it is suspected', () => {
  const self = context(OTHERS)
  self.receive('b', news({ type: 'metadata', member: signed({ ...alive('b', 1), state: 'leaving' }) }))
  self.receive('a', news(suspect('b', 'a', 1)))
  assert.is(self.member('b')?.state, 'leaving')
  assert.is(self.state.suspicions.size, 1)
  self.runTo(60_000)
  assert.is(self.member('b')?.state, 'dead')
})

view('does not refute at the maximum incarnation', () => {
  const self = context(['a'])
  const actions = self.receive('a', news(dead('me', MEMBER_LIMITS.incarnation)))
  assert.ok(actions.some(({ type }) => type === 'log'))
  assert.is(self.member('me')?.incarnation, 0)
})

view('bounds the table by evicting the longest dead members', () => {
  const self = context(['old', 'young'])
  self.receive('old', news(dead('old')))
  self.runTo(100)
  self.receive('old', news(dead('young')))
  for (let i = 0; self.state.table.known.size < MEMBER_LIMITS.members; i++) {
    self.nowMs += 20 // stay below the limit of a hundred messages a second
    self.receive('a', news(...Array.from({ length: 50 }, (_, k) => join(`m${i}-${k}`))))
    if (self.state.table.known.size > MEMBER_LIMITS.members - 50) break
  }
  for (let i = 0; i < 50; i++) self.receive(`z${i}`, news(join(`z${i}`)))
  assert.is(self.state.table.known.size, MEMBER_LIMITS.members)
  assert.is(self.member('old'), undefined)
  assert.is(self.member('young'), undefined)
  assert.ok(self.member('me'))
})

const join = (name: string): Rumour => ({ type: 'metadata', member: alive(name) })

view.run()
