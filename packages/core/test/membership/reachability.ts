import {
  BEHIND_ROUTER,
  createMembership,
  type Gossip,
  isBehindNat,
  MEMBER_LIMITS,
  type Member,
  type MembershipAction,
  siteOf
} from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  alive,
  answer,
  type Context,
  context,
  metadataOf,
  peer,
  sent,
  signed
} from '../support/membership-harness.ts'

const OTHERS = ['a', 'b', 'c']
const ALL = [...OTHERS, 'd', 'e']

function among(others: string[]): Context {
  const self = context()
  for (const name of others) meet(self, name)
  return self
}

function meet(self: Context, name: string): void {
  self.on({ type: 'connected', peer: peer(name) })
  self.receive(name, { type: 'news', rumours: [{ type: 'metadata', member: alive(name, 1) }] })
}

const reportedOf = (actions: readonly MembershipAction[], type: Gossip['type']) =>
  sent([...actions], type).map(({ to, message }) => [to, message])

/** Runs until `untilMs`. All peers ack probes and answer dial-backs with `reached`. */
function runOn(self: Context, untilMs: number, reached: (by: string) => boolean): void {
  while (self.nowMs < untilMs) {
    const actions = self.runTo(self.nowMs + 100)
    answer(self, actions, ALL)
    for (const { to } of sent(actions, 'dial-me')) self.receive(to, { type: 'dialled', reached: reached(to) })
  }
}

const reach = suite('reachability')

reach('an undialable member advertises the NAT zone, and reverts when dialable', () => {
  const self = among(OTHERS)
  self.on({ type: 'describe', metadata: { zone: 'attic' } })
  runOn(self, 60_000, (by) => by === 'a')
  assert.is(self.member('me')?.zone, BEHIND_ROUTER)
  runOn(self, 1_400_000, () => true)
  assert.is(self.member('me')?.zone, 'attic')
})

reach('peers behind the same router delay NAT detection only briefly', () => {
  for (const first of [['a'], ['a', 'b'], ['a', 'c'], ['a', 'b', 'c']]) {
    const self = among(first)
    const report = (by: string) => by === 'a' || by === 'b'
    runOn(self, 20_000, report)
    for (const later of ['c', 'd', 'e'].filter((name) => !first.includes(name))) meet(self, later)
    runOn(self, 60_000, report)
    assert.is(self.member('me')?.zone, BEHIND_ROUTER, `first ${first}`)
  }
})

reach('a neighbour in the LAN cannot outvote a peer outside', () => {
  const self = among(['a', 'b'])
  self.on({ type: 'path', peer: peer('a'), path: { type: 'lan' } })
  runOn(self, 10_000, (by) => by === 'b')
  assert.equal([self.state.reach.hasResult, self.state.reach.isHidden], [true, false])
})

reach('a round starts again when a relay reconnects, because its request may be lost', () => {
  const self = among(['a'])
  const requestsUntil = (untilMs: number): number => {
    let requests = 0
    while (self.nowMs < untilMs) {
      const actions = self.runTo(self.nowMs + 100)
      answer(self, actions, ALL)
      requests += sent(actions, 'dial-me').length
    }
    return requests
  }
  assert.is(requestsUntil(5_000), 1)
  self.state.reservations.pending.add(peer('a'))
  self.on({ type: 'connected', peer: peer('a') })
  assert.is(requestsUntil(10_000), 1)
})

reach('requests dial-backs rarely once sure, and backs off without replies', () => {
  for (const [report, most] of [
    [true, 3],
    [undefined, 20]
  ] as const) {
    const self = among(OTHERS)
    let requested = 0
    while (self.nowMs < 500_000) {
      const actions = self.runTo(self.nowMs + 100)
      answer(self, actions, OTHERS)
      for (const { to } of sent(actions, 'dial-me')) {
        requested++
        if (report !== undefined) self.receive(to, { type: 'dialled', reached: report })
      }
    }
    assert.ok(requested > 0 && requested <= most, `${requested}`)
  }
})

reach('the NAT zone and the configured zone both survive a restart', () => {
  const self = among(OTHERS)
  const kept: boolean[] = []
  for (let i = 0; i < 600; i++) {
    const actions = self.runTo(self.nowMs + 100)
    answer(self, actions, OTHERS)
    for (const { to } of sent(actions, 'dial-me')) self.receive(to, { type: 'dialled', reached: false })
    for (const action of actions) if (action.type === 'persist-members') kept.push(action.isHidden)
  }
  assert.equal([kept[0], kept.at(-1)], [false, true])
  const metadata = { ...metadataOf('me'), zone: 'attic' }
  const { config, random, crypto } = self.state
  const again = createMembership(
    { id: peer('me'), facts: metadata, incarnation: 9, isHidden: true, config, random, crypto },
    0
  )
  assert.is(again.table.known.get(peer('me'))?.member.zone, BEHIND_ROUTER)
  assert.is(again.reach.configured.zone, 'attic')
})

reach('keeps its zone when it is dialable or gets no replies', () => {
  for (const report of [true, undefined]) {
    const self = among(OTHERS)
    if (report === undefined) for (let i = 0; i < 600; i++) answer(self, self.runTo(self.nowMs + 100), OTHERS)
    else runOn(self, 60_000, () => report)
    assert.is(self.member('me')?.zone, undefined)
  }
})

reach('in a public network, an accepted connection outweighs all reports of failed dials', () => {
  for (const type of ['inbound', 'direct'] as const) {
    const self = context([], {}, 'me', { isPublic: true })
    for (const name of OTHERS) meet(self, name)
    self.on({ type: 'path', peer: peer('a'), path: { type } })
    runOn(self, 30_000, () => false)
    assert.is(isBehindNat(self.member('me') as Member), type === 'direct')
    assert.is(self.member('me')?.zone, undefined)
  }
})

reach('a death that a member behind NAT reports is only a suspicion', () => {
  const self = among(OTHERS)
  const member = signed({ ...alive('a', 2), addresses: ['/p2p-circuit'] })
  const death = { type: 'dead', id: peer('c'), incarnation: 1 } as const
  self.receive('a', { type: 'news', rumours: [{ type: 'metadata', member }, death] })
  assert.is(self.member('c')?.state, 'suspect')
  self.receive('b', { type: 'news', rumours: [death] })
  assert.is(self.member('c')?.state, 'dead')
})

reach('a site is named after an IPv4 address or an IPv6 /64, and any host gives a valid zone or none', () => {
  const siteAt = (host: string) => siteOf({ addresses: ['/ip4/10.0.0.2/tcp/1', `${host}/p2p-circuit`] })
  assert.equal(
    ['/ip4/11.0.0.2', '/ip6/2a00:1:2:3:4:5:6:7', '/ip6/2a00:1:2:3::9', '/p2p/relay', ''].map(siteAt),
    ['site 11.0.0.2', 'site 2a00:1:2:3', 'site 2a00:1:2:3', undefined, undefined]
  )
  const isValid = (ip: string) => {
    const site = siteAt(`/ip6/${ip}`) ?? ''
    return site.length <= MEMBER_LIMITS.zoneChars && /^[\w .:]*$/.test(site)
  }
  fc.assert(fc.property(fc.oneof(fc.ipV6(), fc.string({ unit: 'binary' })), isValid), { seed: 1 })
})

reach('looks for another address only if dial-backs fail', () => {
  for (const reached of [true, false]) {
    const self = among(OTHERS)
    let sought = 0
    while (self.nowMs < 30_000) {
      const actions = self.runTo(self.nowMs + 100)
      answer(self, actions, OTHERS)
      for (const { to } of sent(actions, 'dial-me')) self.receive(to, { type: 'dialled', reached })
      sought += actions.filter(({ type }) => type === 'seek-address').length
    }
    assert.is(sought > 0, !reached)
  }
})

reach('a failed dial to an intermediary triggers no further requests', () => {
  const self = among(OTHERS)
  for (const name of OTHERS) self.on({ type: 'disconnected', peer: peer(name) })
  const unreached = (name: string) => reportedOf(self.on({ type: 'unreached', peer: peer(name) }), 'call')
  assert.equal(
    unreached('a')
      .map(([to]) => to)
      .sort(),
    ['b', 'c']
  )
  assert.equal(unreached('b'), [])
  assert.is(unreached('b').length, 2, 'a later failure was a direct dial')
})

reach('a connected neighbour passes a request on, and the undialable member dials out', () => {
  const self = among(OTHERS)
  const calls = reportedOf(self.on({ type: 'unreached', peer: peer('a') }), 'call')
  assert.equal(calls.map(([to]) => to).sort(), ['b', 'c'])
  const passedOn = self.receive('b', { type: 'call', peer: peer('a') })
  assert.equal(reportedOf(passedOn, 'called'), [['a', { type: 'called', peer: 'b' }]])
  self.on({ type: 'disconnected', peer: peer('c') })
  assert.equal(self.receive('b', { type: 'call', peer: peer('c') }), [])
  const dials = self.receive('a', { type: 'called', peer: peer('c') })
  assert.equal(dials, [{ type: 'dial', peer: 'c', addresses: ['/dns/c'] }])
  assert.equal(self.receive('a', { type: 'called', peer: peer('b') }), [], 'it is connected')
  assert.equal(self.receive('a', { type: 'called', peer: peer('stranger') }), [])
})

reach('runs one dial-back per member at a time, and reports the result', () => {
  const self = among(OTHERS)
  assert.equal(self.receive('a', { type: 'dial-me' }), [{ type: 'dial-anew', peer: 'a' }])
  assert.equal(self.receive('a', { type: 'dial-me' }), [])
  const reported = reportedOf(self.on({ type: 'dialled-anew', peer: peer('a'), reached: false }), 'dialled')
  assert.equal(reported, [['a', { type: 'dialled', reached: false }]])
  assert.equal(self.receive('a', { type: 'dial-me' }), [{ type: 'dial-anew', peer: 'a' }])
})

reach.run()
