// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { surviveSwarm } from '../../src/scenario/sybil.ts'

const swarm = suite('swarm')

for (const seed of [1, 2]) {
  swarm(`seed ${seed}: a vanishing Sybil swarm costs no replica, even when clocks jump a day`, () => {
    assert.is(surviveSwarm(seed), undefined)
  })
}

swarm('the same holds when the swarm and half of the honest members are behind NAT', () => {
  assert.is(surviveSwarm(3, { isBehindNat: true }), undefined)
})

swarm.run()
