import { encodeSettings } from '@cairn/blocks'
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

test('a policy gets a Deny only once no node would ignore that', () => {
  const policyOf = (Effect: string) => ({ policy: JSON.stringify({ Statement: { Effect } }) })
  const mixed = ['0.5.1', '0.5.0'].map((release) => withFeatures(release))
  assert.not.throws(() => checkOlderNodes({}, policyOf('Allow'), mixed))
  assert.throws(() => checkOlderNodes(policyOf('Allow'), policyOf('Deny'), mixed), /Deny until every node/)
  // A node of 0.5.0 that is started later reads only version 1, and so commits nothing.
  assert.equal(
    ['Allow', 'Deny'].map((Effect) => encodeSettings(policyOf(Effect), 0).metadata?.version),
    ['1', '3']
  )
})

test.run()
