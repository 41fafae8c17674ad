import { configure, deadline, type MembershipAction, missedMembers, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GOSSIP_LIMITS } from '../../src/base/limits.ts'
import { dialReported } from '../../src/membership/join.ts'
import { BEHIND_ROUTER } from '../../src/membership/nat-record.ts'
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

const join = suite('join')

const dials = (actions: MembershipAction[]) =>
  actions.flatMap((action) => (action.type === 'dial' ? [action.addresses.join()] : []))

const meet = (self: Context, name: string) =>
  self.receive(name, { type: 'news', rumours: [{ type: 'metadata', member: alive(name) }] })

/** Runs until `untilMs`, with `a` acking probes. */
function live(self: Context, untilMs: number): MembershipAction[] {
  const actions: MembershipAction[] = []
  while (self.nowMs < untilMs) {
    const some = self.runTo(self.nowMs + 100)
    actions.push(...some, ...answer(self, some, ['a']))
  }
  return actions
}

join('dials every join address with backoff until a member has it', () => {
  const self = context()
  self.on({ type: 'join', addresses: ['/dns/a', '/y'] })
  const dialled = dials(self.runTo(600_000))
  assert.equal(dialled.slice(0, 2), ['/dns/a', '/y'])
  const each = dialled.filter((address) => address === '/dns/a').length
  const { joinRetryMaxMs } = configure()
  assert.ok(each > 600_000 / joinRetryMaxMs && each < 25, `${each} dials`)
  meet(self, 'a')
  const after = dials(live(self, 700_000))
  assert.not(after.includes('/dns/a'))
  assert.ok(after.includes('/y'), 'an unknown address may be across a partition')
})

join('dials remembered members in small batches, and skips those it has met', () => {
  const self = context()
  const names = Array.from({ length: 200 }, (_, n) => `m${n}`)
  const members = names.map((name) => ({ id: peer(name), addresses: [`/${name}`] }))
  const dialled = dials(self.on({ type: 'remember', members }))
  dialled.push(...dials(self.runTo(100)))
  assert.is(dialled.length, GOSSIP_LIMITS.dials)
  assert.equal(dials(self.on({ type: 'join', addresses: ['/y'] })).concat(dials(self.runTo(120))), ['/y'])
  for (const name of names) meet(self, name)
  assert.equal(dials(self.runTo(900)), [], 'the others are known')
  const alone = context()
  alone.on({ type: 'remember', members })
  const tried = new Set(dials(alone.runTo(10_000)))
  assert.is(tried.size, names.length, 'if none replies, all are tried')
})

join('dials a join address at once when it is given again', () => {
  const self = context(['a'])
  self.on({ type: 'join', addresses: ['/y'] })
  dials(live(self, 300_000))
  self.on({ type: 'join', addresses: ['/y'] })
  assert.equal(dials(live(self, 300_500)), ['/y'])
})

join('introduces itself on a new connection', () => {
  const self = context()
  const [ping] = sent(self.on({ type: 'connected', peer: peer('a') }), 'ping')
  assert.is(ping?.to, 'a')
  const [rumour] = ping?.message.rumours ?? []
  assert.is(rumour?.type === 'metadata' ? rumour.member.id : undefined, 'me')
  assert.ok(sent(self.runTo(2_000), 'ping').length > 0, 'the introduction is repeated in case it was lost')
})

join('dials found peers unless they are alive, and rarely once joined', () => {
  const self = context(['a'])
  self.on({
    type: 'found',
    members: ['a', 'b', 'me'].map((name) => ({ id: peer(name), addresses: [`/${name}`] }))
  })
  const dialled = dials(live(self, 30_000))
  assert.equal([...new Set(dialled)], ['/b'])
  assert.ok(dialled.length <= 5)
  const later = dials(live(self, 7_200_000))
  assert.ok(later.length > 5 && later.length < 25, `${later.length} dials in two hours`)
  meet(self, 'b')
  live(self, 9_000_000)
  assert.is(self.state.joining.candidates.size, 0)
})

join('starts local discovery after missing a member for a minute, and dials its new address', () => {
  const self = context()
  const { lookAfterMs } = configure()
  const attempts = (actions: MembershipAction[]) => actions.filter(({ type }) => type === 'discover')
  self.on({ type: 'remember', members: [{ id: peer('a'), addresses: ['/old'] }] })
  assert.equal(attempts(self.runTo(lookAfterMs - 1)), [])
  const alone = self.runTo(3 * lookAfterMs)
  assert.is(attempts(alone).length, 3, 'the query is repeated')
  assert.equal(attempts(alone)[0], { type: 'discover', how: 'ask' })
  const reported = alone.filter(({ type }) => type === 'alone')
  assert.equal(reported, [{ type: 'alone', missed: ['a'] }], 'once')
  self.on({ type: 'found', members: [{ id: peer('a'), addresses: ['/new'] }] })
  assert.equal(dials(self.runTo(self.nowMs)), ['/new,/old'])
  meet(self, 'a')
  assert.equal(attempts(live(self, 5 * lookAfterMs)), [{ type: 'discover', how: 'off' }])
})

join('one member of a group queries for offline members, and the others respond', () => {
  const how = (name: string) => {
    const self = context(['b'], {}, name)
    self.receive('b', { type: 'news', rumours: [{ type: 'metadata', member: alive('c') }] })
    self.receive('b', { type: 'news', rumours: [{ type: 'dead', id: peer('c'), incarnation: 0 }] })
    const actions: MembershipAction[] = []
    while (self.nowMs < 200_000) {
      const some = self.runTo(self.nowMs + 100)
      actions.push(...some, ...answer(self, some, ['b']))
    }
    self.on({ type: 'found', members: [{ id: peer('c'), addresses: ['/new'] }] })
    assert.ok(
      dials(self.runTo(self.nowMs)).includes('/new'),
      'the discovered address differs from the advertised one'
    )
    return actions.flatMap((action) => (action.type === 'discover' ? [action.how] : []))
  }
  assert.equal([...new Set(how('a'))], ['ask'])
  assert.equal(how('z'), ['answer'])
})

join('persists offline members even if it meets nobody', () => {
  const self = context()
  self.on({ type: 'remember', members: [{ id: peer('a'), addresses: ['/a'] }] })
  self.on({ type: 'describe', metadata: { capacity: 7 } })
  const kept = self
    .runTo(5_000)
    .flatMap((action) => (action.type === 'persist-members' ? [action.members] : []))
  assert.equal(kept, [[{ id: peer('a'), addresses: ['/a'] }]])
})

const FORGET_MS = 160_000

/** Reports these members as alive and then as dead. */
function lose(self: Context, names: readonly string[]): void {
  for (const name of names) {
    self.receive('a', {
      type: 'news',
      rumours: [{ type: 'metadata', member: signed({ ...alive(name), name }) }]
    })
    self.receive('a', { type: 'news', rumours: [{ type: 'dead', id: peer(name), incarnation: 0 }] })
  }
}

/** Runs for some minutes, and returns the addresses that were dialled in every one of them. */
function dialledEachMinute(self: Context, minutes: number, run = live): string[] {
  const each = Array.from({ length: minutes }, () => new Set(dials(run(self, self.nowMs + 60_000))))
  return [...(each[0] ?? [])].filter((address) => each.every((set) => set.has(address))).sort()
}

join(
  'dials every absent member of the roster each minute, and retains its name, until it is forgotten',
  () => {
    const absent = ['b', 'c', 'd', 'e', 'f']
    const roster = new Set(['a', 'old', ...absent].map(peer))
    const self = context(['a'], { forgetMs: FORGET_MS }, 'me', { isOnRoster: (id: PeerId) => roster.has(id) })
    self.on({ type: 'remember', members: [{ id: peer('old'), addresses: ['/old'] }] })
    lose(self, absent)
    assert.equal(dialledEachMinute(self, 20), [...absent.map((name) => `/dns/${name}`), '/old'])
    assert.is(self.member('b'), undefined, 'it has left the table')
    for (const name of ['old', ...absent.slice(1)]) roster.delete(peer(name))
    live(self, self.nowMs + 60_000)
    assert.equal(missedMembers(self.state), [{ id: 'b', addresses: ['/dns/b'], name: 'b' }])
    assert.equal(dialledEachMinute(self, 3), ['/dns/b'])
  }
)

join('without a roster, only a few expired members are still dialled, and none is missed', () => {
  const self = context(['a'], { forgetMs: FORGET_MS })
  for (let i = 0; i < 100; i++) {
    lose(self, [`stranger${i}`])
    live(self, self.nowMs + 100)
  }
  live(self, 2 * FORGET_MS)
  assert.equal(missedMembers(self.state), [])
  assert.is(new Set(dials(live(self, self.nowMs + 800_000))).size, GOSSIP_LIMITS.formerMembers)
})

join('without a roster, a member that is alone keeps dialling those that it knew', () => {
  const self = context(['a', 'b'], { forgetMs: FORGET_MS })
  self.runTo(2 * FORGET_MS)
  assert.equal([self.member('a'), self.member('b')], [undefined, undefined])
  assert.equal(
    dialledEachMinute(self, 20, (_, untilMs) => self.runTo(untilMs)),
    ['/dns/a', '/dns/b']
  )
})

join('without a roster, homes that reach only each other keep waiting for their relay', () => {
  const self = context([], { forgetMs: FORGET_MS }, 'me', {
    facts: { ...metadataOf('me'), zone: BEHIND_ROUTER }
  })
  const member = signed({ ...alive('a'), zone: BEHIND_ROUTER })
  self.receive('a', { type: 'news', rumours: [{ type: 'metadata', member }] })
  self.on({ type: 'connected', peer: peer('a') })
  lose(self, ['relay'])
  live(self, 2 * FORGET_MS)
  assert.equal([self.member('a')?.state, self.member('relay')], ['alive', undefined])
  assert.equal(missedMembers(self.state), [{ id: 'relay', addresses: ['/dns/relay'], name: 'relay' }])
})

join('bounds concurrent dials and candidates', () => {
  const self = context()
  const members = Array.from({ length: 5_000 }, (_, i) => ({ id: peer(`p${i}`), addresses: [`/${i}`] }))
  self.on({ type: 'found', members })
  assert.is(self.state.joining.candidates.size, GOSSIP_LIMITS.candidates)
  self.nowMs = deadline(self.state)
  assert.is(dials(self.on({ type: 'tick' })).length, GOSSIP_LIMITS.dials)
})

join('of two members that hear of each other, the lower id dials first', () => {
  const dialsAt = (self: string, other: string): number => {
    const { state, runTo } = context([], {}, self)
    dialReported(state, { id: peer(other), addresses: ['/there'] }, peer('c'), 0)
    for (let nowMs = 0; nowMs < 10_000; nowMs += 100) {
      if (dials(runTo(nowMs)).includes('/there')) return nowMs
    }
    return Number.NaN
  }
  assert.is(dialsAt('a', 'b'), 0)
  const late = dialsAt('b', 'a')
  assert.ok(late >= 1_000 && late <= 3_000, `${late}`)
})

join.run()
