// limit: 120 s
import { SEAT_RULES, TESTNET_RULES } from '@cairn/core'
import { multiaddr } from '@multiformats/multiaddr'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createDialPolicy } from '../../src/channels/public-addresses.ts'
import { resolveNames } from '../../src/channels/resolve.ts'
import { decodeGenesis, encodeGenesis, genesisId } from '../../src/home/genesis.ts'
import { formatInvite, inviteText, newNetwork, parseInvite } from '../../src/home/network.ts'
import { joinNetwork } from '../../src/net/joining.ts'
import { createLinks, type Links } from '../../src/net/links.ts'
import { createNode } from '../../src/node.ts'
import { temporary } from '../support/home.ts'
import { fakeHosts } from '../support/hosts.ts'
import { blocksOf, uploadOn } from '../support/nodes.ts'
import { codeOf, openPeer, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'
import { createSoleSeat } from '../support/sole-seat.ts'

const PEER = '12D3KooWJzDj6Ly5pmdqNWD3XhGmXZ8nDqZoVfu8KhVFfNSDfjTQ'
const newPublic = () => newNetwork({ open: true, rules: TESTNET_RULES, replicas: 2 })

const strangers = suite('strangers')

strangers('the id of a public network is the hash of its rules', async () => {
  const { id, genesis } = newPublic()
  assert.ok(genesis)
  if (genesis === undefined) return
  const bytes = encodeGenesis(genesis)
  assert.is(genesisId(bytes), id)
  assert.equal(decodeGenesis(bytes, id), genesis)
  const eased = encodeGenesis({ ...genesis, rules: { ...genesis.rules, rangeMembers: 99 } })
  assert.is(await codeOf((async () => decodeGenesis(eased, id))()), 'WRONG_NETWORK')
  const rules = { ...genesis.rules, tides: 2 }
  const newer = encodeGenesis({ ...genesis, rules })
  assert.is(await codeOf((async () => decodeGenesis(newer, genesisId(newer)))()), 'WRONG_VERSION')
})

strangers(
  'a joiner learns the rules from the first node, by invite or by address',
  scoped(async (use) => {
    const network = newPublic()
    const member = use(await openPeer(network, { local: true }))
    const [address = ''] = member.transport.addresses()
    for (const join of [formatInvite([address], network), address]) {
      const { credentials, addresses } = joinNetwork.credentials(undefined, join)
      const joiner = use(await openPeer(credentials, { local: true }))
      assert.is(await joiner.transport.dial(addresses), member.id)
      assert.equal(joiner.transport.network(), network)
      const next = use(await openPeer({}, { local: true }))
      await next.transport.dial(joiner.transport.addresses())
      assert.equal(next.transport.network(), network, 'the joiner lets others in')
    }
  })
)

strangers(
  'admission at a private address does not count as joining, unless the network is local',
  scoped(async (use) => {
    const member = use(await openPeer(newPublic(), { local: true }))
    const joiner = use(await openPeer({}))
    assert.is(await codeOf(joiner.transport.dial(member.transport.addresses())), 'FORBIDDEN')
    assert.is(joiner.transport.network(), undefined)
  })
)

strangers(
  'a node without support for public networks is asked to update, and keeps working',
  scoped(async (use) => {
    const network = newPublic()
    const member = use(await openPeer(network, { local: true }))
    // `open` without a genesis selects the handshake of private and open networks, as in older nodes
    const old = use(await openPeer({ id: network.id, open: true, replicas: 2 }))
    await old.transport.dial(member.transport.addresses()).then(
      () => assert.unreachable(),
      (error) => {
        assert.is(error.code, 'WRONG_VERSION')
        assert.match(error.message, 'speaks version 1002 of the protocol, this node version 3')
        assert.is(error.shellHint, 'update cairn on this machine')
      }
    )
    const private_ = newNetwork({ open: false })
    const home = use(await openPeer(private_))
    const other = use(await openPeer(private_))
    assert.is(await codeOf(home.transport.dial(member.transport.addresses())), 'WRONG_NETWORK')
    assert.is(await codeOf(member.transport.dial(home.transport.addresses())), 'WRONG_NETWORK')
    assert.is(await other.transport.dial(home.transport.addresses()), home.id)
  })
)

strangers(
  'an invite to a public network never joins an open one instead',
  scoped(async (use) => {
    const { id } = newPublic()
    const pretender = use(await openPeer({ id, open: true, replicas: 1 }))
    const joiner = use(await openPeer({ id, isPublic: true }, { local: true }))
    assert.is(await codeOf(joiner.transport.dial(pretender.transport.addresses())), 'WRONG_NETWORK')
    assert.is(joiner.transport.network(), undefined)
  })
)

/** Links over a dialler that records addresses instead of dialling them. */
function recording(isStrict: boolean): { links: Links; dialled: string[] } {
  const dialled: string[] = []
  const links = createLinks({
    libp2p: new EventTarget() as Parameters<typeof createLinks>[0]['libp2p'],
    async dial(address) {
      dialled.push(`${address}`)
      throw new Error('not here')
    },
    dialFromPort: () => Promise.reject(new Error('not here')),
    bound: () => [],
    self: 'self' as never,
    credentials: {},
    relayClient: undefined as never,
    relayRefusal: undefined as never,
    gate: createDialPolicy(() => isStrict),
    addresses: () => [],
    on: { connected() {}, disconnected() {}, rejected() {}, unreached() {} },
    handshakeMs: 1_000
  })
  return { links, dialled }
}

strangers(
  'untrusted peers cannot make this node dial loopback, the LAN or a metadata service',
  scoped(async (use) => {
    use(fakeHosts()).set('localhost', '127.0.0.1').set('metadata.google.internal', '169.254.169.254')
    const inside = ['/ip4/127.0.0.1', '/ip4/192.168.1.1', '/ip4/169.254.169.254', '/ip6/::1', '/ip6/fe80::1']
    const hidden = [
      '/ip6/::ffff:10.0.0.1',
      '/dns4/localhost',
      '/dns/metadata.google.internal',
      '/ip4/224.0.0.1'
    ]
    const reported = [...inside, ...hidden].map((host) => `${host}/tcp/80`)
    const good = '/ip4/8.8.8.8/tcp/4001'
    const strict = recording(true)
    const full = [...reported, good].map((address) => `${address}/p2p/${PEER}`)
    assert.is(await codeOf(strict.links.dial(full)), 'UNREACHABLE')
    strict.links.setAddresses(PEER as never, [...reported, good])
    assert.is(await codeOf(strict.links.connection(PEER as never, 'bulk')), 'UNREACHABLE')
    assert.equal(strict.dialled, [`${good}/p2p/${PEER}`, `${good}/p2p/${PEER}`])
    assert.is(await codeOf(strict.links.dial(full.slice(0, -1))), 'FORBIDDEN')
    const elsewhere = recording(false)
    await codeOf(elsewhere.links.dial(full))
    assert.is(elsewhere.dialled.length, full.length, 'other networks dial them all')
  })
)

strangers('a candidate that is retried before it has answered is dialled once', async () => {
  const { links, dialled } = recording(false)
  const address = '/ip4/127.0.0.1/tcp/1'
  const all = [1, 2, 3].map(() => codeOf(links.dial([address], PEER as never)))
  assert.equal(await Promise.all(all), ['UNREACHABLE', 'UNREACHABLE', 'UNREACHABLE'])
  assert.equal(dialled, [`${address}/p2p/${PEER}`])
  await codeOf(links.dial([address], PEER as never))
  assert.is(dialled.length, 2, 'and again later')
})

strangers(
  'a node behind NAT advertises its external address and no private one',
  scoped(async (use) => {
    const { transport } = use(await openPeer(newPublic()))
    assert.equal([transport.addresses(), transport.lacksAddress()], [[], true])
    transport.setExternal(['/ip4/10.0.0.1/tcp/4001', '/ip4/8.8.8.8/tcp/4001', 'nonsense'])
    assert.equal(transport.addresses(), [`/ip4/8.8.8.8/tcp/4001/p2p/${transport.id}`])
    transport.setExternal([])
    assert.equal(transport.addresses(), [])
    const here = use(await openPeer(newPublic(), { local: true }))
    here.transport.setExternal(['/ip4/8.8.8.8/tcp/4001'])
    assert.is(here.transport.addresses().length, 1, 'one that has an address tells its own')
  })
)

strangers(
  'LAN discovery finds a node without a working address, but only if enabled',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const at = { capacity: 64 * 2 ** 20, listen: ['/ip4/127.0.0.1/tcp/0'], mdns: true }
    const create = { open: true, replicas: 1, rules: TESTNET_RULES }
    const founder = await createNode({ ...at, home: `${path}/founder`, create })
    try {
      assert.is(await codeOf((async () => founder.invite())()), 'UNREACHABLE', 'strangers could not use it')
      const gone = `/ip4/127.0.0.1/tcp/1/p2p/${PEER}`
      const network = { network: founder.network.id, isPublic: true } as const
      const join = inviteText({ ...network, addresses: [gone] })
      const joiner = await createNode({ ...at, home: `${path}/joiner`, join, local: true })
      try {
        assert.equal(joiner.network, founder.network)
        await until(() => founder.peers().length === 2, 'they know each other')
        joiner.announceHttp('http://127.0.0.1:9')
        const reported = () => founder.peers().find(({ id }) => id === joiner.id)
        const before = reported()?.incarnation ?? 0
        await until(() => (reported()?.incarnation ?? 0) > before, 'it says something new of itself')
        assert.is(reported()?.http, undefined, 'clients are not sent to where a stranger says')
      } finally {
        await joiner.stop()
      }
    } finally {
      await founder.stop()
    }
  })
)

strangers(
  'an invite to a public network still works after its creator has left',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const at = { capacity: 64 * 2 ** 20, listen: ['/ip4/127.0.0.1/tcp/0'], local: true }
    const create = { open: true, replicas: 1, rules: TESTNET_RULES }
    const founder = await createNode({ ...at, home: `${path}/founder`, create })
    const member = await createNode({ ...at, home: `${path}/member`, join: founder.invite() })
    try {
      await until(() => founder.peers().some(({ id }) => id === member.id), 'the founder knows the member')
      const join = founder.invite()
      assert.equal(parseInvite(join).addresses, [...founder.addresses(), ...member.addresses()])
      await founder.stop()
      const late = await createNode({ ...at, home: `${path}/late`, join })
      assert.equal(late.network, member.network)
      await late.stop()
    } finally {
      await member.stop()
      await founder.stop()
    }
  })
)

strangers('a DNS name is resolved once, and the result is checked', async () => {
  const check = async (name: string) => {
    if (name === 'gone.example') throw new Error('ENOTFOUND')
    return [
      { address: '10.0.0.1', family: 4 },
      { address: '8.8.8.8', family: 4 },
      { address: '::1', family: 6 }
    ]
  }
  const names = [
    '/dns4/seed.example/tcp/1',
    '/dns6/seed.example/tcp/1',
    '/dns/gone.example/tcp/1',
    '/ip4/8.8.4.4/tcp/1'
  ]
  const found = await resolveNames(names, check)
  assert.equal(found, ['/ip4/10.0.0.1/tcp/1', '/ip4/8.8.8.8/tcp/1', '/ip6/::1/tcp/1', '/ip4/8.8.4.4/tcp/1'])
  const gate = createDialPolicy(() => true)
  assert.equal(
    found.map((one) => gate.mayDial(multiaddr(one))),
    [false, true, false, true]
  )
})

strangers('an invite to a public network has its own version, which older versions refuse', () => {
  const network = newPublic()
  const address = `/ip4/8.8.8.8/tcp/4001/p2p/${PEER}`
  const invite = formatInvite([address], network)
  assert.equal(parseInvite(invite), { addresses: [address], network: network.id, isPublic: true })
  const token = Buffer.from(invite.slice(invite.lastIndexOf('/') + 1), 'base64url')
  assert.is(token[0], 2)
})

strangers(
  'untrusted peers learn no private address, zone or HTTP URL, unless the network is local',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const rules = { ...SEAT_RULES, ageingMs: 120_000, roundMs: 10_000 }
    const at = { capacity: 64 * 2 ** 20, create: { open: true, replicas: 1, rules }, zone: 'attic' }
    const listen = ['/ip4/127.0.0.1/tcp/0']
    for (const local of [false, true]) {
      const node = await createNode({ ...at, home: `${path}/${local}`, listen, local })
      try {
        node.announceHttp('http://192.168.1.9:7401')
        if (local) await until(() => node.peers()[0]?.http !== undefined, 'it is told')
        const [self] = node.peers()
        assert.equal(node.network.rules, rules)
        assert.is(self?.addresses.length, local ? 1 : 0)
        assert.is(self?.http, local ? 'http://192.168.1.9:7401' : undefined)
        assert.is(self?.zone, undefined)
      } finally {
        await node.stop()
      }
      const again = await createNode({ home: `${path}/${local}`, create: { open: false } })
      assert.equal(again.network.rules, rules, 'the home remembers the rules')
      assert.equal(again.notes, [], 'and nothing else was asked for')
      await uploadOn(again).put(blocksOf(1))
      assert.is(again.stored().blocks, 1, 'and that its founder has a seat')
      await again.stop()
      const other = await createNode({ home: `${path}/${local}`, create: { open: true, rules: SEAT_RULES } })
      assert.match(other.notes.join(), 'which is unchanged', 'other rules are not taken in silence')
      await other.stop()
    }
  })
)

strangers(
  'a put from a node without a seat goes to the seated node, and a dial reveals an address',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const at = { capacity: 64 * 2 ** 20, listen: ['/ip4/127.0.0.1/tcp/0'], local: true }
    const create = { open: true, replicas: 2, rules: TESTNET_RULES }
    const founder = await createSoleSeat({ ...at, home: `${path}/founder`, create })
    // On a busy machine the joiner would stand in for the founder, which then fetches those blocks too.
    const config = { standInLeastMs: 20_000, standInAfterMs: 20_000 }
    const joiner = await createNode({ ...at, home: `${path}/joiner`, join: founder.invite(), config })
    try {
      const { short } = await uploadOn(joiner).put(blocksOf(3))
      assert.equal([founder.stored().blocks, joiner.stored().blocks], [3, 0])
      assert.match(
        short[0]?.reason ?? '',
        `replicas on nodes without a seat do not count yet: ${joiner.name}`
      )
      const waits =
        '2 copies need 2 nodes with a seat, and 1 has one: ' +
        `3 blocks to copy once a new node gets one (${joiner.name})`
      assert.is((await founder.status()).reason, waits)
      // A twentieth of the founder's disk is for members without a seat.
      const refusal = await uploadOn(joiner)
        .put(blocksOf(40, 200_000))
        .then(
          () => undefined,
          (error: Error) => error.message
        )
      assert.match(refusal ?? '', /reserves for owners without a seat is full/)
      const { blocks } = founder.stored()
      assert.ok(blocks > 10 && blocks < 20, `${blocks} blocks`)
    } finally {
      await joiner.stop()
      await founder.stop()
    }
    const network = newPublic()
    const one = use(await openPeer(network, { local: true }))
    const two = use(await openPeer(network, { local: true }))
    const [address = ''] = one.transport.addresses()
    assert.is(await two.transport.probeAddresses(one.id, [address]), address.replace(/\/p2p\/.*/, ''))
    assert.is(await two.transport.probeAddresses(two.id, [address]), undefined, 'another answers there')
  })
)

strangers.run()
