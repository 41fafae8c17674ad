/** The addresses in the invite of a private network. */
import { BEHIND_ROUTER } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { knownPeers } from '../../src/shell/known-peers.ts'

const known = suite('known peers')

known('an invite adds two members that others can dial, and prefers DNS names', () => {
  const member = (id: string, addresses: string[], more = {}) =>
    [id, { member: { id, addresses, state: 'alive', ...more } }] as const
  const ip = (n: number) => `/ip4/192.0.2.${n}/tcp/4001`
  const table = new Map([
    member('dead', [ip(2)], { state: 'dead' }),
    member('hidden', [ip(3)], { zone: BEHIND_ROUTER }),
    member('local', ['/ip4/127.0.0.1/tcp/4001']),
    member('first', [ip(4)]),
    member('second', [ip(5)]),
    member('named', [ip(6), '/dns/six.example/tcp/4001'])
  ])
  const own = [`${ip(1)}/p2p/self`]
  const shell = {
    id: 'self',
    network: {},
    transport: { addresses: () => own },
    core: { membership: { table: { known: table } } }
  }
  assert.equal(knownPeers(shell as unknown as Parameters<typeof knownPeers>[0]), [
    ...own,
    '/dns/six.example/tcp/4001/p2p/named',
    `${ip(4)}/p2p/first`
  ])
})

known.run()
