import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createGroupCommit, fitWithin } from '../../src/bucket/group-commit.ts'

const group = suite('group commit')

function doubling(linger?: () => Promise<void>) {
  const batches: (readonly number[])[] = []
  const commit = async (batch: readonly number[]) => {
    batches.push(batch)
    if (batch.includes(0)) throw new Error('zero')
    return batch.map((item) => 2 * item)
  }
  return { batches, ...createGroupCommit({ fit: () => 2, commit, ...(linger && { linger }) }) }
}

group('the first item starts at once, and later ones share bounded batches in order', async () => {
  const { add, batches, waiting, isIdle } = doubling()
  const results = Promise.all([1, 2, 3, 4].map(add))
  assert.equal([waiting(), isIdle()], [3, false])
  assert.equal(await results, [2, 4, 6, 8])
  assert.equal(batches, [[1], [2, 3], [4]])
  assert.ok(isIdle())
})

group('a failed batch rejects its own items only', async () => {
  const results = await Promise.allSettled([1, 0, 2, 3].map(doubling().add))
  assert.equal(
    results.map(({ status }) => status),
    ['fulfilled', 'rejected', 'rejected', 'fulfilled']
  )
})

group('items that arrive while a batch lingers join it', async () => {
  const { add, batches } = doubling(async () => {})
  await Promise.all([1, 2].map(add))
  assert.equal(batches, [[1, 2]])
})

group('a batch stays within both limits, and an oversized item goes alone', async () => {
  const batches: (readonly number[])[] = []
  const { add } = createGroupCommit<number, number>({
    fit: fitWithin({ itemsMax: 3, bytesMax: 10 }, (bytes) => bytes),
    linger: async () => {},
    async commit(batch) {
      batches.push(batch)
      return batch
    }
  })
  await Promise.all([1, 1, 1, 4, 6, 1, 11, 0].map(add))
  assert.equal(batches, [[1, 1, 1], [4, 6], [1], [11], [0]])
})

group.run()
