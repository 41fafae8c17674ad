/** Conformance with docs/internals/encrypted-format.md: its test vectors and its Python program. */
// limit: 180 s
import { execFile, spawnSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { toHex } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { encryptBlock, newScratch, paddedLength } from '../../src/encryption/block.ts'
import {
  accessTo,
  carOf,
  cidOf,
  createOpener,
  dagBlocks,
  emptyEncryptedBucket,
  hideName,
  keyFor,
  resolvePath,
  sealLabel,
  type TreeEntry
} from '../../src/index.ts'
import { inScratch, letters, listed, noise } from '../support/dag.ts'
import { putCompressed, putEncrypted, putPacked } from '../support/encrypted.ts'

const PAGE = fileURLToPath(new URL('../../../../docs/internals/encrypted-format.md', import.meta.url))
const SECRET = Uint8Array.from({ length: 32 }, (_, i) => i)
const MIB = 1024 * 1024

const inLines = (hex: string): string => (hex.match(/.{1,128}/g) ?? []).join('\n    ')

test('the output matches the test vectors in the format page', async () => {
  const bytes = new TextEncoder().encode('Hello, world!\n')
  const text = {
    keyInfo: [cidOf(bytes).bytes],
    bytes,
    accesses: new Uint8Array(0),
    length: paddedLength(bytes.length)
  }
  const { block, access } = await encryptBlock(keyFor(SECRET, 'blocks'), text, newScratch())
  const { root } = await putEncrypted([{ type: 'file', path: ['hello.txt'], content: [bytes] }], SECRET)
  const attributes = { mode: 0o644 }
  const tree: TreeEntry[] = [{ type: 'file', path: ['hello.txt'], content: [bytes], attributes }]
  const version2 = await putCompressed(tree, SECRET)
  const { root: version3, blocks } = await putPacked(tree, SECRET)
  const { fetch } = createOpener(blocks.get, [SECRET], {
    take: (n) => new Uint8Array(n),
    give() {},
    has: () => false
  })
  const packed = accessTo(await resolvePath(version3.cid, 'hello.txt', fetch)) as Uint8Array
  const vectors = [
    `secret                         ${toHex(SECRET)}`,
    `key(blocks)                    ${toHex(keyFor(SECRET, 'blocks'))}`,
    `CID of "Hello, world!\\n"       ${cidOf(bytes)}`,
    `access to it\n    ${inLines(toHex(access))}`,
    `its block, encrypted\n    ${inLines(toHex(block.bytes))}`,
    `root of hello.txt with it      ${root.cid}`,
    `the same, mode 644, version 2  ${version2.root.cid}`,
    `access to it in version 3\n    ${inLines(toHex(packed))}`,
    `its label "hello.txt"\n    ${inLines(await sealLabel(SECRET, root.cid, 'hello.txt'))}`,
    `root of an empty bucket        ${(await emptyEncryptedBucket(SECRET)).root}`,
    `the name "photos"\n    ${await hideName(SECRET, 'photos')}`
  ].join('\n    ')
  assert.ok((await readFile(PAGE, 'utf8')).includes(`\n    ${vectors}\n`), `not in the page:\n    ${vectors}`)
})

test('a Python program written from the format page alone reads a tree of each version', async () => {
  const found = spawnSync('python3', [
    '-c',
    'import cryptography, subprocess; subprocess.run(["zstd", "-V"])'
  ])
  if (found.status !== 0) {
    console.log('SKIPPED: there is no python3 with the package cryptography, or no zstd')
    return
  }
  await inScratch(async ({ path }) => {
    const [, program = ''] = /```python\n(.*?)```/s.exec(await readFile(PAGE, 'utf8')) ?? []
    const large = noise(2 * MIB + 70_000)
    const many = Array.from({ length: 6_000 }, (_, i): TreeEntry => {
      return { type: 'file', path: ['many', `a file with a long name, ${i}`], content: [Buffer.from(`${i}`)] }
    })
    const tree: TreeEntry[] = [{ type: 'file', path: ['a', 'b', 'é'], content: [large] }, ...many]
    const save = async ({ root, blocks }: Awaited<ReturnType<typeof putEncrypted>>): Promise<void> => {
      const car = carOf([root.cid], dagBlocks(root.cid, blocks.get))
      await writeFile(join(path, 'tree.car'), Buffer.concat(await listed(car)))
    }
    await save(await putEncrypted(tree, SECRET))
    await writeFile(join(path, 'read.py'), program)
    const read = async (file: string): Promise<Buffer> => {
      const args = [join(path, 'read.py'), join(path, 'tree.car'), toHex(SECRET), file]
      const { stdout } = await promisify(execFile)('python3', args, {
        encoding: 'buffer',
        maxBuffer: 4 * MIB
      })
      return stdout
    }
    assert.equal(await read('a/b/é'), Buffer.from(large))
    assert.is(`${await read('many/a file with a long name, 4321')}`, '4321')

    const files = { large: Buffer.concat([letters(MIB), large]), old: letters(900, 2), small: letters(5_000) }
    const entries = Object.entries(files).map(([name, bytes]): TreeEntry => {
      return { type: 'file', path: ['a', name], content: [bytes], attributes: { mode: 0o600 } }
    })
    await save(await putCompressed(entries, SECRET, async (leaf) => !leaf.equals(cidOf(files.old))))
    for (const [name, bytes] of Object.entries(files))
      assert.ok((await read(`a/${name}`)).equals(bytes), name)

    await save(await putPacked([...entries, ...many.slice(0, 600)], SECRET))
    for (const [name, bytes] of Object.entries(files))
      assert.ok((await read(`a/${name}`)).equals(bytes), name)
    assert.is(`${await read('many/a file with a long name, 432')}`, '432')
  })
})

test.run()
