import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GROUP_SLOTS, GROUPS, groupOf } from '../../src/anti-entropy/messages.ts'
import { fromPartition, partitionOf } from '../../src/placement/partition.ts'

const compare = suite('anti-entropy messages')

compare('a place round-trips through its number', () => {
  const slot = fc.integer({ min: 0, max: 65_535 })
  fc.assert(
    fc.property(slot, fc.integer({ min: 1, max: 32 }), (slot, replicas) => {
      assert.equal(fromPartition(partitionOf({ slot, replicas })), { slot, replicas })
    })
  )
})

compare('groups partition the slots equally', () => {
  const counts = new Array<number>(GROUPS).fill(0)
  for (let slot = 0; slot < 65_536; slot++) counts[groupOf(slot)] = (counts[groupOf(slot)] ?? 0) + 1
  assert.ok(counts.every((count) => count === GROUP_SLOTS))
})

compare.run()
