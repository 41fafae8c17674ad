import { accessTo, CODECS, type TreeEntry } from '@cairn/blocks'
import { toUtf8 } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createDecryptingReader } from '../../src/encryption/decrypting-reader.ts'
import { encrypted, type StoredFiles } from '../../src/encryption/encrypt-upload.ts'
import { encryptedFiles } from '../../src/encryption/file-map.ts'
import { digestedBlocks, type KnownFile } from '../../src/upload/file-digests.ts'

const test = suite('encrypted update')
const SECRET = new Uint8Array(32).fill(7)

for (const isCompressed of [true, false]) {
  test(`known files give the same root without being encrypted again: ${isCompressed}`, async () => {
    const blocks = new Map<string, Uint8Array>()
    const known = new Map<string, KnownFile>()
    // A directory with one small file is inlined like a file's node, and a long file has no inlined node.
    const paths = ['alone/0', 'long', ...Array.from({ length: 300 }, (_, i) => `many/${i}`)]
    const put = async (stored?: StoredFiles) => {
      const tree = paths.map((path): TreeEntry => {
        const [content, root] = [[toUtf8(path.repeat(path === 'long' ? 300_000 : 1))], known.get(path)]
        const attributes = path === 'alone/0' ? {} : { attributes: { mode: 0o644 } }
        return { type: 'file', path: path.split('/'), content, ...attributes, ...(root && { known: root }) }
      })
      const plain = digestedBlocks(tree, {
        names: ['md5', 'sha512'],
        rootName: '-',
        onFile: (path, file, digests) => known.set(path.join('/'), { ...file, digests })
      })
      const upload = encrypted(() => plain, SECRET, { stored, compresses: async () => isCompressed })
      for (let leaves = 0; ;) {
        const { done, value } = await upload.next()
        if (done === true) return { root: value.cid, leaves }
        blocks.set(`${value.cid}`, value.bytes.slice())
        if (value.cid.code === CODECS.raw && value.isInterior !== true) leaves++
      }
    }
    const first = await put()
    const reader = createDecryptingReader(async (cid) => blocks.get(`${cid}`) as Uint8Array, [SECRET])
    const files = (await encryptedFiles(reader, first.root)) ?? new Map()
    assert.is(new Map(files).size, files.size)
    assert.equal([...files.values()].map(String), [...files.keys()])
    files.forEach((cid, text) => {
      assert.ok(accessTo(cid), text)
    })
    const second = await put({ files, reader, signal: undefined })
    assert.is(`${second.root}`, `${first.root}`)
    // The head and the node of the long file. In version 1, every file has a node of its own too.
    assert.ok(second.leaves <= (isCompressed ? 2 : paths.length + 1), `${second.leaves}`)
  })
}

test.run()
