/** Nodes with DNS names. Each name resolves to an address of its own in 127.0.0.0/8. */
// limit: 120 s
import { join } from 'node:path'
import { type CairnError, SEAT_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import type { NodeOptions } from '../../src/api/options.ts'
import { newNetwork } from '../../src/home/network.ts'
import { createNode } from '../../src/node.ts'
import { temporary } from '../support/home.ts'
import { fakeHosts } from '../support/hosts.ts'
import { FAST } from '../support/nodes.ts'
import { openPeer, until } from '../support/peers.ts'
import { scoped, type Use } from '../support/scope.ts'

const names = suite('DNS names')

const SMALL = { capacity: 64 * 2 ** 20, config: FAST }
const bare = (address: string | undefined) => address?.replace(/\/p2p\/.*/, '') ?? ''
const alive = (node: CairnNode) => node.peers().filter(({ state }) => state === 'alive').length
const failureOf = (work: Promise<unknown>) =>
  work.then(
    () => 'no failure',
    (error: CairnError) => `${error.code}: ${error.message}`
  )

/** Starts nodes in named data directories, and stops them when the test ends. */
async function starter(use: Use) {
  const { path } = use(await temporary())
  return async (name: string, more: Partial<NodeOptions> = {}): Promise<CairnNode> => {
    const node = await createNode({ home: join(path, name), ...SMALL, ...more })
    use({ [Symbol.asyncDispose]: () => node.stop() })
    return node
  }
}

names(
  'nodes find each other again after every address has changed',
  scoped(async (use) => {
    const hosts = use(fakeHosts())
    // The last name is too long for gossip to carry it with a node id.
    const all = ['a.test', 'b.test', `${'c'.repeat(60)}.${'c'.repeat(18)}.test`]
    const move = (net: number) => all.map((name, i) => hosts.set(name, `127.0.${net}.${i + 1}`))
    const start = await starter(use)
    move(1)
    const before: CairnNode[] = []
    for (const name of all) {
      before.push(await start(name, { listen: [`/dns/${name}/tcp/0`], join: await before[0]?.invite() }))
    }
    await until(() => before.every((node) => alive(node) === 3), 'all have met')
    const advertised = before.map((node) => node.addresses())
    assert.match(advertised[0]?.join() ?? '', /^\/dns\/a\.test\/tcp\/[1-9]\d*\/p2p\/\w+$/)
    for (const node of before) await node.stop()

    move(2)
    const after = await Promise.all(all.map((name) => start(name)))
    await until(() => after.every((node) => alive(node) === 3), 'all have met again')
    assert.equal(
      after.map((node) => node.addresses()),
      advertised
    )
  })
)

names(
  'an advertised name replaces the listen address, and is remembered until it is cleared',
  scoped(async (use) => {
    use(fakeHosts())
    const { path: home } = use(await temporary())
    const started = async (more: Partial<NodeOptions>) => {
      const node = await createNode({ home, ...SMALL, ...more })
      const reported = { addresses: node.addresses().map(bare), notes: node.notes.join() }
      const { unresolved } = await node.outlook()
      await node.stop()
      return { ...reported, unresolved }
    }
    const first = await started({ advertise: ['/dns/a.test/tcp/14001', '/dns/b.test/tcp/0'] })
    assert.equal(first.unresolved, ['a.test', 'b.test'])
    assert.match(first.notes, 'advertises a.test but listens on loopback only')
    assert.equal((await started({})).addresses, first.addresses)
    const [listened = ''] = (await started({ advertise: [] })).addresses
    assert.equal(first.addresses, [
      '/dns/a.test/tcp/14001',
      listened.replace('/ip4/127.0.0.1', '/dns/b.test')
    ])
  })
)

names(
  'a seed leads to the network when no address in the invite answers',
  scoped(async (use) => {
    use(fakeHosts()).set('b.test', '127.0.1.2')
    const start = await starter(use)
    const member = await start('b', { listen: ['/dns/b.test/tcp/0'] })
    const invite = (await member.invite()).replaceAll('b.test', 'gone.test')
    const seeds = ['/dns/gone.test/tcp/4001', bare(member.addresses()[0])]
    assert.is((await start('c', { join: invite, seeds })).network.id, member.network.id)
  })
)

names(
  'a peer whose name still has its old address does not count as behind NAT',
  scoped(async (use) => {
    use(fakeHosts()).set('moved.test', '127.0.1.9')
    const network = newNetwork({ open: false })
    const requested = use(await openPeer(network))
    const moved = use(await openPeer(network, { advertise: ['/dns/moved.test/tcp/0'] }))
    await moved.transport.dial(requested.transport.addresses())
    assert.ok(await requested.transport.canDial(moved.id))
  })
)

names(
  'in a public network a node advertises the addresses of its name, if they are public',
  scoped(async (use) => {
    use(fakeHosts()).set('a.test', '127.0.1.1')
    const network = newNetwork({ open: true, rules: SEAT_RULES })
    const advertise = ['/dns/a.test/tcp/4001']
    const local = use(await openPeer(network, { advertise, local: true }))
    assert.equal(local.transport.addresses().map(bare), ['/ip4/127.0.1.1/tcp/4001'])
    assert.equal(use(await openPeer(network, { advertise })).transport.addresses(), [])
  })
)

names(
  'a name that cannot be used is reported with the cause',
  scoped(async (use) => {
    use(fakeHosts()).set('elsewhere.test', '192.0.2.77')
    const network = newNetwork({ open: false })
    const refusal = (options: { listen?: string[]; advertise?: string[] }) =>
      failureOf(openPeer(network, options).then(use))
    assert.match(await refusal({ listen: ['/dns/gone.test/tcp/0'] }), /^BAD_CONFIG.*does not resolve/)
    assert.match(await refusal({ listen: ['/dns/elsewhere.test/tcp/0'] }), '192.0.2.77, which this machine')
    assert.match(await refusal({ advertise: ['/ip4/0.0.0.0/tcp/1'] }), 'no other node can connect')
    assert.match(await refusal({ advertise: [`/dns/${'a'.repeat(90)}/tcp/1`] }), 'more than 84 characters')
    const { transport } = use(await openPeer(network))
    assert.match(await failureOf(transport.dial(['/dns/gone.test/tcp/1'])), /^UNREACHABLE.*does not resolve/)
  })
)

names.run()
