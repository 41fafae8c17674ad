/** The limits of a blockstore's batches, and its cache of recent blocks. */
import { BATCH_VALUES_BYTES_MAX, type BlockOperations, cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withRecentBlocks } from '../../src/blockstore/recent.ts'
import { batched } from '../../src/nodes/batching.ts'

const batching = suite('blockstore batches')

batching('a batch ends at its limit of items or bytes, and omits aborted calls', async () => {
  const sent: number[][] = []
  const call = batched<number, number>({
    itemsMax: 3,
    bytesOf: (size) => size,
    async send(sizes) {
      sent.push([...sizes])
      return sizes
    }
  })
  const abort = new AbortController()
  const sizes = [1, 2, 3, 4, BATCH_VALUES_BYTES_MAX, 5]
  const results = sizes.map((size) =>
    call(size, size === 2 ? abort.signal : undefined).catch(() => 'aborted')
  )
  abort.abort()
  assert.equal(await Promise.all(results), [1, 'aborted', ...sizes.slice(2)])
  assert.equal(sent, [[1, 3], [4], [BATCH_VALUES_BYTES_MAX], [5]])
})

batching('a read that overlaps a delete does not bring the block back', async () => {
  const bytes = Uint8Array.of(1)
  const slowRead = Promise.withResolvers<Uint8Array>()
  const reads = [slowRead.promise]
  const remote: Partial<BlockOperations> = { get: async () => await reads.shift(), delete: async () => {} }
  const blocks = withRecentBlocks(remote as BlockOperations)
  const overlapping = blocks.get(cidOf(bytes), undefined)
  await blocks.delete(cidOf(bytes), undefined)
  slowRead.resolve(bytes)
  assert.equal(await overlapping, bytes)
  assert.is(await blocks.get(cidOf(bytes), undefined), undefined)
})

batching.run()
