import { randomBytes } from 'node:crypto'
import { closeSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { paged } from '@cairn/blocks/hashing'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CacheBypass, RECENT_READS_MAX, type Readable } from '../../src/segments/cache-bypass.ts'
import { ALIGN_BYTES } from '../../src/segments/format.ts'
import { inScratch } from '../scratch.ts'

const once = suite('ReadOnce')
const CONTENT = randomBytes(100 * ALIGN_BYTES)
/** Large, and not a multiple of the page size. */
const LENGTH = 300_000
const memory = paged(CONTENT.length)

type Read = (at: { offset: number; segment?: number }, bytes?: Uint8Array) => Promise<boolean>

function withFile(work: (read: Read) => Promise<void>): Promise<void> {
  return inScratch(async (directory) => {
    const file: Readable = { path: join(directory, 'segment') }
    await writeFile(file.path, CONTENT)
    const reads = new CacheBypass()
    const read: Read = (at, bytes = memory.subarray(0, LENGTH)) =>
      reads.read(file, bytes, { segment: 1, ...at })
    try {
      if (await read({ offset: 0 })) await work(read)
      else console.log('SKIPPED: this file system has no O_DIRECT')
    } finally {
      await file.direct?.then(closeSync, () => {})
    }
  })
}

once('a large block bypasses the page cache, except on a repeated read', () =>
  withFile(async (read) => {
    assert.ok(await read({ offset: ALIGN_BYTES }))
    assert.ok(CONTENT.subarray(ALIGN_BYTES, ALIGN_BYTES + LENGTH).equals(memory.subarray(0, LENGTH)))
    assert.not(await read({ offset: ALIGN_BYTES }))
    for (let i = 0; i < RECENT_READS_MAX; i++) await read({ segment: 2 + i, offset: CONTENT.length })
    assert.ok(await read({ offset: ALIGN_BYTES }))
  })
)

once('short, unaligned and truncated reads fall back to buffered I/O', () =>
  withFile(async (read) => {
    const offset = ALIGN_BYTES
    assert.not(await read({ offset }, memory.subarray(0, 100_000)))
    assert.not(await read({ offset }, memory.subarray(ALIGN_BYTES, ALIGN_BYTES + LENGTH)))
    assert.not(await read({ offset }, new Uint8Array(LENGTH)))
    assert.not(await read({ offset: offset + 1 }))
    assert.not(await read({ offset: 90 * ALIGN_BYTES }))
    assert.ok(await read({ offset }), 'none of that turned it off')
  })
)

once.run()
