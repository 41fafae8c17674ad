import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { digestsFor } from '../../src/history/digest-order.ts'

const test = suite('digest order')

const rootOf = (n: number) => cidOf(Uint8Array.of(n))
const history = [1, 2].map((n) => ({ sequence: 3 - n, root: rootOf(n) }))
const name = { root: rootOf(0), history, keep: 3, metadata: { digests: 'a b c' } }

test('the record of the restored root moves to the front', () => {
  assert.equal(digestsFor(name, rootOf(2)), { metadata: { digests: 'c a b' } })
})

test('the current root, one that is not retained, and one without a record change nothing', () => {
  assert.equal(digestsFor(name, rootOf(0)), {})
  assert.equal(digestsFor(name, rootOf(3)), {})
  assert.equal(digestsFor({ ...name, metadata: { digests: 'a b' } }, rootOf(2)), {})
})

test.run()
