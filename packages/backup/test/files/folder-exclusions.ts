import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { literal } from '../../src/files/exclude-patterns.ts'
import { exclusionArguments, exclusionLines, withMovedFolders } from '../../src/files/folder-exclusions.ts'
import { ignoring } from '../../src/files/ignore-rules.ts'
import { sourcesOf, walkSources } from '../../src/files/sources.ts'
import { inTempFolder } from '../support/folder.ts'

const [DOCS, PICS] = ['/old/ann/Documents', '/old/ann/Pictures']

test('an exclusion of release 0.6.0 is shown for each folder in which it applies', () => {
  const old = ['/cache/', '*.iso', `${PICS}/private/`, '!tmp/keep', '/old/ann/Music/x']
  assert.equal(exclusionLines(old, [DOCS, PICS], [DOCS, PICS, '/srv']), [
    `${DOCS}/cache/`,
    `${PICS}/cache/`,
    '*.iso',
    `${PICS}/private/`,
    `!${DOCS}/tmp/keep`,
    `!${PICS}/tmp/keep`,
    '/old/ann/Music/x'
  ])
})

test('an exclusion follows its folder, and leaves with it', () => {
  const linesFor = (...to: string[]) => exclusionLines(['../Pictures/private/'], [DOCS, PICS], to)
  assert.equal(linesFor('/new/Pictures', '/new/Documents'), ['/new/Pictures/private/'])
  assert.equal(linesFor(DOCS, '/old/ann/Photos'), ['/old/ann/Photos/private/'])
  assert.equal(linesFor('/old/ann'), [`${PICS}/private/`])
  assert.equal(linesFor(DOCS), [])

  const argumentsFor = (...to: string[]) => withMovedFolders([`${PICS}/private/`, '/a'], [DOCS, PICS], to)
  assert.equal(argumentsFor('/new/Pictures', '/new/Documents'), ['../Pictures/private/', '/a'])
  assert.equal(withMovedFolders(['../Pictures/x'], [DOCS, PICS], ['/old/ann']), ['../ann/Pictures/x'])
  for (const to of [[DOCS], [DOCS, PICS]]) assert.equal(argumentsFor(...to), [`${PICS}/private/`, '/a'])
})

test('a full pattern excludes its own folder and no other, and is shown as it was given', () =>
  inTempFolder(async (top) => {
    const folders = ['a', 'b/a', 'b/b', 'c/b/a', '[c] *'].map((path) => join(top, path))
    const inner = ['x', 'a/x', 'b/a/x', 'b/x', '[c] */x']
    const files = folders.flatMap((folder) => inner.map((path) => join(folder, path, 'file')))
    for (const file of files) {
      await mkdir(dirname(file), { recursive: true })
      await writeFile(file, '')
    }
    const choices = [fc.shuffledSubarray(folders, { minLength: 1 }), fc.constantFrom(...inner)] as const
    const property = fc.asyncProperty(...choices, async (paths, below) => {
      const excluded = join(paths[0] as string, below)
      const lines = [`${literal(excluded)}/`]
      const exclude = exclusionArguments(lines, paths)
      assert.equal(exclusionLines(exclude, paths, paths), lines)
      const sources = sourcesOf(paths)
      const taken: string[] = []
      for await (const { type, path } of walkSources(sources, { ignores: ignoring(exclude), atOnce: true }))
        if (type === 'file') taken.push(join(sources.root, ...path))
      const isChosen = (file: string) => paths.some((path) => !relative(path, file).startsWith('..'))
      const expected = files.filter((file) => isChosen(file) && dirname(file) !== excluded)
      assert.equal(taken.sort(), expected.sort())
    })
    await fc.assert(property, { seed: 5, numRuns: 60 })
  }))

test.run()
