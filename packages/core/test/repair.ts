import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey } from '../src/base/block.ts'
import { DATA_LIMITS } from '../src/base/limits.ts'
import { actingHolders } from '../src/placement/holders.ts'
import { allowSleep } from '../src/placement/sleepers.ts'
import { mayList, repairLost, repairMissing, repairShortages } from '../src/repair.ts'
import { createFetches } from '../src/transfer/fetch.ts'
import { recordServed } from '../src/transfer/repair-throttle.ts'
import { become, CONFIG, holdersOf, keyIn, member, peer } from './support/data.ts'
import { adds, keysHeldBy0, script } from './support/fetching.ts'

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

const MiB = 2 ** 20

/** Member 0 among members that may sleep, at other sites. */
function amongSleepers() {
  const fetching = script()
  const { holders, fetches } = fetching
  allowSleep(holders, [member(5)])
  Object.assign(fetches.lines.uplink, { isLocal: () => false })
  const report = (copies: number, keys: readonly BlockKey[], isNearlyFull = false) => {
    const blocks = keys.map((key) => ({
      key,
      size: MiB,
      replicas: 3,
      copies,
      sources: [peer(1)],
      overloaded: []
    }))
    repairShortages({ reconciler: { isNearlyFull }, fetches }, blocks, 0)
    fetching.tick()
    adds(fetches)
  }
  return { ...fetching, report, requested: () => fetching.sent.flatMap(({ keys }) => keys) }
}

repair('a block with too few copies overtakes a refill', () => {
  const { holders, repair, report, tick, answer, requested } = amongSleepers()
  const refill = keysHeldBy0(holders, 20)
  for (const key of refill) repair(key, 1, 0, MiB)
  tick()
  report(2, refill.slice(-1))
  answer(0, 'held')
  tick()
  assert.equal(requested(), [refill[0], refill.at(-1)])
})

repair('a source that wakes is used at once, however many blocks wait for another', () => {
  const { holders, repair, tick, sent } = amongSleepers()
  const keys = keysHeldBy0(holders, 200)
  for (const key of keys.slice(1)) repair(key, 1, 0, MiB)
  tick()
  repair(keys[0]!, 2, 0, MiB)
  tick()
  assert.equal(
    sent.map(({ from }) => from),
    [peer(1), peer(2)]
  )
})

repair('an overloaded source is asked only once the other has failed', () => {
  const { holders, fetches, tick, end, sent } = amongSleepers()
  const short = { size: MiB, replicas: 3, copies: 2, sources: [peer(1), peer(2)], overloaded: [peer(1)] }
  const blocks = keysHeldBy0(holders, 2).map((key) => ({ ...short, key }))
  repairShortages({ reconciler: { isNearlyFull: false }, fetches }, blocks, 0)
  tick()
  assert.equal(
    sent.map(({ from }) => from),
    [peer(2)]
  )
  end(0)
  tick()
  assert.ok(sent.some(({ from, keys }) => from === peer(1) && keys[0] === blocks[0]?.key))
})

repair('a stand-in fetches a block only while it is short, and never into its headroom', () => {
  const { holders, fetches, report, tick, answer, requested } = amongSleepers()
  const keys = keysHeldBy0(holders, 2, false)
  report(2, keys, true)
  assert.equal(requested(), [])
  report(2, keys)
  report(2, keys.slice(0, 1))
  answer(0, 'held')
  tick()
  assert.equal(requested(), keys.slice(0, 1))
  assert.is(fetches.wants.byKey.size, 0)
})

repair.run()
