// limit: 180 s
import { createHash, randomBytes } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { DigestName } from '@cairn/blocks'
import { walkPath } from '@cairn/blocks/fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { digestedBlocks } from '../../src/upload/file-digests.ts'

const digested = suite('digestedBlocks')
const NAMES: readonly DigestName[] = ['md5', 'sha1', 'sha256', 'sha512']

digested('each file gets its own digests, however it is read and batched', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'digested-'))
  try {
    // more than the inline limit, and more than one piece of the ring
    const lengths = [0, 1, 65_536, 65_537, 3_000_000, ...new Array<number>(900).fill(12_345), 0, 2_000_000]
    for (let i = 0; i < lengths.length; i += 7) lengths.splice(i, 0, 200) // hashed inline, among the others
    const sums = new Map<string, object>()
    for (const [i, length] of lengths.entries()) {
      const bytes = randomBytes(length)
      await writeFile(join(folder, `${i}`), bytes)
      sums.set(
        `${i}`,
        Object.fromEntries(NAMES.map((name) => [name, createHash(name).update(bytes).digest('hex')]))
      )
    }
    for (const how of [{ atOnce: true, readAhead: NAMES }, { readAhead: ['sha256'] } as const, {}]) {
      const reported = new Map<string, object>()
      const blocks = digestedBlocks(walkPath(folder, { ...how, reuse: true }), {
        names: NAMES,
        rootName: '-',
        onFile: (path, _, digests) => void reported.set(path.join('/'), digests)
      })
      while ((await blocks.next()).done !== true) {}
      assert.equal([...reported].sort(), [...sums].sort())
    }
  } finally {
    await rm(folder, { recursive: true })
  }
})

digested.run()
