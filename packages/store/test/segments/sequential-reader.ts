import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ALIGN_BYTES } from '../../src/segments/format.ts'
import { SequentialReader } from '../../src/segments/sequential-reader.ts'
import { inScratch } from '../scratch.ts'

const sequential = suite('SequentialReader')

const MIB = 1024 * 1024

sequential('any range has the bytes of the file, also one that was cut off within a page', () =>
  inScratch(async (directory) => {
    const [path, bytes] = [join(directory, 'file'), randomBytes(14 * MIB + 100)]
    await writeFile(path, bytes)
    const reader = (await SequentialReader.open(path, 16 * MIB)) as SequentialReader
    const ranges = [
      [ALIGN_BYTES, 10],
      [3 * MIB, 2 * MIB + 1], // across two steps
      [4 * MIB, 9 * MIB], // longer than the buffer
      [14 * MIB, ALIGN_BYTES],
      [14 * MIB, ALIGN_BYTES],
      [15 * MIB, ALIGN_BYTES],
      [0, MIB]
    ] as const
    try {
      for (const [at, length] of ranges)
        assert.ok(
          (await reader.read(at, length)).equals(bytes.subarray(at, at + length)),
          `${length} at ${at}`
        )
    } finally {
      await reader.close()
    }
    assert.is(await SequentialReader.open(join(directory, 'none'), MIB), undefined)
  })
)

sequential('memory that is not page-aligned is filled through the page cache', () =>
  inScratch(async (directory) => {
    const [path, bytes] = [join(directory, 'file'), randomBytes(MIB)]
    await writeFile(path, bytes)
    const reader = (await SequentialReader.open(path, MIB, (length) =>
      Buffer.alloc(length + 1).subarray(1)
    )) as SequentialReader
    try {
      for (const at of [MIB / 2, 0])
        assert.ok((await reader.read(at, MIB / 2)).equals(bytes.subarray(at, at + MIB / 2)))
    } finally {
      await reader.close()
    }
  })
)

sequential.run()
