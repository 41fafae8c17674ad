import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { neighboursOf } from '../../src/membership/neighbours.ts'
import { createTable, put } from '../../src/membership/table.ts'
import { peer } from '../support/membership-harness.ts'

const neighbours = suite('neighbours')

const METADATA = {
  addresses: [],
  capacity: 1,
  zone: undefined,
  name: undefined,
  full: false,
  http: undefined
}

/** The neighbours of each member in a network of `size`. */
function network(size: number): Map<PeerId, PeerId[]> {
  const table = createTable()
  const ids = Array.from({ length: size }, (_, k) => peer(`member ${k}`))
  for (const id of ids) put(table, { ...METADATA, id, incarnation: 1, state: 'alive', version: '' }, 0)
  return new Map(ids.map((self) => [self, neighboursOf({ table, self })]))
}

neighbours('a small network is a full mesh', () => {
  for (const [self, near] of network(32)) {
    assert.is(near.length, 31)
    assert.not(near.includes(self))
  }
})

neighbours('neighbourhood is symmetric, and its size does not grow with the network', () => {
  for (const size of [100, 1_000]) {
    const all = network(size)
    for (const [self, near] of all) {
      assert.ok(near.length >= 8 && near.length <= 64, `${near.length} of ${size}`)
      for (const id of near) assert.ok(all.get(id)?.includes(self))
    }
  }
})

neighbours('a thousand members are within four hops', () => {
  const all = network(1_000)
  let reported = new Set([peer('member 0')])
  for (let step = 0; step < 4; step++)
    reported = new Set([...reported, ...[...reported].flatMap((id) => all.get(id) ?? [])])
  assert.is(reported.size, 1_000)
})

neighbours('a new member changes few existing links', () => {
  const [before, after] = [network(300), network(301)]
  let gone = 0
  for (const [id, near] of before) gone += near.filter((one) => !after.get(id)?.includes(one)).length
  assert.ok(gone <= 64, `${gone} of ${300 * 32}`)
})

neighbours.run()
