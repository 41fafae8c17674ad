/** Ignore rules, checked against git as the reference. */
import { execFile } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { walkPath } from '@cairn/blocks/fs'
import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { IGNORE_FILE, ignoring } from '../../src/files/ignore-rules.ts'
import { inTempFolder } from '../support/folder.ts'

const ignored = suite('ignored')
const run = promisify(execFile)

const PATHS = [
  'a.log',
  'b.txt',
  'A.LOG',
  'build/x',
  'build/a.log',
  'sub/a.log',
  'sub/build/y',
  'sub/deep/b.txt',
  ' s'
]

async function write(folder: string, files: Record<string, string | Uint8Array>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), content)
  }
}

async function taken(folder: string, exclude: string[] = [], unmatched?: Set<string>): Promise<string[]> {
  const paths: string[] = []
  for await (const { type, path } of walkPath(folder, { ignores: ignoring(exclude, unmatched) })) {
    if (type === 'file') paths.push(path.join('/'))
  }
  return paths.sort()
}

ignored('patterns in nested ignore files behave as in git', async () => {
  await inTempFolder(async (folder) => {
    const hasGit = await run('git', ['init', '-q', folder]).then(
      () => true,
      () => false
    )
    if (!hasGit) return console.log('SKIPPED: there is no git')
    await write(folder, Object.fromEntries(PATHS.map((path) => [path, path])))
    const pattern = fc.constantFrom(
      ...[
        '*.log',
        '!a.log',
        'build/',
        '/build',
        '!build/',
        'sub/**',
        '**/b.txt',
        '/a.log',
        'deep',
        '# no',
        ''
      ],
      ...['sub/*', '!sub/deep', '\\ s', '[ab].*', 'b.txt  ', '!/sub/a.log', 'x/..', '*']
    )
    const rules = fc.array(pattern, { maxLength: 4 }).map((lines) => lines.join('\n'))
    await fc.assert(
      fc.asyncProperty(rules, rules, async (top, below) => {
        await write(folder, { '.gitignore': top, 'sub/.gitignore': below })
        await write(folder, { [IGNORE_FILE]: top, [`sub/${IGNORE_FILE}`]: below })
        const listed = ['-C', folder, '-c', 'core.ignorecase=false', 'ls-files', '-oz', '--exclude-standard']
        const { stdout } = await run('git', listed)
        const theirs = stdout.split('\0').filter((path) => path !== '' && !/(^|\/)\./.test(path))
        assert.equal(await taken(folder), theirs.sort())
      }),
      { seed: 18, numRuns: 60 }
    )
  })
})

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
