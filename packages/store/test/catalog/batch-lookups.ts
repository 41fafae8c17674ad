import { mock } from 'node:test'
import { ClassicLevel } from 'classic-level'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BatchLookups, PROBED_BLOCKS_MIN } from '../../src/catalog/batch-lookups.ts'
import { inScratch } from '../scratch.ts'

const batches = suite('BatchLookups')

batches('after a batch of mostly absent keys, only present keys are read, with the same result', () =>
  inScratch(async (directory) => {
    const level = new ClassicLevel<Buffer, Buffer>(directory, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer'
    })
    try {
      const keys = Array.from({ length: 100 }, (_, i) => Buffer.of((i * 37) % 101))
      const expected = keys.map((_, i) => (i % 10 === 0 ? Buffer.of(i) : undefined))
      for (const [i, value] of expected.entries()) if (value) await level.put(keys[i] as Buffer, value)
      const reads = mock.method(level, 'getMany')
      const lookups = new BatchLookups()
      lookups.blocks = PROBED_BLOCKS_MIN
      assert.equal([await lookups.get(level, keys), await lookups.get(level, keys)], [expected, expected])
      assert.equal(
        reads.mock.calls.map((call) => call.arguments[0]?.length),
        [100, 10]
      )
    } finally {
      await level.close()
    }
  })
)

batches.run()
