import { withFeatures } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkOlderNodes } from '../../src/buckets/older-nodes.ts'

const ON = { dropsLeadingSlashes: true } as const

test('a bucket begins to drop leading slashes only once no node would ignore that', () => {
  const upgraded = ['0.5.1', '0.5.10', '0.10.0', '1.0.0'].map((release) => withFeatures(release))
  assert.not.throws(() => checkOlderNodes({}, ON, upgraded))
  for (const release of ['0.4.0', '0.5.0']) {
    const mixed = [...upgraded, withFeatures(release)]
    assert.throws(() => checkOlderNodes({}, ON, mixed), new RegExp(`one runs ${release}`))
    assert.not.throws(() => checkOlderNodes(ON, {}, mixed))
    assert.not.throws(() => checkOlderNodes(ON, { ...ON, tags: {} }, mixed))
  }
})

test.run()
