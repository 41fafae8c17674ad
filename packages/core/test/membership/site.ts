import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { alive, answer, type Context, context, peer, signed } from '../support/membership-harness.ts'

const IPV6 = '/ip6/2a00:1:2:3::9'
const [OLD, NEW] = ['/ip4/11.0.0.1', '/ip4/11.0.0.2']

const behindNat = (externalHost: string, siteHost?: string) =>
  context([], {}, 'me', { isHidden: true, externalHost, siteHost })

function meet(self: Context, name: string, type: 'lan' | 'punched', ...hosts: string[]): void {
  const member = signed({ ...alive(name, 1), addresses: hosts.map((host) => `${host}/p2p-circuit`) })
  self.on({ type: 'connected', peer: peer(name) })
  self.on({ type: 'path', peer: peer(name), path: { type } })
  self.receive(name, { type: 'news', rumours: [{ type: 'metadata', member }] })
}

/** The zone after the next review. */
function zoneOf(self: Context): string | undefined {
  answer(self, self.runTo(self.nowMs + 1_100), ['a', 'b'])
  return self.member('me')?.zone
}

const site = suite('the site of a dual-stack home')

site('takes the IPv4 address of a member in its LAN, and of no other', () => {
  const self = behindNat(IPV6)
  meet(self, 'a', 'punched', OLD)
  assert.is(zoneOf(self), 'site 2a00:1:2:3')
  meet(self, 'b', 'lan', NEW)
  assert.is(zoneOf(self), 'site 11.0.0.2')

  const observedByIpv4 = behindNat(NEW)
  meet(observedByIpv4, 'a', 'lan', OLD)
  assert.is(zoneOf(observedByIpv4), 'site 11.0.0.2')
})

site('keeps the address while the neighbour is off, also after a restart, but not in another home', () => {
  const self = behindNat(IPV6)
  meet(self, 'a', 'lan', OLD)
  zoneOf(self)
  self.on({ type: 'disconnected', peer: peer('a') })
  const saved = self.runTo(60_000).findLast((action) => action.type === 'persist-members')
  assert.equal([self.member('me')?.zone, saved?.siteHost], ['site 11.0.0.1', OLD])

  const restarted = behindNat(IPV6, OLD)
  assert.equal([restarted.member('me')?.zone, zoneOf(restarted)], ['site 11.0.0.1', 'site 11.0.0.1'])
  restarted.state.reach.host = '/ip6/2a00:7:7:7::9'
  assert.is(zoneOf(restarted), 'site 2a00:7:7:7')
})

site('a new address of the router replaces the one that other members have taken over', () => {
  const self = behindNat(IPV6)
  meet(self, 'a', 'lan', OLD, IPV6)
  assert.is(zoneOf(self), 'site 11.0.0.1')
  meet(self, 'b', 'lan', NEW)
  assert.is(zoneOf(self), 'site 11.0.0.2')
})

site.run()
