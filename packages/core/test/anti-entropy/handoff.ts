import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CompareMessage } from '../../src/anti-entropy/messages.ts'
import { reconcileRestart } from '../../src/anti-entropy/reconciler.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { compareFor, drop, first, group, type Node, retain, store } from '../support/anti-entropy.ts'
import { become, keyIn } from '../support/data.ts'

const offering = suite('handoff')

offering('offers a surplus replica until its holders confirm it', () => {
  const four = group(4)
  const [holder] = actingHolders(first(four).holders, 8, 1)
  const stray = four.find(({ id }) => id !== holder) as Node
  retain(stray, [{ key: keyIn(8), replicas: 1 }])
  const { nowMs } = compareFor(four, 20_000)
  assert.ok(four.find(({ id }) => id === holder)?.store.has(keyIn(8)))
  assert.is(stray.state.surplusPartitions.get(65_536 + 8)?.settled.size, 1)
  const { traffic } = compareFor(four, 20_000, { fromMs: nowMs })
  assert.not.ok(traffic.messages.some(({ type }) => type === 'offer'))
})

offering('offers a confirmed replica again when the holder may have restarted', () => {
  for (const isKnown of [true, false]) {
    const four = group(4)
    const [id] = actingHolders(first(four).holders, 8, 1)
    const holder = four.find((one) => one.id === id) as Node
    const stray = four.find((one) => one.id !== id) as Node
    retain(stray, [{ key: keyIn(8), replicas: 1 }])
    const { nowMs } = compareFor(four, 20_000)
    assert.ok(holder.store.has(keyIn(8)))
    drop(holder, keyIn(8)) // its disk was replaced during an outage too short to be detected
    if (isKnown) reconcileRestart(stray.state, holder.id)
    compareFor(four, isKnown ? 20_000 : 320_000, { fromMs: nowMs })
    assert.ok(holder.store.has(keyIn(8)), isKnown ? 'at once' : 'otherwise within minutes')
  }
})

offering('a holder never confirms blocks that it lacks or has not listed', () => {
  const four = group(4)
  const [id] = actingHolders(first(four).holders, 8, 1)
  const holder = four.find((one) => one.id === id) as Node
  const stray = four.find((one) => one.id !== id) as Node
  retain(stray, [{ key: keyIn(8), replicas: 1 }])
  const { traffic } = compareFor(four, 20_000, { fetch: false })
  assert.ok(traffic.missing.length > 0)
  assert.is(stray.state.surplusPartitions.get(65_536 + 8)?.settled.size, 0, 'it lacks the block')
  retain(holder, [{ key: keyIn(8), replicas: 1 }])
  // The slot changes between two pages, so the reader misses a key that was added to the first.
  for (let i = 0; i < DATA_LIMITS.pageKeys; i++) retain(stray, [{ key: keyIn(8, 10 + 2 * i), replicas: 1 }])
  for (const [key, kept] of stray.store) store(holder, key, kept)
  let added = false
  compareFor(four, 20_000, {
    fromMs: 20_000,
    fetch: false,
    lost: (message) => {
      if (message.type === 'list' && message.slots[0]?.after !== undefined && !added) {
        added = true
        retain(stray, [{ key: keyIn(8, 11), replicas: 1 }])
      }
      return false
    }
  })
  assert.ok(added, 'a second page was requested')
  assert.is(stray.state.surplusPartitions.get(65_536 + 8)?.settled.size, 0)
})

offering('backs off from a holder that ignores offers', () => {
  const four = group(4)
  const [holder] = actingHolders(first(four).holders, 8, 1)
  const stray = four.find(({ id }) => id !== holder) as Node
  retain(stray, [{ key: keyIn(8), replicas: 1 }])
  const { traffic } = compareFor(four, 60_000, { fetch: false })
  const offers = (statement: CompareMessage[]) => statement.filter(({ type }) => type === 'offer').length
  assert.ok(offers(traffic.messages) > 0 && offers(traffic.messages) < 20)
})

offering('a full holder confirms what it has, and is not asked while N others have confirmed', () => {
  const four = group(4)
  const [id] = actingHolders(first(four).holders, 8, 1)
  const holder = four.find((one) => one.id === id) as Node
  for (const { holders } of four) become(holders, four.indexOf(holder), { full: true })
  const acting = actingHolders(holder.holders, 8, 1)
  const stray = four.find((one) => !acting.includes(one.id)) as Node
  const confirmations = () => [...(stray.state.surplusPartitions.get(65_536 + 8)?.settled.keys() ?? [])]
  for (const one of [holder, stray]) retain(one, [{ key: keyIn(8), replicas: 1 }])
  const { nowMs } = compareFor(four, 20_000, { fetch: false })
  assert.equal(confirmations(), [id])

  retain(stray, [{ key: keyIn(8, 2), replicas: 1 }])
  const handoff = compareFor(four, 20_000, { fromMs: nowMs })
  assert.equal(confirmations(), [acting[1]])
  const { traffic } = compareFor(four, 20_000, { fromMs: handoff.nowMs })
  assert.not.ok(traffic.messages.some(({ type }) => type === 'offer'))
})

offering.run()
