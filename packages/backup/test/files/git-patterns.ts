/** Generated ignore files, with `git check-ignore` as the reference. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { walkPath } from '@cairn/blocks/fs'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parsePattern } from '../../src/files/glob.ts'
import { IGNORE_FILE, ignoring } from '../../src/files/ignore-rules.ts'
import { inTempFolder } from '../support/folder.ts'

const FOLDERS = ['', 'a', 'a/b', 'a/b/a', 'b', 'ab']
const NAMES = ['c', 'ac', 'C1', 'c.a', '-', ']', '[c', '!c', '#c', 'c ', '*', 'é']
const FILES = FOLDERS.flatMap((folder) => NAMES.map((name) => join(folder, name)))

const bracket = fc
  .tuple(
    fc.constantFrom('', '', '!', '^'),
    fc.array(fc.constantFrom(...'abc-]/['.split(''), 'a-c', '\\]', '[:upper:]', '[:punct:]', '[:no:]'), {
      maxLength: 3
    }),
    fc.constantFrom(']', ']', ']', '')
  )
  .map(([inversion, members, end]) => `[${inversion}${members.join('')}${end}`)
const piece = fc.oneof(
  { weight: 4, arbitrary: fc.constantFrom('a', 'b', 'c', '*', '?') },
  { weight: 1, arbitrary: fc.constantFrom('.', '1', 'é', '\\*', '\\ ', '\\!', '\\#', '\\c', '#', ' ') },
  { weight: 2, arbitrary: bracket }
)
// Versions of git differ on `a**/b`.
const name = fc.array(piece, { minLength: 1, maxLength: 2 }).map((all) => all.join('').replace('**', '*'))
const line = fc
  .tuple(
    fc.constantFrom('', '', '!', '/', '!/'),
    fc.array(fc.oneof({ weight: 3, arbitrary: name }, fc.constant('**')), { minLength: 1, maxLength: 3 }),
    fc.constantFrom('', '', '', '/', '  ', '\\')
  )
  .map(([start, names, end]) => start + names.join('/') + end)
const ignoreFile = fc.array(line, { maxLength: 5 }).map((lines) => `${lines.join('\n')}\n`)

async function assertAsInGit(folder: string, rules: Readonly<Record<string, string>>): Promise<void> {
  for (const at of ['', 'a', 'a/b'])
    for (const file of ['.gitignore', IGNORE_FILE]) writeFileSync(join(folder, at, file), rules[at] ?? '')
  const settings = ['-c', 'core.ignorecase=false', '-c', 'core.excludesFile=']
  const git = spawnSync('git', [...settings, 'check-ignore', '--stdin', '-z'], {
    cwd: folder,
    input: FILES.join('\0'),
    encoding: 'utf8'
  })
  assert.ok(git.status === 0 || git.status === 1, git.stderr)
  const ignored = new Set(git.stdout.split('\0'))
  const taken: string[] = []
  for await (const { type, path } of walkPath(folder, { ignores: ignoring([]), atOnce: true }))
    if (type === 'file') taken.push(path.join('/'))
  assert.equal(taken.sort(), FILES.filter((path) => !ignored.has(path)).sort(), JSON.stringify(rules))
}

test('nested ignore files select what git selects', () =>
  inTempFolder(async (folder) => {
    if (spawnSync('git', ['--version']).status !== 0) return console.log('SKIPPED: there is no git')
    if (process.platform === 'win32') return console.log('SKIPPED: Windows does not allow these names')
    execFileSync('git', ['init', '-q', folder])
    for (const path of FOLDERS) mkdirSync(join(folder, path), { recursive: true })
    for (const path of FILES) writeFileSync(join(folder, path), '')
    await assertAsInGit(folder, { '': 'b/\n', a: '!b/\n' })
    await assertAsInGit(folder, { '': '[!a]c\n' })
    const property = fc.asyncProperty(ignoreFile, ignoreFile, ignoreFile, (top, a, b) =>
      assertAsInGit(folder, { '': top, a, 'a/b': b })
    )
    await fc.assert(property, { seed: 18, numRuns: 150 })
  }))

test('many stars cause no backtracking without end', () => {
  const pattern = parsePattern(`${'**/'.repeat(50)}${'*a'.repeat(100)}b`)
  assert.is(pattern?.matches(new Array(100).fill('a'.repeat(255)), false), false)
})

test.run()
