import { readdirSync, readlinkSync } from 'node:fs'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isErrno } from '../../src/segments/disk-errors.ts'
import { Files, readAround } from '../../src/segments/files.ts'
import { ALIGN_BYTES } from '../../src/segments/format.ts'
import { failed, inScratch } from '../scratch.ts'

const files = suite('Files')

async function withFiles(work: (files: Files) => Promise<void>): Promise<void> {
  await inScratch(async (directory) => {
    const opened = await Files.open(directory)
    try {
      await work(opened)
    } finally {
      await opened.close()
    }
  })
}

files('positional writes can be read back, and reads stop at the end of the file', () =>
  withFiles(async (opened) => {
    await opened.create(1, Buffer.from('page'))
    await opened.write(1, 4, [Buffer.from('one'), Buffer.from(''), Buffer.from('two')])
    await opened.sync(1)
    assert.is(String(await opened.read(1, 0, 100)), 'pageonetwo')
    assert.is(String(await opened.read(1, 7, 3)), 'two')
    await opened.truncate(1, 5)
    assert.equal(await opened.list(), new Map([[1, 5]]))
  })
)

files('a segment cannot be created twice', () =>
  withFiles(async (opened) => {
    await opened.create(1, Buffer.alloc(1))
    const error = await opened.create(1, Buffer.alloc(1)).catch((cause) => cause)
    assert.ok(isErrno(error, 'EEXIST'))
  })
)

files('a read in progress survives the removal of its segment', () =>
  withFiles(async (opened) => {
    await opened.create(1, Buffer.alloc(1 << 20, 7))
    const reading = Array.from({ length: 20 }, () => opened.read(1, 0, 1 << 20))
    await opened.remove(1)
    for (const bytes of await Promise.all(reading)) assert.is(bytes.length, 1 << 20)
    const error = await opened.read(1, 0, 1).catch((cause) => cause)
    assert.ok(CairnError.is(error) && isErrno(error, 'ENOENT'))
  })
)

files('an I/O error loses only the unreadable pages', async () => {
  const disk = Buffer.alloc(6 * ALIGN_BYTES, 7)
  const bad = [1, 4]
  const read = async (part: Buffer, at: number): Promise<Buffer> => {
    const last = Math.floor((at + part.length - 1) / ALIGN_BYTES)
    if (bad.some((page) => page >= Math.floor(at / ALIGN_BYTES) && page <= last)) throw failed()
    return part.subarray(0, disk.copy(part, 0, at))
  }
  for (const [offset, length] of [
    [0, disk.length],
    [100, 5 * ALIGN_BYTES],
    [ALIGN_BYTES + 5, 10],
    [2 * ALIGN_BYTES, 2 * ALIGN_BYTES]
  ] as const) {
    const expected = Buffer.from(disk.subarray(offset, offset + length))
    for (let i = 0; i < length; i++) {
      if (bad.includes(Math.floor((offset + i) / ALIGN_BYTES))) expected[i] = 0
    }
    assert.equal(await readAround(Buffer.alloc(length, 1), offset, read), expected)
  }
})

/** The number of this process's open descriptors for files in the directory, or 0 if unknown. */
function openSegments(directory: string): number {
  if (process.platform !== 'linux') return 0
  return readdirSync('/proc/self/fd').filter((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith(directory)
    } catch {
      return false // closed meanwhile
    }
  }).length
}

files('reads and writes work with far more segments than the open file limit', () =>
  withFiles(async (opened) => {
    for (let segment = 1; segment <= 300; segment++)
      await opened.create(segment, Buffer.from(String(segment)))
    const read = Array.from({ length: 900 }, async (_, i) => {
      const segment = 1 + ((i * 7) % 300)
      assert.is(String(await opened.read(segment, 0, 9)), String(segment))
    })
    await Promise.all(read)
    for (let i = 0; i < 1000 && openSegments(opened.directory) > 128; i++) {
      await new Promise((resolve) => setTimeout(resolve, 5)) // evicted files are still closing
    }
    assert.ok(openSegments(opened.directory) <= 128)
  })
)

files.run()
