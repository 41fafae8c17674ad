import { type Gossip, type LivingMember, leftStatement, type Rumour, signFacts } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GOSSIP_LIMITS, MEMBER_LIMITS } from '../../src/base/limits.ts'
import { alive, answer, factsOf, NO_DIGEST, peer, scene, sealOf, sent } from '../support/scene.ts'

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
  const self = scene()
  const first = self.hear('a', news({ type: 'facts', member: alive('b') }))
  assert.ok(first.some((action) => action.type === 'member' && action.was === undefined))
  const member = { ...alive('b', 1), full: true }
  const next = self.hear('a', news({ type: 'facts', member }))
  assert.ok(next.some((action) => action.type === 'member' && action.was === 'alive' && action.member.full))
  assert.equal(self.hear('a', news({ type: 'facts', member: alive('b', 0) })), [])
  assert.equal(self.member('b'), member)
})

view('refutes an accusation with a higher incarnation, and gossips that', () => {
  for (const rumour of [suspect('me', 'a', 3), dead('me', 3)]) {
    const self = scene(OTHERS)
    self.hear('a', news(rumour))
    assert.is(self.member('me')?.state, 'alive')
    assert.is(self.member('me')?.incarnation, 4)
    const [ack] = sent(self.hear('a', { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] }), 'ack')
    const said = ack?.message.rumours.find((r) => r.type === 'facts' && r.member.id === 'me')
    assert.is(said?.type === 'facts' ? said.member.incarnation : undefined, 4)
    self.hear('b', news(suspect('me', 'b', 3)))
    assert.is(self.member('me')?.incarnation, 4)
  }
})

view('supersedes the incarnation of its previous run', () => {
  const self = scene(['a'])
  self.hear('a', news({ type: 'facts', member: { ...alive('me', 9), addresses: ['/dns/elsewhere'] } }))
  assert.is(self.member('me')?.incarnation, 10)
  assert.equal(self.member('me')?.addresses, ['/dns/me'])
})

view('sends a member that lost its incarnation the last known one', () => {
  const self = scene(['a'])
  self.hear('a', news({ type: 'facts', member: alive('a', 6) }))
  const told = sent(self.hear('a', news({ type: 'facts', member: alive('a', 0) })), 'news')
  assert.is(told[0]?.to, 'a')
  const [rumour] = told[0]?.message.rumours ?? []
  assert.is(rumour?.type === 'facts' ? rumour.member.incarnation : undefined, 6)
})

view('confirmations by distinct accusers shorten the suspicion timeout', () => {
  const until = (accusers: string[]) => {
    const self = scene(['a', 'b', 'c', 'd', 'x'])
    for (const accuser of accusers) self.hear('a', news(suspect('x', accuser)))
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
  const self = scene(OTHERS)
  self.hear('a', news(suspect('b', 'a')))
  assert.is(self.member('b')?.state, 'suspect')
  self.hear('c', news({ type: 'facts', member: alive('b', 1) }))
  assert.is(self.member('b')?.state, 'alive')
  assert.is(self.state.suspicions.size, 0)
  self.hear('a', news(suspect('b', 'd'), dead('b')))
  assert.is(self.member('b')?.state, 'alive')
})

view('ignores an accusation of an unknown member or incarnation', () => {
  const self = scene(['a'])
  self.hear('a', news(suspect('x', 'a'), dead('x'), suspect('a', 'x', 1), dead('a', 1)))
  assert.is(self.member('x'), undefined)
  assert.is(self.member('a')?.state, 'alive')
})

view('notifies a presumed dead member that sends any message', () => {
  const self = scene(OTHERS)
  self.hear('a', news(dead('b')))
  for (let i = 0; i < 100; i++) answer(self, self.runTo(self.nowMs + 100), ['a', 'c', 'd'])
  assert.is(self.state.rumours.size, 0, 'the rumour has expired')
  assert.is(self.member('b')?.state, 'dead')
  const told = sent(self.hear('b', news()), 'news')
  assert.equal(
    told.map(({ to, message }) => [to, message.rumours]),
    [['b', [dead('b')]]]
  )
  const [ack] = sent(self.hear('b', { type: 'ping', seq: 1, digest: NO_DIGEST, rumours: [] }), 'ack')
  assert.equal(ack?.message.rumours.at(-1), dead('b'))
  self.hear('b', news({ type: 'facts', member: alive('b', 1) }))
  assert.is(self.member('b')?.state, 'alive')
})

view('accepts a departure only if the departing member signed it', () => {
  const self = scene(OTHERS)
  const left = (by: string, incarnation: number): Rumour => ({
    type: 'left',
    id: peer('b'),
    incarnation,
    signature: sealOf(by, leftStatement(peer('b'), 1))
  })
  for (const forged of [left('a', 1), left('b', 2)]) {
    self.hear('a', news(forged))
    assert.is(self.member('b')?.state, 'alive')
  }
  self.hear('a', news(left('b', 1)))
  assert.is(self.member('b')?.state, 'left')
  self.hear('a', news(suspect('b', 'a', 1), dead('b', 1), { type: 'facts', member: alive('b', 1) }))
  assert.is(self.member('b')?.state, 'left')
  self.hear('b', news({ type: 'facts', member: alive('b', 2) }))
  assert.is(self.member('b')?.state, 'alive')
})

/** A metadata rumour signed by `by`. */
const signed = (member: LivingMember, by: string = member.id): Rumour => {
  return { type: 'facts', member: signFacts(member, { sign: (bytes) => sealOf(by, bytes) }) }
}

view('accepts metadata from any sender, but only if its member signed it', () => {
  const self = scene(OTHERS)
  self.hear('a', news(signed({ ...alive('b', 1), capacity: 7 })))
  assert.is(self.member('b')?.capacity, 7)
  self.hear('a', news(signed({ ...alive('b', 2), capacity: 8 }, 'a'), signed(alive('x'), 'a')))
  assert.is(self.member('b')?.capacity, 7)
  assert.is(self.member('x'), undefined)
})

view('checks unsigned gossip about a signing member with that member itself', () => {
  const self = scene(OTHERS)
  self.hear('b', news(signed(alive('b', 1))))
  const rewritten = { ...alive('b', 5), addresses: ['/dns/elsewhere'] }
  const actions = self.hear('a', news({ type: 'facts', member: rewritten }))
  assert.equal(self.member('b')?.addresses, ['/dns/b'])
  assert.equal(
    sent(actions, 'ping').map(({ to }) => to),
    ['b']
  )
  assert.equal(
    sent(answer(self, actions, ['b']), 'digests').map(({ to }) => to),
    ['b']
  )
  // Unsigned metadata from the member itself, as after a downgrade to a version that does not sign.
  self.hear('b', news({ type: 'facts', member: { ...alive('b', 6), capacity: 9 } }))
  assert.is(self.member('b')?.capacity, 9)
  self.hear('a', news({ type: 'facts', member: { ...alive('b', 7), capacity: 10 } }))
  assert.is(self.member('b')?.capacity, 10, 'gossip about a non-signing member is accepted again')
})

view('rate-limits signature checks', () => {
  const self = scene(OTHERS)
  const known = () => self.state.table.known.size
  const flood = () => {
    for (let i = 0; i < 80; i++) {
      self.hear('a', news(...Array.from({ length: 20 }, (_, k) => signed(alive(`m${i}-${k}`)))))
    }
  }
  const before = known()
  flood()
  assert.is(known() - before, GOSSIP_LIMITS.checksPerSecondOfOne)
  self.hear('b', news(signed(alive('other'))))
  assert.ok(self.member('other'))
  self.nowMs += 1_000
  flood()
  assert.is(known() - before, 2 * GOSSIP_LIMITS.checksPerSecondOfOne + 1)
})

view('a leaving member stays leaving while it is suspected', () => {
  const self = scene(OTHERS)
  self.hear('b', news({ type: 'facts', member: { ...alive('b', 1), state: 'leaving' } }))
  self.hear('a', news(suspect('b', 'a', 1)))
  assert.is(self.member('b')?.state, 'leaving')
  assert.is(self.state.suspicions.size, 1)
  self.runTo(60_000)
  assert.is(self.member('b')?.state, 'dead')
})

view('does not refute at the maximum incarnation', () => {
  const self = scene(['a'])
  const actions = self.hear('a', news(dead('me', MEMBER_LIMITS.incarnation)))
  assert.ok(actions.some(({ type }) => type === 'log'))
  assert.is(self.member('me')?.incarnation, 0)
})

view('bounds the table by evicting the longest dead members', () => {
  const self = scene(['old', 'young'])
  self.hear('old', news(dead('old')))
  self.runTo(100)
  self.hear('old', news(dead('young')))
  for (let i = 0; self.state.table.known.size < MEMBER_LIMITS.members; i++) {
    self.nowMs += 20 // stay below the limit of a hundred messages a second
    self.hear('a', news(...Array.from({ length: 50 }, (_, k) => join(`m${i}-${k}`))))
    if (self.state.table.known.size > MEMBER_LIMITS.members - 50) break
  }
  for (let i = 0; i < 50; i++) self.hear(`z${i}`, news(join(`z${i}`)))
  assert.is(self.state.table.known.size, MEMBER_LIMITS.members)
  assert.is(self.member('old'), undefined)
  assert.is(self.member('young'), undefined)
  assert.ok(self.member('me'))
})

const join = (name: string): Rumour => ({ type: 'facts', member: { ...alive(name), ...factsOf(name) } })

view.run()
