import { type BlockOperations, cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withRecentBlocks } from '../../src/blockstore/recent.ts'

const recent = suite('recently read blocks')

const BYTES = Uint8Array.of(1, 2, 3)
const CID = cidOf(BYTES)

recent('a read that overlaps a delete is not cached', async () => {
  const slow = Promise.withResolvers<Uint8Array>()
  const answers = [slow.promise, Promise.resolve(undefined)]
  const blocks = withRecentBlocks({
    get: () => answers.shift(),
    delete: async () => {}
  } as unknown as BlockOperations)
  const reading = blocks.get(CID, undefined)
  await blocks.delete(CID, undefined)
  slow.resolve(BYTES)
  assert.equal([await reading, await blocks.get(CID, undefined)], [BYTES, undefined])
})

recent.run()
