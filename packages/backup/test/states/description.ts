import { type Block, type TreeEntry, treeBlocks, walk } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withMovedTop } from '../../src/files/exclude-patterns.ts'
import {
  DESCRIPTION_BYTES_MAX,
  decodeDescription,
  encodeDescription,
  readDescription,
  type StateDescription,
  withDescription
} from '../../src/states/description.ts'

const test = suite('descriptions of states')

const DESCRIPTION: StateDescription = {
  folder: '/srv/me',
  sources: [{ path: '', inode: '12' }],
  selection: { hidden: true, exclude: ['*.tmp'] },
  mounts: [{ path: 'usb', inode: '2', uuid: 'A1B2' }],
  unread: { count: 1, paths: ['caf\udce9'] },
  omissions: { rules: [{ folder: '', lines: ['*.tmp'], isExclusion: true }], folders: ['.cache'] },
  hasLastVersions: true,
  isPartial: false
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = []
  for await (const item of items) found.push(item)
  return found
}

for (const files of [1, 5_000])
  test(`the top folder of ${files} files has the description, and no further entry`, async () => {
    const attributes = { mode: 0o700 }
    async function* entries(): AsyncGenerator<TreeEntry> {
      yield { type: 'directory', path: [], attributes }
      for (let i = 0; i < files; i++) yield { type: 'file', path: [`${'n'.repeat(30)}${i}`], content: [] }
    }
    const blocks: Block[] = await all(treeBlocks(withDescription(entries(), () => DESCRIPTION)))
    const byCid = new Map(blocks.map(({ cid, bytes }) => [`${cid}`, bytes]))
    const getBlock = async (cid: Block['cid']) => byCid.get(`${cid}`) as Uint8Array
    const { cid } = blocks.at(-1) as Block
    assert.equal(await readDescription(cid, getBlock), DESCRIPTION)
    const [top, ...others] = await all(walk(cid, getBlock))
    assert.equal([top?.attributes, others.length], [attributes, files])
  })

test('a description that is too long no longer vouches for what the run left out', () => {
  const paths = Array.from({ length: 50_000 }, (_, i) => `folder/file ${i}`)
  const bytes = encodeDescription({ ...DESCRIPTION, unread: { count: paths.length, paths } })
  assert.ok(bytes.length <= DESCRIPTION_BYTES_MAX)
  const { omissions, unread, mounts } = decodeDescription(bytes) ?? {}
  assert.equal([omissions, unread?.count, mounts], [undefined, paths.length, DESCRIPTION.mounts])
})

test('every truncation, and every field of another type, counts as no description', () => {
  const bytes = encodeDescription(DESCRIPTION)
  for (let length = 0; length < bytes.length; length++)
    assert.is(decodeDescription(bytes.subarray(0, length)), undefined)
  for (const field of ['v', 'folder', 'sources', 'mounts', 'unread', 'omissions']) {
    for (const value of [7, [7], { paths: 7, rules: 7 }]) {
      const text = JSON.stringify({ v: 1, ...DESCRIPTION, [field]: value })
      assert.is(decodeDescription(Buffer.from(text)), undefined, text)
    }
  }
})

test('anchored patterns follow their files when the top of the tree moves', () => {
  const lines = ['/secret', 'a/b', '!/a/b/c', '*.key', 'tmp/', '**/x']
  const moved = withMovedTop(lines, '/srv/me/[docs]', '/srv/me')
  assert.equal(moved.slice(0, 3), ['/\\[docs]/secret', '/\\[docs]/a/b', '!/\\[docs]/a/b/c'])
  assert.equal(withMovedTop(moved, '/srv/me', '/srv/me/[docs]'), lines.with(1, '/a/b'))
})

test.run()
