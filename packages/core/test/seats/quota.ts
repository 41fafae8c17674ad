// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { pick, seeded } from '../../src/base/random.ts'
import { order } from '../../src/placement/placement.ts'
import { type PlacementMember, WEIGHT_QUANTUM_BYTES } from '../../src/placement/rendezvous.ts'
import { estimateUsage } from '../../src/seats/owner-quota.ts'
import {
  chargeOf,
  eventualQuota,
  localQuota,
  overQuota,
  type QuotaContext,
  quotaOf
} from '../../src/seats/quota.ts'
import { SEAT_RULES as RULES } from '../../src/seats/rules.ts'
import { peer } from '../support/data.ts'

const MIB = 2 ** 20
const OWNER = peer(0)

/** A network in which the owner contributes `supplied` bytes, with each holder's view of it. */
function network(supplied: number, random = seeded(1)) {
  const members = new Map<PeerId, PlacementMember>()
  for (let n = 0; n < 60; n++) {
    const weight = n === 0 ? supplied / WEIGHT_QUANTUM_BYTES : 256 * 2 ** pick(random, 4)
    members.set(peer(n), { id: peer(n), weight, zone: undefined })
  }
  const seating = { members, elders: new Set<PeerId>(), newcomers: new Map() }
  const charged = new Map([...members.keys()].map((id) => [id, new Map<PeerId, number>()]))
  const contextOf = (self: PeerId): QuotaContext => {
    const at = charged.get(self) ?? new Map()
    return { rules: RULES, seating, self, replicas: 3, capacity: 2 ** 40, charged: at }
  }
  /** Puts a 1 MiB block in a slot. Returns how many of the first N holders accept it. */
  const put = (slot: number, owner: PeerId): number => {
    let taken = 0
    for (const id of order(slot, [...members.values()]).slice(0, 3)) {
      if (overQuota(contextOf(id), owner, MIB) !== undefined) continue
      const at = charged.get(id) as Map<PeerId, number>
      at.set(owner, (at.get(owner) ?? 0) + MIB)
      taken++
    }
    return taken
  }
  return { contextOf, put, members }
}

const quota = suite('quota')

quota('an owner within its quota is never refused, and can exceed it only slightly', () => {
  const { contextOf, put } = network(2 ** 36)
  const random = seeded(9)
  const blocks = Math.floor(quotaOf(contextOf(OWNER), OWNER) / MIB)
  assert.ok(blocks > 15_000, 'a quarter of what it gives')
  let taken = 0
  for (let i = 0; i < blocks; i++) taken += put(pick(random, 65_536), OWNER)
  assert.is(taken, 3 * blocks)
  for (let i = 0; i < blocks; i++) taken += put(pick(random, 65_536), OWNER)
  assert.ok(taken < 1.4 * 3 * blocks, `${taken / blocks / 3} times the quota`)
})

quota('unseated owners together fill at most a twentieth of a disk', () => {
  const { contextOf } = network(2 ** 36)
  const context = contextOf(peer(1))
  const charged = new Map<PeerId, number>()
  let refused = 0
  for (let n = 1_000; n < 1_000_000 && refused < 100; n++) {
    if (overQuota({ ...context, charged }, peer(n), 8 * MIB) === undefined) charged.set(peer(n), 8 * MIB)
    else refused++
  }
  const sum = [...charged.values()].reduce((all, bytes) => all + bytes, 0)
  assert.ok(sum <= 0.05 * context.capacity && sum > 0.049 * context.capacity)
  assert.is(overQuota({ ...context, charged }, OWNER, MIB), undefined, 'seated members are unaffected')
})

quota('what a lost member stored while it had a seat leaves space for newcomers', () => {
  const context = network(2 ** 36).contextOf(peer(1))
  const charged = new Map([[peer(1_000), context.capacity / 2]])
  assert.is(overQuota({ ...context, charged }, peer(1_001), MIB), undefined)
})

quota('a light member that holds every slot accepts a whole quota', () => {
  const context = network(2 ** 36).contextOf(peer(1))
  assert.is(overQuota({ ...context, share: 1 }, OWNER, quotaOf(context, OWNER)), undefined)
})

quota('the eventual quota is that of the counted capacity', () => {
  const context = network(2 ** 36).contextOf(OWNER)
  assert.is(eventualQuota({ ...context, capacity: 2 ** 36 }), quotaOf(context, OWNER))
  assert.is(eventualQuota({ ...context, capacity: MIB }), RULES.newcomerBytes)
  assert.ok(eventualQuota({ ...context, capacity: 2 ** 50 }) < RULES.rangeBytes)
})

quota('the usage is exact if all holders report, and a liar changes it little', () => {
  const usage = (...mebibytes: number[]) =>
    estimateUsage(mebibytes.map((n) => ({ bytes: n * MIB, share: 0.5 })))
  assert.is(usage(), undefined)
  assert.is(usage(1, 1, 1, 0, 0, 0), MIB)
  assert.is(usage(45, 55, 50, 50, 40, 60), 100 * MIB)
  assert.ok((usage(45, 55, 50, 50, 40, 1e9) as number) < 115 * MIB)
})

quota('20,000 small files take under half of a new quota, and a member has none on its own disk', () => {
  assert.ok(20_000 * chargeOf(1_100) < RULES.newcomerBytes / 2)
  const { contextOf } = network(2 ** 36)
  assert.is(overQuota(contextOf(peer(1)), peer(1), 2 ** 50), undefined)
  assert.ok(localQuota(contextOf(peer(1)), OWNER) > 8 * MIB)
})

quota.run()
