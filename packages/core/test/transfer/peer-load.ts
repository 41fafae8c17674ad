import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  forgetLoad,
  type Loads,
  latencyScore,
  loadOf,
  raiseLatency,
  recordLatency
} from '../../src/transfer/peer-load.ts'
import { peer } from '../support/data.ts'

const loads = suite('load')

loads('the first sample sets the latency, and later ones are smoothed', () => {
  const known: Loads = new Map()
  recordLatency(known, peer(1), 80)
  assert.is(latencyScore(known, peer(1)), 80)
  recordLatency(known, peer(1), 160)
  assert.is(latencyScore(known, peer(1)), 90)
})

loads('an unmeasured member scores best, and outstanding blocks worsen a score', () => {
  const known: Loads = new Map()
  recordLatency(known, peer(1), 10)
  assert.ok(latencyScore(known, peer(2)) < latencyScore(known, peer(1)))
  loadOf(known, peer(1)).pending = 16
  assert.is(latencyScore(known, peer(1)), 20)
})

loads('a timeout only ever raises the latency', () => {
  const known: Loads = new Map()
  raiseLatency(known, peer(1), 400)
  raiseLatency(known, peer(1), 100)
  assert.is(latencyScore(known, peer(1)), 400)
  forgetLoad(known, peer(1))
  assert.is(latencyScore(known, peer(1)), 0)
})

loads.run()
