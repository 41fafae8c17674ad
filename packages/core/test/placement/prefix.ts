import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { pick, seeded } from '../../src/base/random.ts'
import { order } from '../../src/placement/placement.ts'
import { fillPrefix, joinPrefix, leavePrefix, type Prefix } from '../../src/placement/prefix.ts'
import { type PlacementMember, seedOf } from '../../src/placement/rendezvous.ts'
import { addMember, emptyRoster, indexIn, type Roster, removeMember } from '../../src/placement/roster.ts'

const SLOT = 77
const WIDTH = 6
const prefixes = suite('prefix')

function member(i: number, zones: number): PlacementMember {
  return { id: `peer-${i}` as PeerId, weight: 1 + (i % 4), zone: zones ? `zone-${i % zones}` : undefined }
}

function filled(roster: Roster, seed = seedOf(SLOT)): Prefix {
  const prefix: Prefix = {
    seed,
    list: new Uint16Array(WIDTH),
    from: 0,
    capacity: WIDTH,
    length: 0,
    complete: false
  }
  fillPrefix(roster, prefix)
  return prefix
}

function idsOf(roster: Roster, { list, length }: Prefix): PeerId[] {
  return [...list.subarray(0, length)].map((index) => (roster.members[index] as PlacementMember).id)
}

for (const zones of [0, 1, 2, 5, 30]) {
  prefixes(`a join keeps a full prefix full and correct, ${zones} zones`, () => {
    const roster = emptyRoster()
    const members: PlacementMember[] = []
    const prefix = filled(roster)
    for (let i = 0; i < 60; i++) {
      members.push(member(i, zones))
      prefix.complete = prefix.length === i
      joinPrefix(roster, prefix, addMember(roster, member(i, zones)))
      assert.equal(idsOf(roster, prefix), order(SLOT, members).slice(0, WIDTH), `after ${i + 1} joins`)
    }
  })

  prefixes(`a departure leaves a correct prefix, one shorter unless truncated, ${zones} zones`, () => {
    const random = seeded(zones)
    for (let round = 0; round < 200; round++) {
      const roster = emptyRoster()
      let members = Array.from({ length: 3 + pick(random, 30) }, (_, i) =>
        member(pick(random, 10) * 40 + i, zones)
      )
      for (const each of members) addMember(roster, each)
      const prefix = filled(roster)
      const before = prefix.length
      const partition = pick(random, before)
      const id = idsOf(roster, prefix)[partition] as PeerId
      leavePrefix(roster, prefix, partition)
      removeMember(roster, indexIn(roster, id))
      members = members.filter((each) => each.id !== id)
      assert.equal(idsOf(roster, prefix), order(SLOT, members).slice(0, prefix.length))
      assert.ok(prefix.length < before)
      if (zones === 0 || before === members.length + 1) assert.is(prefix.length, before - 1)
    }
  })

  prefixes(`filling equals sorting, ${zones} zones`, () => {
    const roster = emptyRoster()
    const members = Array.from({ length: 60 }, (_, i) => member(i, zones))
    for (const each of members) addMember(roster, each)
    for (let slot = 0; slot < 200; slot++) {
      assert.equal(
        idsOf(roster, filled(roster, seedOf(slot))),
        order(slot, members).slice(0, WIDTH),
        `${slot}`
      )
    }
  })
}

prefixes.run()
