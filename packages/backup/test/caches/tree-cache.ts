import { cidOf } from '@cairn/blocks'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PIECE_BYTES } from '../../src/caches/spool.ts'
import { openTreeCache } from '../../src/caches/tree-cache.ts'
import { inTempFolder } from '../support/folder.ts'

/** Of the first record, with the multihash. */
const HEADER_BYTES = 39

test('blocks are found across the pieces of the file, and only the used ones are saved', () =>
  inTempFolder(async (home) => {
    // The second header spans two pieces, and the third block is longer than one.
    const lengths = [PIECE_BYTES - HEADER_BYTES - 10, 100, 2 * PIECE_BYTES, 0, 7]
    const blocks = lengths
      .map((length, i) => Buffer.alloc(length, `block ${i}`))
      .map((bytes) => ({ cid: cidOf(bytes), bytes }))
    const run = async (wanted: typeof blocks, added: typeof blocks = []): Promise<boolean[]> => {
      const cache = await openTreeCache(home, 'docs')
      try {
        for (const block of added) cache.add(block)
        const found = [...wanted, ...wanted].map(({ cid, bytes }) =>
          bytes.equals(cache.get(cid) ?? Buffer.of(1))
        )
        assert.equal(found.slice(0, wanted.length), found.slice(wanted.length))
        await cache.save()
        return found.slice(wanted.length)
      } finally {
        cache.close()
      }
    }
    assert.equal(await run(blocks, blocks), [true, true, true, true, true])
    assert.equal(await run(blocks), [true, true, true, true, true])
    assert.equal(await run(blocks.slice(1, 3).reverse()), [true, true])
    assert.equal(await run(blocks), [false, true, true, false, false])
  }))

test.run()
