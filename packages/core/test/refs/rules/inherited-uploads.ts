/** When a listing proves that no pin relies on an upload of an earlier run. */
import type { PeerId } from '@cairn/core'
import { knowEveryPin } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const test = suite('inherited uploads')

const ids = (letters: string) => [...letters] as PeerId[]
const isComplete = (responders: string, online: string, offline: string, isClosed: boolean) =>
  knowEveryPin(ids(responders), { online: ids(online), offline: ids(offline), isClosed })

test('a network that knows its members needs the listing of each', () => {
  assert.ok(isComplete('', '', '', true))
  assert.ok(isComplete('abc', 'abc', '', true))
  assert.not.ok(isComplete('ab', 'abc', '', true))
  assert.not.ok(isComplete('ab', 'ab', 'c', true))
})

test('a public network needs most online nodes, and a node that is cut off waits', () => {
  assert.ok(isComplete('', '', '', false))
  assert.ok(isComplete('ab', 'abc', 'defg', false))
  assert.not.ok(isComplete('a', 'abc', '', false))
  assert.not.ok(isComplete('', '', 'a', false))
})

test.run()
