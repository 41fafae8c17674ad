import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DATA_LIMITS } from '../src/base/limits.ts'
import { actingHolders } from '../src/placement/holders.ts'
import { mayList, repairLost, repairMissing } from '../src/repair.ts'
import { createFetches } from '../src/transfer/fetch.ts'
import { recordServed } from '../src/transfer/repair-throttle.ts'
import { become, CONFIG, holdersOf, keyIn, peer } from './support/data.ts'

const six = () => holdersOf(6)
/** A slot that member 0 holds at N = 3, and one that it does not. */
function slotsOf0(): [number, number] {
  const holders = six()
  const held = Array.from({ length: 100 }, (_, slot) => actingHolders(holders, slot, 3).includes(peer(0)))
  return [held.indexOf(true), held.indexOf(false)]
}
const [OURS, THEIRS] = slotsOf0()

function missing(slot: number) {
  return {
    from: peer(1),
    slot,
    replicas: 3,
    entries: [{ key: keyIn(slot), size: 1, claims: '00'.repeat(8) }]
  }
}

const repair = suite('repair')

repair('repairs a missing block after the delay for writes in flight', () => {
  const fetches = createFetches(peer(0), CONFIG)
  repairMissing(fetches, six(), missing(OURS), 100)
  assert.is(fetches.wants.byKey.get(keyIn(OURS))?.notBeforeMs, 100 + CONFIG.settleMs)
})

repair('repairs at once when a holder of the slot is dead', () => {
  const holders = six()
  const other = actingHolders(holders, OURS, 3).find((id) => id !== peer(0))
  become(holders, Number(other?.slice(5)), { state: 'dead' }, 0)
  const fetches = createFetches(peer(0), CONFIG)
  repairMissing(fetches, holders, missing(OURS), 100)
  assert.is(fetches.wants.byKey.get(keyIn(OURS))?.notBeforeMs, 100)
})

repair('with a backlog, repairs start at once, and listing stops before the queue overflows', () => {
  const fetches = createFetches(peer(0), CONFIG)
  const holders = six()
  let count = 0
  for (; mayList(fetches, peer(1), 0); count++) {
    const entries = [{ key: keyIn(OURS, count), size: 1, claims: '00'.repeat(8) }]
    repairMissing(fetches, holders, { ...missing(OURS), entries }, 100)
  }
  assert.is(count - 1 + DATA_LIMITS.keysExpected, DATA_LIMITS.repairQueuePerSource)
  assert.is(fetches.wants.byKey.get(keyIn(OURS, count - 1))?.notBeforeMs, 100)
  assert.ok(mayList(fetches, peer(2), 0))

  recordServed(fetches.throttle, 100)
  for (const [length, delayMs] of [[1, CONFIG.settleMs] as const, [8, 0] as const]) {
    const entries = Array.from({ length }, () => ({ key: keyIn(OURS, count++), size: 1, claims: '00' }))
    repairMissing(fetches, holders, { ...missing(OURS), entries }, 100)
    const { notBeforeMs } = fetches.wants.byKey.get(keyIn(OURS, count - 1)) ?? {}
    assert.is(notBeforeMs, 100 + delayMs, 'while writes arrive, only a slot with many gaps is a backlog')
  }
})

repair('repairs nothing as a non-holder or while full', () => {
  const fetches = createFetches(peer(0), CONFIG)
  repairMissing(fetches, six(), missing(THEIRS), 100)
  repairLost(fetches, six(), { key: keyIn(THEIRS), replicas: 3 }, 100)
  const full = six()
  become(full, 0, { full: true })
  repairMissing(fetches, full, missing(OURS), 100)
  repairLost(fetches, full, { key: keyIn(OURS), replicas: 3 }, 100)
  assert.is(fetches.wants.byKey.size, 0)
})

repair('repairs a corrupt replica at once, from any member', () => {
  const fetches = createFetches(peer(0), CONFIG)
  repairLost(fetches, six(), { key: keyIn(OURS), replicas: 3 }, 100)
  const want = fetches.wants.byKey.get(keyIn(OURS))
  assert.equal([want?.notBeforeMs, want?.sources.size], [100, 0])
})

repair.run()
