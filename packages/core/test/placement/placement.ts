import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type PeerId, SLOTS } from '../../src/base/block.ts'
import { pick, type Random, seeded, shuffle } from '../../src/base/random.ts'
import { createPlacement, holders, order } from '../../src/placement/placement.ts'
import { costOf, hashId, type PlacedMember, seedOf, WEIGHT_MAX } from '../../src/placement/rendezvous.ts'

const placement = suite('placement')

/** Members peer-0, peer-1 … of the weights given, without zones. */
function cluster(...weights: number[]): PlacedMember[] {
  return weights.map((weight, i) => ({ id: `peer-${i}` as PeerId, weight, zone: undefined }))
}

/** `count` members of weights 1 to 4 in `zones` zones, each fourth without one. */
function zoned(count: number, zones: number): PlacedMember[] {
  return cluster(...Array.from({ length: count }, (_, i) => 1 + (i % 4))).map((member, i) =>
    i % 4 === 3 ? member : { ...member, zone: `zone-${i % zones}` }
  )
}

/** Every k-th slot, so that a test sees all parts of the hash space. */
function* slots(step: number): Generator<number> {
  for (let slot = 0; slot < SLOTS; slot += step) yield slot
}

// Made by this function, scores checked against another implementation. Never change them: blocks would move.
const GOLDEN: readonly [slot: number, peers: string][] = [
  [0, '62137504'],
  [1, '24637501'],
  [2, '56317024'],
  [3, '51367204'],
  [4_096, '27631540'],
  [40_000, '63517240'],
  [65_535, '12730645']
]

for (const [slot, peers] of GOLDEN) {
  placement(`the order of slot ${slot} is fixed for good`, () => {
    const ids = order(slot, zoned(8, 3)).map((id) => id.slice('peer-'.length))
    assert.is(ids.join(''), peers)
  })
}

placement('the order is the same whatever the order of members', () => {
  const random = seeded(1)
  const members = zoned(30, 4)
  for (const slot of slots(499)) {
    const expected = order(slot, members)
    assert.equal(order(slot, shuffle(random, [...members])), expected, `slot ${slot}`)
    const kept = createPlacement({ depth: 30 })
    for (const member of shuffle(random, [...members])) kept.add(member)
    assert.equal(kept.order(slot, 30), expected, `slot ${slot}`)
  }
})

placement('the holders for n are a prefix of those for n + 1', () => {
  const members = zoned(12, 3)
  for (const slot of slots(499)) {
    const all = order(slot, members)
    assert.equal([...all].sort(), members.map(({ id }) => id).sort(), 'each member once')
    for (let n = 1; n <= 14; n++) assert.equal(holders(slot, members, n), all.slice(0, n), `slot ${slot}`)
  }
})

placement('with n zones or more, the first n holders are in n zones', () => {
  const members = zoned(40, 5)
  const zoneOf = new Map(members.map(({ id, zone }) => [id, zone ?? id]))
  for (const slot of slots(199)) {
    const zones = new Set(holders(slot, members, 5).map((id) => zoneOf.get(id)))
    assert.is(zones.size, 5, `slot ${slot}`)
  }
})

placement('zones of two fill up evenly when fewer than the copies', () => {
  const members = cluster(1, 9, 1, 9, 1, 9, 1, 9).map((member, i) => ({ ...member, zone: `zone-${i % 2}` }))
  for (const slot of slots(199)) {
    const even = holders(slot, members, 4).filter((id) => Number(id.slice(5)) % 2 === 0)
    assert.is(even.length, 2, `slot ${slot}`)
  }
})

for (const n of [1, 2, 3]) {
  placement(`a departure moves only what the departed held, n = ${n}`, () => {
    const before = zoned(15, 4)
    for (const slot of slots(97)) {
      const held = holders(slot, before, n)
      for (const gone of before.slice(0, 8)) {
        const after = holders(
          slot,
          before.filter(({ id }) => id !== gone.id),
          n
        )
        const stays = held.filter((id) => id !== gone.id)
        assert.equal(
          after.filter((id) => held.includes(id)).sort(),
          [...stays].sort(),
          `slot ${slot} without ${gone.id}`
        )
        if (stays.length === n) assert.equal(after, held, `slot ${slot} without ${gone.id}`)
      }
    }
  })

  placement(`a join moves slots only to the joiner, n = ${n}`, () => {
    const before = zoned(15, 4)
    const joiner = { id: 'joiner' as PeerId, weight: 3, zone: 'zone-1' }
    let moved = 0
    for (const slot of slots(97)) {
      const held = holders(slot, before, n)
      const after = holders(slot, [...before, joiner], n)
      if (after.includes(joiner.id)) moved++
      const others = after.filter((id) => id !== joiner.id)
      assert.ok(
        others.every((id) => held.includes(id)),
        `slot ${slot}`
      )
      if (others.length === n) assert.equal(after, held, `slot ${slot}`)
    }
    assert.ok(moved > 0)
  })
}

/** One random change, made to both: the members as a plain list, and what is under test. */
function change(random: Random, members: PlacedMember[], kept: ReturnType<typeof createPlacement>): void {
  const growing = pick(random, 60) >= members.length
  const zone = random() < 0.3 ? undefined : `zone-${pick(random, pick(random, 12) + 1)}`
  const weight = random() < 0.1 ? 1 + pick(random, WEIGHT_MAX) : 1 + pick(random, 4)
  const at = pick(random, members.length)
  const old = members[at]
  if (old !== undefined && random() < 0.3) {
    const updated = { id: old.id, weight, zone: random() < 0.5 ? old.zone : zone }
    members[at] = updated
    kept.update(updated)
  } else if (growing || old === undefined) {
    const added = { id: `peer-${pick(random, 1e9)}` as PeerId, weight, zone }
    members.push(added)
    kept.add(added)
  } else {
    members.splice(at, 1)
    kept.remove(old.id)
  }
}

for (const [seed, depth] of [
  [1, 5],
  [2, 8],
  [3, 3]
] as const) {
  placement(`what is kept equals the naive order after each of 1,000 changes, seed ${seed}`, () => {
    const random = seeded(seed)
    const members: PlacedMember[] = []
    const kept = createPlacement({ depth })
    for (let i = 0; i < 1_000; i++) {
      change(random, members, kept)
      assert.is(kept.size, members.length)
      for (let k = 0; k < 8 && members.length > 0; k++) {
        const slot = 1_009 * pick(random, 32) // few enough that each is asked for again and again
        const count = 1 + pick(random, depth + 2)
        assert.equal(kept.order(slot, count), order(slot, members).slice(0, count), `change ${i}, ${slot}`)
      }
    }
    if (seed > 1) return
    for (const slot of slots(1)) {
      const same = kept.order(slot, depth).join() === order(slot, members).slice(0, depth).join()
      if (!same) assert.unreachable(`slot ${slot} at the end`)
    }
  })
}

placement('all slots, filled first, equal the naive order after joins, changes and departures', () => {
  const random = seeded(5)
  const members = zoned(12, 3)
  const kept = createPlacement({ depth: 4 })
  for (const member of members) kept.add(member)
  for (const slot of slots(1)) kept.order(slot, 3)
  for (let i = 0; i < 20; i++) change(random, members, kept)
  for (const slot of slots(7)) {
    assert.equal(kept.order(slot, 3), order(slot, members).slice(0, 3), `slot ${slot}`)
  }
})

placement('members of equal score come in the order of their ids', () => {
  const byCost = new Map<number, PeerId>()
  const pairs: PlacedMember[][] = []
  for (let i = 0; pairs.length < 4; i++) {
    const id = `peer-${i}` as PeerId
    const { low, high } = hashId(id)
    const cost = costOf(low, high, seedOf(9))
    const other = byCost.get(cost)
    if (other !== undefined) pairs.push([other, id].sort().map((id) => ({ id, weight: 2, zone: undefined })))
    byCost.set(cost, id)
  }
  for (const pair of pairs) {
    const ids = pair.map(({ id }) => id)
    for (const members of [pair, pair.toReversed()]) {
      const kept = createPlacement({ depth: 2 })
      for (const member of members) kept.add(member)
      assert.equal(order(9, members), ids)
      assert.equal(kept.order(9, 2), ids)
    }
  }
})

placement('the version rises with each change and with nothing else', () => {
  const kept = createPlacement({ depth: 3 })
  const [a, b] = cluster(1, 2) as [PlacedMember, PlacedMember]
  const seen = [kept.version]
  kept.add(a)
  seen.push(kept.version)
  kept.add(b)
  seen.push(kept.version)
  kept.update({ ...b, weight: 3 })
  seen.push(kept.version)
  kept.remove(a.id)
  seen.push(kept.version)
  assert.equal(seen, [0, 1, 2, 3, 4])
  kept.order(1, 3)
  kept.update({ ...b, weight: 3 })
  assert.is(kept.version, 4)
  assert.is(kept.has(a.id), false)
  assert.is(kept.has(b.id), true)
})

placement('with nobody there, nobody holds a slot', () => {
  assert.equal(createPlacement({ depth: 3 }).order(0, 3), [])
  assert.equal(holders(0, [], 3), [])
})

placement("a caller's bug is a RangeError and changes nothing", () => {
  const kept = createPlacement({ depth: 3 })
  const [a, b] = cluster(1, 1) as [PlacedMember, PlacedMember]
  kept.add(a)
  const bugs = [
    () => createPlacement({ depth: 0 }),
    () => createPlacement({ depth: 256 }),
    () => holders(0, [a], 0),
    () => holders(-1, [a], 1),
    () => order(SLOTS, [a]),
    () => kept.order(0.5, 1),
    () => kept.order(0, 0),
    () => kept.add(a),
    () => kept.add({ ...b, weight: 0 }),
    () => kept.add({ ...b, weight: WEIGHT_MAX + 1 }),
    () => kept.update(b),
    () => kept.update({ ...a, weight: 1.5 }),
    () => kept.remove(b.id)
  ]
  for (const bug of bugs) assert.throws(bug, (error: unknown) => error instanceof RangeError)
  assert.is(kept.version, 1)
  assert.equal(kept.order(0, 3), [a.id])
})

const WEIGHTS = Array.from({ length: 20 }, (_, i) => 1 + (i % 4))

function loadOf(weights: number[], n: number): number[] {
  const kept = createPlacement({ depth: n })
  for (const member of cluster(...weights)) kept.add(member)
  const load = weights.map(() => 0)
  for (const slot of slots(1)) {
    for (const id of kept.order(slot, n)) {
      const i = Number(id.slice('peer-'.length))
      load[i] = (load[i] as number) + 1
    }
  }
  return load
}

/**
 * How likely each is among the first three when one after the other is drawn by weight from those left:
 * what sorting by -log(u) / weight comes to (Efraimidis & Spirakis 2006).
 */
function inclusionOfThree(weights: number[]): number[] {
  const total = weights.reduce((sum, weight) => sum + weight, 0)
  const inclusion = weights.map(() => 0)
  for (const [a, wa] of weights.entries()) {
    for (const [b, wb] of weights.entries()) {
      for (const [c, wc] of weights.entries()) {
        if (a === b || b === c || a === c) continue
        const likely = (wa / total) * (wb / (total - wa)) * (wc / (total - wa - wb))
        for (const i of [a, b, c]) inclusion[i] = (inclusion[i] as number) + likely
      }
    }
  }
  return inclusion
}

function near(load: number[], shares: number[]): void {
  for (const [i, share] of shares.entries()) {
    const ratio = (load[i] as number) / (share * SLOTS)
    assert.ok(ratio > 0.9 && ratio < 1.1, `peer-${i} holds ${ratio.toFixed(3)} of its share`)
  }
}

placement('at 20 members of weights 1 to 4, the first holder is drawn by weight, within 10 %', () => {
  const total = WEIGHTS.reduce((sum, weight) => sum + weight, 0)
  near(
    loadOf(WEIGHTS, 1),
    WEIGHTS.map((weight) => weight / total)
  )
})

placement(
  'at 20 members of weights 1 to 4, three holders are drawn by weight without return, within 10 %',
  () => {
    const inclusion = inclusionOfThree(WEIGHTS)
    assert.ok(Math.abs(inclusion.reduce((sum, likely) => sum + likely, 0) - 3) < 1e-9)
    near(loadOf(WEIGHTS, 3), inclusion)
  }
)

placement('weights that differ a thousandfold are kept to', () => {
  const weights = [WEIGHT_MAX, ...new Array<number>(9).fill(WEIGHT_MAX / 1_024)]
  const first = (loadOf(weights, 1)[0] as number) / SLOTS
  assert.ok(Math.abs(first - 1_024 / 1_033) < 0.002, `${first}`)
})

placement('of five equal members all 120 orders come up alike', () => {
  const members = cluster(1, 1, 1, 1, 1)
  const seen = new Map<string, number>()
  for (const slot of slots(1)) {
    const ids = order(slot, members).join()
    seen.set(ids, (seen.get(ids) ?? 0) + 1)
  }
  const expected = SLOTS / 120
  let chiSquare = 0
  for (const count of seen.values()) chiSquare += (count - expected) ** 2 / expected
  assert.is(seen.size, 120)
  // Exceeded by one in 10,000 uniform samples at 119 degrees of freedom.
  assert.ok(chiSquare < 182.2, `${chiSquare}`)
})

placement.run()
