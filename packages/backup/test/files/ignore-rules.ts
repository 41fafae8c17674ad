import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { walkPath } from '@cairn/blocks/fs'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { IGNORE_FILE, ignoring } from '../../src/files/ignore-rules.ts'
import { inTempFolder } from '../support/folder.ts'

const ignored = suite('ignored')

async function write(folder: string, files: Record<string, string | Uint8Array>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), content)
  }
}

async function taken(folder: string, exclude: string[] = [], unmatched?: Set<string>): Promise<string[]> {
  const paths: string[] = []
  for await (const { type, path } of walkPath(folder, {
    ignores: ignoring(exclude, unmatched && { unmatched })
  })) {
    if (type === 'file') paths.push(path.join('/'))
  }
  return paths.sort()
}

ignored('the command line overrides ignore files in any encoding', async () => {
  await inTempFolder(async (folder) => {
    await write(folder, { 'a.log': '', 'b.txt': '', grün: '' })
    assert.equal(await taken(folder, ['*.log', '*.txt', '!b.txt']), ['b.txt', 'grün'])
    for (const encoding of ['utf8', 'utf16le'] as const) {
      await write(folder, { [IGNORE_FILE]: Buffer.from('\ufeffgrün\r\n*.log\r\n', encoding) })
      assert.equal(await taken(folder), ['b.txt'], encoding)
      assert.equal(await taken(folder, ['!a.log']), ['a.log', 'b.txt'], encoding)
    }
  })
})

ignored('a name is ignored in any Unicode normalisation form', async () => {
  const [one, two] = ['\u00e9t\u00e9', 'e\u0301te\u0301']
  for (const [name, pattern] of [
    [one, two],
    [two, one]
  ] as const) {
    await inTempFolder(async (folder) => {
      await write(folder, { [`${name}/a`]: 'a', [`${name}.txt`]: 'b', 'c/d': 'd' })
      assert.equal(await taken(folder, [`${pattern}*`]), ['c/d'])
      await write(folder, { [IGNORE_FILE]: `c/\n${pattern}/\n` })
      assert.equal(await taken(folder), [`${name}.txt`])
    })
  }
})

ignored('an argument may be a path as the shell completes it, and one without a match is listed', () =>
  inTempFolder(async (parent) => {
    const folder = join(parent, 'in')
    await write(folder, { '#recycle/a': '', 'cache/b': '', 'sub/cache/c': '' })
    const start = fc.constantFrom('/', './', 'in/', './in/', '../in/', `${folder}/`)
    const property = fc.asyncProperty(start, fc.constantFrom('cache', 'cache/', 'c*e/**'), async (a, b) => {
      const unmatched = new Set<string>()
      assert.equal(await taken(folder, [a + b, '#recycle', 'out/sub', 'in/'], unmatched), ['sub/cache/c'])
      assert.equal([...unmatched], ['out/sub', 'in/'])
    })
    await fc.assert(property, { seed: 7, numRuns: 50 })
    await write(folder, { 'in/cache/d': '', [IGNORE_FILE]: 'a\rc\r' })
    assert.equal(await taken(folder, ['in/cache']), ['cache/b'], "git's reading comes first")
  })
)

ignored.run()
