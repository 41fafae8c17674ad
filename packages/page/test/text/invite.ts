import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isLocalInvite } from '../../src/text/invite.ts'

const inviteAt = (...hosts: string[]): string =>
  `${hosts.map((host) => `${host}/tcp/4001/p2p/PEER`).join(',')}/cairn/TOKEN`

test('an invite is local unless one of its addresses can be dialled from elsewhere', () => {
  const local = ['/ip4/192.168.1.2', '/ip4/172.31.0.1', '/ip4/10.0.0.1', '/ip6/fd00::1']
  assert.ok(isLocalInvite(inviteAt(...local)))
  for (const host of ['/ip4/172.32.0.1', '/ip4/192.0.2.1', '/ip6/2001:db8::1', '/dns/nas.test'])
    assert.not(isLocalInvite(inviteAt(...local, host)), host)
})

test.run()
