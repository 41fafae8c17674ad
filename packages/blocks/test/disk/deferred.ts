import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { deferredEntries } from '../../src/disk/deferred.ts'

test('entries of many compressed batches return unchanged, in both orders', () => {
  const stem = 'd\udc80é/'.repeat(950)
  const entryAt = (i: number) => ({ path: stem + i, target: '\xff\x01', attributes: { mode: i % 512 } })
  const count = 3_000
  const deferred = deferredEntries()
  for (let i = 0; i < count; i++) deferred.add(entryAt(i))
  let i = 0
  for (const entry of deferred.inOrder()) assert.equal(entry, entryAt(i++))
  assert.is(i, count)
  for (const { attributes } of deferred.reversed()) assert.equal(attributes, entryAt(--i).attributes)
  assert.is(i, 0)
})

test.run()
