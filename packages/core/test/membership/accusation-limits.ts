import { type Rumour, signMetadata } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isNeighbour } from '../../src/membership/neighbours.ts'
import { alive, answer, context, peer, sealOf, sent } from '../support/membership-harness.ts'

/** Enough members that each has only some of the others as neighbours. */
const OTHERS = Array.from({ length: 150 }, (_, n) => `other ${n}`)
const metadata = (of: string): Rumour => {
  return { type: 'metadata', member: signMetadata(alive(of), { sign: (bytes) => sealOf(of, bytes) }) }
}

const strangers = suite('untrusted gossip')

strangers('in a large public network, only its neighbours dial a new member', () => {
  const self = context(OTHERS, {}, 'me', { isPublic: true })
  const newcomers = Array.from({ length: 60 }, (_, n) => `new ${n}`)
  const near = newcomers.filter((id) => isNeighbour(self.state, peer(id)))
  assert.ok(near.length > 3 && near.length < 30, `${near.length}`)
  // each from a different member, because reports per member are limited
  for (const [n, id] of newcomers.entries()) {
    self.receive(OTHERS[n] as string, { type: 'news', rumours: [metadata(id)] })
  }
  const dials = self.runTo(10_000).flatMap((action) => (action.type === 'dial' ? [action.peer] : []))
  assert.equal([...new Set(dials)].sort(), near.map(peer).sort())
  assert.not(newcomers.some((id) => self.member(id) !== undefined))
})

strangers('accepts the signed metadata of a vouched member without a connection', () => {
  const self = context(OTHERS, {}, 'me', { isPublic: true, isVouched: (id) => id.startsWith('vouched') })
  const forged = signMetadata(alive('vouched 2'), { sign: (bytes) => sealOf('other 1', bytes) })
  const rumours = [metadata('vouched 1'), { type: 'metadata', member: forged } as const, metadata('made up')]
  const actions = self.receive('other 1', { type: 'news', rumours })
  assert.is(self.member('vouched 1')?.state, 'alive')
  assert.is(self.member('vouched 2'), undefined)
  assert.is(self.member('made up'), undefined)
  assert.not(actions.some(({ type }) => type === 'dial'))
  const requested = sent(self.on({ type: 'attested' }), 'digests')
  assert.is(requested.length, 1, 'newly vouched members trigger a table sync')
})

strangers('a suspicion makes neighbours probe, and a reported death makes everyone probe', () => {
  const self = context(OTHERS, {}, 'me', { isPublic: true })
  const isNear = (id: string) => isNeighbour(self.state, peer(id))
  const near = OTHERS.find(isNear) as string
  const far = OTHERS.filter((id) => !isNear(id)).slice(0, 2) as [string, string]
  const suspect = (id: string): Rumour => {
    return { type: 'suspect', id: peer(id), incarnation: 0, accuser: peer('other 3') }
  }
  const rumours = [
    suspect(near),
    suspect(far[0]),
    { type: 'dead', id: peer(far[1]), incarnation: 0 } as const
  ]
  const actions = self.receive('other 3', { type: 'news', rumours })
  assert.equal(
    sent(actions, 'ping').map(({ to }) => to),
    [near, far[1]]
  )
})

strangers('table sync reports a missed death, which the receiver verifies by probing', () => {
  const self = context(['a', 'b'], {}, 'me', { isPublic: true })
  while (self.member('b')?.state !== 'dead') answer(self, self.runTo(self.nowMs + 100), ['a'])
  const entries = [{ member: alive('b'), agoS: 0, signature: undefined }]
  const actions = self.receive('a', { type: 'entries', bits: 0, entries, wants: [], more: false })
  assert.equal(
    sent(actions, 'news').map(({ to, message }) => [to, message.rumours]),
    [['a', [{ type: 'dead', id: 'b', incarnation: 0 }]]]
  )
  const other = context(['b', 'c'], {}, 'a', { isPublic: true })
  const reported = other.receive('me', sent(actions, 'news')[0]?.message ?? { type: 'news', rumours: [] })
  assert.equal(
    sent(reported, 'ping').map(({ to }) => to),
    ['b']
  )
})

strangers.run()
