// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { byzantineGossip } from '../../src/experiments/byzantine-gossip.ts'

const lies = suite('Byzantine gossip')

/** Public and private networks, each on a good and a lossy link. */
for (const seed of [1, 2, 3, 4]) {
  lies(`seed ${seed}: no member accepts forged gossip, and a real death is detected`, () => {
    assert.is(byzantineGossip(seed), undefined)
  })
}

lies.run()
