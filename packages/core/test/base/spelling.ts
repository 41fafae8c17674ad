import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nearest } from '../../src/base/spelling.ts'

const near = suite('nearest')

near('suggests the nearest known word, unless it is too distant', () => {
  const known = ['replicas', 'repair-delay', 'zone', 'node', 'name']
  assert.is(nearest('replcas', known), 'replicas')
  assert.is(nearest('Zone', known), 'zone')
  assert.is(nearest('nam', known), 'name')
  assert.is(nearest('colour', known), undefined)
  assert.is(nearest('', known), undefined)
})

near.run()
