/** The rule by which absent nodes start a check for lost blocks. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lowestReplicas, mayHaveLostBlocks, type PeerId } from '../../src/index.ts'

const nodes = (letters: string) => new Set([...letters] as PeerId[])

test('only nodes that were present at the last healthy survey can take the last copies', () => {
  assert.ok(mayHaveLostBlocks(nodes('ab'), nodes('cd'), 2))
  assert.not(mayHaveLostBlocks(nodes('ab'), nodes('abc'), 2))
  assert.not(mayHaveLostBlocks(nodes('ab'), nodes('a'), 1))
})

test('the lowest factor is that of the network or of a name that is not removed', () => {
  assert.is(lowestReplicas(3, [{ root: 'a', replicas: 5 }]), 3)
  assert.is(lowestReplicas(3, [{ root: 'a', replicas: 2 }, { replicas: 1 }]), 2)
})

test.run()
