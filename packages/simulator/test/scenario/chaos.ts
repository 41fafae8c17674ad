// limit: 120 s
// campaign

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  allKeys,
  brokenPromises,
  calm,
  diskOf,
  faultsFor,
  garbageOf,
  hasLetGo,
  nodeOf,
  runTo,
  runUntil,
  shortOf,
  signersOf,
  startChaos
} from '../../src/index.ts'
import { sampleOf } from '../support/seeds.ts'

const chaos = suite('random faults')

chaos('invariants hold during open-ended faults, and the cluster heals afterwards', () => {
  let judged = 0
  for (let seed = 1; seed <= sampleOf(2, 4); seed++) {
    const one = startChaos(seed)
    runTo(one.cluster, 5_000)
    faultsFor(one, 60_000)
    assert.equal(brokenPromises(one), [], `seed ${seed}`)
    const signed = one.puts.flatMap(({ record, keys }) => {
      if (one.removed.has(record)) return []
      return keys.flatMap((key) =>
        signersOf(one, record, key).intact.map((id) => ({ key, node: nodeOf(id) }))
      )
    })
    for (const { key, node } of signed) {
      assert.ok(diskOf(one.cluster, node).blocks.has(key) || hasLetGo(one, node, key), `${node} has ${key}`)
    }
    calm(one)
    const isWell = () => shortOf(one).length + garbageOf(one).length === 0
    assert.ok(runUntil(one.cluster, 300_000, isWell, 1_000) !== undefined, `seed ${seed} heals`)
    judged += Math.min(signed.length, allKeys(one).size)
  }
  assert.ok(judged > 0, 'something was signed for')
})

chaos.run()
