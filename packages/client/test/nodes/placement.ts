import type { PeerId } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { placementMembers, votersAmong } from '../../src/nodes/placement.ts'
import type { PeerInfo } from '../../src/nodes/types.ts'

const GIB = 2 ** 30

function peer(n: number, more: Partial<PeerInfo> = {}): PeerInfo {
  const attributes = { addresses: [], capacity: 64 * GIB, full: false, version: '1', zone: undefined }
  const none = { name: undefined, http: undefined, connected: true, self: false }
  return { id: `peer-${n}` as PeerId, state: 'alive', incarnation: 0, ...attributes, ...none, ...more }
}

const idsOf = (member: readonly { id: string }[]) => member.map(({ id }) => Number(id.slice(5)))
const seat = (isElder: boolean) => ({ bytes: 4 * GIB, range: '10.0.0.0/24', isElder })

test('without seats, every live node is placed with its full capacity', () => {
  const peers = [
    peer(0),
    peer(1, { zone: 'attic' }),
    peer(2, { state: 'dead' }),
    peer(3, { state: 'leaving' })
  ]
  assert.equal(placementMembers(peers), [
    { id: 'peer-0', weight: 256, zone: undefined },
    { id: 'peer-1', weight: 256, zone: 'attic' }
  ])
  assert.equal(votersAmong(peers, 3), placementMembers(peers))
})

test('in a public network what counts is the seat, and elders vote if there are enough', () => {
  const seated = [0, 1, 2, 3, 4].map((n) => peer(n, { seat: seat(n < 3) }))
  const peers = [...seated, peer(5, { capacity: 2 ** 50 })]
  assert.equal(idsOf(placementMembers(peers)), [0, 1, 2, 3, 4])
  assert.equal(placementMembers(peers)[0], { id: 'peer-0', weight: 16, zone: '10.0.0.0/24' })
  assert.equal(idsOf(votersAmong(peers, 3)), [0, 1, 2])
  assert.equal(idsOf(votersAmong(peers, 5)), [0, 1, 2, 3, 4])
})

test.run()
