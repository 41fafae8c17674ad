import { text } from 'node:stream/consumers'
import { cidOf, type Digested, encodeDigested, RECORD_HEADER, readFile } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRecordWriter } from '../../src/upload/digest-record.ts'

const test = suite('writer of digest records')
const cid = cidOf(new Uint8Array())
const fileAt = (path: string): Digested => ({ path, cid, size: 1, digests: { sha512: 'ab'.repeat(64) } })
const filesOf = (length: number) => Array.from({ length }, (_, i) => fileAt(`photos/${i}.jpg`))

function write(files: readonly Digested[]) {
  const writer = createRecordWriter({})
  for (const file of files) writer.add(file)
  const root = writer.end() ?? cid
  return { root, blocks: new Map(writer.drain().map((block) => [`${block.cid}`, block.bytes])) }
}

test('a record of any length reads as one file, and has no other blocks', async () => {
  for (const files of [1, 40, 100, 6_000].map(filesOf)) {
    const { root, blocks } = write(files)
    const unread = new Set(blocks.keys())
    const pieces = readFile(root, async (one) => {
      unread.delete(`${one}`)
      return blocks.get(`${one}`) as Uint8Array
    })
    assert.ok((await text(pieces)) === RECORD_HEADER + files.map(encodeDigested).join(''))
    assert.is(unread.size, 0)
  }
})

test('a file that is added or removed changes only a few blocks', () => {
  const files = filesOf(6_000)
  const before = write(files).blocks
  for (const changed of [files.toSpliced(3, 0, fileAt('new')), files.toSpliced(3_000, 1)]) {
    const added = [...write(changed).blocks].filter(([key]) => !before.has(key))
    const bytes = added.reduce((sum, [, block]) => sum + block.length, 0)
    assert.ok(added.length <= 6 && bytes < 50_000, `${added.length} blocks, ${bytes} bytes`)
  }
})

test('files without digests make no record', () => {
  assert.is(write([{ ...fileAt('known'), digests: {} }]).blocks.size, 0)
})

test.run()
