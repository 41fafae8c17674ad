import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createForgotten, type ForgottenMember } from '../../src/home/forgotten.ts'

const forgotten = suite('forgotten')

forgotten(
  'a node stays forgotten across restarts until it returns, and a failed write changes nothing',
  async () => {
    const id = 'a' as PeerId
    let disk: readonly ForgottenMember[] = []
    const save = async (members: readonly ForgottenMember[]) => {
      disk = members
    }
    await createForgotten([], save).add([{ id, incarnation: 3 }])
    const again = createForgotten(disk, async () => Promise.reject(new Error('the disk is full')))
    const listed = (['dead', 'alive', 'left'] as const).map((state) => again.has({ id, state }))
    assert.equal(listed, [true, false, true])
    await again.add([{ id: 'b' as PeerId, incarnation: 1 }]).catch(() => {})
    assert.not.ok(again.has({ id: 'b' as PeerId, state: 'dead' }))
    await createForgotten(disk, save).remove({ id, incarnation: 3 })
    assert.ok(createForgotten(disk, save).has({ id, state: 'dead' }), 'old gossip changes nothing')
    await createForgotten(disk, save).remove({ id, incarnation: 4 })
    assert.not.ok(createForgotten(disk, save).has({ id, state: 'dead' }), 'it came back, and died once more')
  }
)

forgotten.run()
