import { SLOTS } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Unclaimed } from '../../src/catalog/unclaimed-counts.ts'

/** On both sides of the borders of pages, with pages between them that are never allocated. */
const CHANGED = [SLOTS - 1, 64, 0, 4_711, 63, 128, 65, SLOTS - 64]

test('a listing has the slots that changed after a version, from any slot on', () => {
  const unclaimed = new Unclaimed()
  for (const slot of CHANGED) {
    unclaimed.add(slot, 1, 100)
    unclaimed.relist(slot)
  }
  for (let since = 0; since <= CHANGED.length; since++) {
    for (const fromSlot of CHANGED.flatMap((slot) => [slot, slot + 1])) {
      const changed = CHANGED.slice(since).filter((slot) => slot >= fromSlot)
      const expected = changed.toSorted((a, b) => a - b)
      const { slots, next } = unclaimed.slots({ fromSlot, limit: 3, since })
      assert.equal({ slots, next }, { slots: expected.slice(0, 3), next: expected[3] })
    }
  }
})

test.run()
