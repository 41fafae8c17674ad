import { runInNewContext, runInThisContext } from 'node:vm'
import { fileBlocks } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bytesOf, type Source, treeOf } from '../../src/upload/source.ts'

const source = suite('source')

/** Reads the first block, as a put would. */
async function read(content: unknown): Promise<number[]> {
  const blocks = fileBlocks(bytesOf(content as Source).pieces)
  const { value } = await blocks.next()
  return [...(value as { bytes: Uint8Array }).bytes]
}

source('every kind of byte container is accepted, from any realm', async () => {
  const made = [
    'new Uint8Array([1, 2, 3, 4])',
    'new Uint8Array([1, 2, 3, 4]).buffer',
    'new Uint16Array([513, 1027])',
    'new Uint8ClampedArray([1, 2, 3, 4])',
    'new DataView(new Uint8Array([0, 1, 2, 3, 4]).buffer, 1)',
    'new Uint8Array([0, 1, 2, 3, 4, 5]).subarray(1, 5)',
    '(() => { const b = new SharedArrayBuffer(4); new Uint8Array(b).set([1, 2, 3, 4]); return b })()',
    '[new Uint8Array([1, 2]), new Uint16Array([1027]).buffer]',
    '(async function* () { yield new Uint8Array([1, 2]); yield new Uint8Array([3, 4]) })()'
  ]
  for (const code of made) {
    assert.equal(await read(runInNewContext(code)), [1, 2, 3, 4], `of another realm: ${code}`)
    assert.equal(await read(runInThisContext(code)), [1, 2, 3, 4], `of this one: ${code}`)
  }
  const stream = new Blob([Uint8Array.of(1, 2, 3, 4)]).stream()
  assert.equal(await read(stream), [1, 2, 3, 4])
  const blob = { size: 4, slice: () => blob, arrayBuffer: async () => Uint8Array.of(1, 2, 3, 4).buffer }
  assert.equal(await read(blob), [1, 2, 3, 4], 'a Blob without a stream, as of jsdom')
})

source('other values are rejected by type, and never read as an empty file', async () => {
  const moved = Uint8Array.of(1, 2, 3)
  structuredClone(moved, { transfer: [moved.buffer] })
  const table: [unknown, RegExp][] = [
    [[1, 2, 3], /a number: .*Uint8Array\.from/],
    [runInNewContext('[1, 2, 3]'), /a number/],
    [['text'], /a string/],
    [new Set([{}]), /an Object/],
    [moved, /transferred/],
    [undefined, /not undefined/],
    [null, /not null/],
    [7, /not a number/],
    [new Date(0), /not a Date/],
    [Promise.resolve(moved), /not a Promise/],
    [new Response('x'), /not a Response/]
  ]
  for (const [content, message] of table) {
    const error = await read(content).then(
      () => undefined,
      (cause: unknown) => cause
    )
    assert.instance(error, TypeError)
    assert.match((error as TypeError).message, message)
  }
})

source('the files of a tree accept every kind of source', async () => {
  const content = Uint8Array.of(1, 2, 3)
  for await (const entry of treeOf([{ type: 'file', path: ['a'], content: content as never }])) {
    if (entry.type !== 'file') continue
    const { value } = await fileBlocks(entry.content).next()
    assert.equal((value as { bytes: Uint8Array }).bytes, content)
  }
})

source.run()
