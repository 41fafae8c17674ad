import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { byzantineGossip } from '../../src/experiments/byzantine-gossip.ts'

const lies = suite('slander')

/** Both kinds of network, on a good link and on a bad one. */
for (const seed of [1, 2, 3, 4]) {
  lies(`seed ${seed}: nobody believes what liars tell of others, and a true death is found`, () => {
    assert.is(byzantineGossip(seed), undefined)
  })
}

lies.run()
