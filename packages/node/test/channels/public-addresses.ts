import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isPublicAddress, isPublicIp } from '../../src/channels/public-addresses.ts'

const PEER = '12D3KooWJzDj6Ly5pmdqNWD3XhGmXZ8nDqZoVfu8KhVFfNSDfjTQ'

/** These addresses are only classified, never dialled. */
const INSIDE: readonly (readonly [string, readonly string[]])[] = [
  ['this machine', ['127.0.0.1', '127.255.0.9', '::1', '0.0.0.0', '0.1.2.3', '::']],
  [
    'a home',
    ['10.0.0.1', '172.16.0.1', '172.31.255.255', '192.168.1.1', 'fc00::1', 'fd12:3456::1', 'fec0::1']
  ],
  ['a provider', ['100.64.0.1', '100.127.255.255']],
  ['one link', ['169.254.1.1', 'fe80::1', 'febf::1', 'fe80::1%eth0']],
  ['many at once', ['224.0.0.1', '239.255.255.255', '255.255.255.255', 'ff02::1']],
  [
    'metadata services',
    ['169.254.169.254', '100.100.100.200', '192.0.0.192', '168.63.129.16', 'fd00:ec2::254']
  ],
  [
    'examples and tests',
    ['192.0.2.1', '198.18.0.1', '198.51.100.7', '203.0.113.9', '2001:db8::1', '3fff::1']
  ],
  ['not given out', ['240.0.0.1', '4000::1', '::2', '100::1', '5f00::1']],
  ['IPv4 written as IPv6', ['::ffff:127.0.0.1', '::ffff:7f00:1', '::ffff:a00:1', '0:0:0:0:0:FFFF:A9FE:A9FE']],
  [
    'IPv4 within IPv6',
    ['::127.0.0.1', '64:ff9b::7f00:1', '64:ff9b:1::a00:1', '2002:7f00:1::', '2001:0:7f00:1::']
  ],
  ['odd spellings', ['127.1', '0x7f.1', '0177.0.0.1', '2130706433', '0x7f000001', '0xa9fea9fe', '10.1']],
  ['no address', ['', 'localhost', '127.0.0.1.nip.io', '8.8.8.8.8', ' 127.0.0.1', '8.8.8.8 ', '::g']]
]

const outside = suite('outside')

outside('loopback, LAN and cloud-internal addresses are not public', () => {
  for (const [what, addresses] of INSIDE) {
    for (const one of addresses) {
      assert.is(isPublicIp(one), false, `${what}: ${one}`)
    }
  }
})

outside('a public address is recognized in any notation', () => {
  const all = [
    '8.8.8.8',
    '172.15.0.1',
    '172.32.0.1',
    '100.128.0.1',
    '192.167.1.1',
    '169.253.1.1',
    '223.255.255.1'
  ]
  const v6 = ['2606:4700::1111', '2a00:1450:4001:81b::200e', '::ffff:8.8.8.8', '::FFFF:808:808']
  for (const one of [...all, ...v6]) assert.is(isPublicIp(one), true, one)
})

outside('a public multiaddr is only an IP address, a TCP port and a peer id', () => {
  const cases: [string, boolean][] = [
    ['/ip4/8.8.8.8/tcp/4001', true],
    [`/ip4/8.8.8.8/tcp/4001/p2p/${PEER}`, true],
    [`/ip6/2a00:1450:4001:81b::200e/tcp/4001/p2p/${PEER}`, true],
    ['/ip4/127.0.0.1/tcp/4001', false],
    ['/ip6/::ffff:127.0.0.1/tcp/4001', false],
    ['/ip4/8.8.8.8/tcp/0', false],
    ['/ip4/8.8.8.8/udp/4001', false],
    ['/ip4/8.8.8.8/tcp/4001/ip4/127.0.0.1/tcp/80', false],
    [`/ip4/8.8.8.8/tcp/4001/p2p/${PEER}/p2p-circuit`, false],
    ['/ip6zone/eth0/ip6/fe80::1/tcp/4001', false],
    ['/dns4/localhost/tcp/4001', false],
    ['/dns4/example.org/tcp/4001', false],
    ['/dns/2130706433/tcp/4001', false],
    ['/dnsaddr/example.org', false],
    ['/unix/%2Fvar%2Frun%2Fdocker.sock', false],
    ['8.8.8.8:4001', false],
    ['', false]
  ]
  for (const [text, expected] of cases) assert.is(isPublicAddress(text), expected, text)
})

outside.run()
