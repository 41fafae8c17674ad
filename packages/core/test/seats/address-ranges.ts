import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { rangeOf } from '../../src/seats/address-ranges.ts'

test('an address range is an IPv4 /24 or IPv6 /48, in any notation', () => {
  for (const [address, range] of [
    ['/ip4/203.0.113.7/tcp/4101', '203.0.113.0/24'],
    ['/ip4/127.3.2.1/tcp/4101/p2p/abc', '127.3.2.0/24'],
    ['/ip6/2001:db8:1:2::5/tcp/4101', '2001:db8:1::/48'],
    ['/ip6/2001:0DB8:0001:0002:0:0:0:5/tcp/4101', '2001:db8:1::/48'],
    ['/ip6/::1/tcp/4101', '0:0:0::/48'],
    ['/ip6/fe80::1%eth0/tcp/4101', 'fe80:0:0::/48'],
    ['/ip6/::ffff:203.0.113.7/tcp/4101', '203.0.113.0/24'],
    ['/ip6/::ffff:cb00:7107/tcp/4101', '203.0.113.0/24'],
    ['/dns4/example.org/tcp/4101', undefined],
    ['/ip4/203.0.113/tcp/4101', undefined],
    ['/ip4/203.0.113.256/tcp/4101', undefined],
    ['/ip6/1::2::3/tcp/4101', undefined],
    ['/ip6/1:2:3/tcp/4101', undefined],
    ['', undefined]
  ] as const) {
    assert.is(rangeOf(address), range, address)
  }
})

test.run()
