import { type DialRoute, dialRoutes, pathTo } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { alive, answer, type Context, context, peer, sent } from '../support/membership-harness.ts'

const typesOf = (routes: readonly DialRoute[]) => routes.map(({ type }) => type).join()

function among(names: readonly string[]): Context {
  const self = context()
  for (const name of names) {
    self.on({ type: 'connected', peer: peer(name) })
    self.receive(name, { type: 'news', rumours: [{ type: 'metadata', member: alive(name, 1) }] })
  }
  return self
}

/** Fails every search for a better path to a relayed peer. Returns their times in seconds, and routes. */
function searchesFor(name: string): { self: Context; searches: string[] } {
  const self = among([name, 'relay'])
  const searches: string[] = []
  self.on({ type: 'path', peer: peer(name), path: { type: 'relayed', relay: peer('relay') } })
  while (self.nowMs < 700_000) {
    const actions = self.runTo(self.nowMs + 250)
    answer(self, actions, [name, 'relay'])
    for (const { routes } of actions.filter((action) => action.type === 'improve-path')) {
      searches.push(`${5 * Math.round(self.nowMs / 5_000)} ${typesOf(routes)}`)
      const reasons = Object.fromEntries(routes.map(({ type }) => [type, `no ${type}`]))
      self.on({ type: 'path-failed', peer: peer(name), reasons })
    }
  }
  return { self, searches }
}

const paths = suite('path search')

paths('a relayed pair searches with a backoff, the lower id punches first, and both know the reason', () => {
  const [lower, higher] = [searchesFor('z'), searchesFor('a')]
  assert.equal(lower.searches, [...[0, 5, 35, 335].map((s) => `${s} direct,punch`), '635 direct'])
  assert.equal(higher.searches, ['0 direct', '5 direct', '35 direct,punch', '335 direct', '635 direct'])
  const { self } = higher
  assert.equal(pathTo(self.state, peer('a')), { type: 'relayed', reason: 'no direct; no punch' })
  self.on({ type: 'path', peer: peer('a'), path: { type: 'inbound' } })
  assert.equal(pathTo(self.state, peer('a')), { type: 'direct', reason: undefined })
})

paths('a member that reaches a silent peer becomes a route to it, but only after a dial has failed', () => {
  const self = among(['a', 'b'])
  const probeIndirectly = () => {
    for (;;) {
      const actions = self.runTo(self.nowMs + 100)
      answer(self, actions, ['b'])
      const message = sent(actions, 'probe')[0]?.message
      if (message?.type === 'probe')
        return self.receive('b', { type: 'probed', seq: message.seq, reached: true })
    }
  }
  assert.equal(probeIndirectly(), [{ type: 'check-path', peer: 'a' }])
  self.on({ type: 'disconnected', peer: peer('a') })
  assert.is(typesOf(dialRoutes(self.state, peer('a'))), 'direct')
  self.on({ type: 'path-failed', peer: peer('a'), reasons: { direct: 'no route' } })
  assert.equal(pathTo(self.state, peer('a')), { type: undefined, reason: 'no route' })
  assert.equal(probeIndirectly(), [])
  assert.equal(dialRoutes(self.state, peer('a')), [{ type: 'direct' }, { type: 'relay', relay: 'b' }])
})

paths.run()
