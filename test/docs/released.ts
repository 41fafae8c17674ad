/**
 * The promise about programs: whatever the user docs of 0.6.0 show still works. All their programs are
 * type-checked against today's packages. An example runs here only if today's manual has changed it, because
 * the other docs tests and `test/packaging/client.ts` run the rest.
 */
// limit: 480 s
// beside others
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { blockstoreOf, openStore } from '@cairn/store'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScratch } from '../../packages/store/test/scratch.ts'
import { none, ROOT, textOf } from '../structure/tree.ts'
import { runText } from '../support/docs.ts'
import { stepsOf } from '../support/pages.ts'
import {
  mustRunAsShown,
  nodeRunsOf,
  programsOf,
  readmeProgramOf,
  typeErrorsOf,
  withPrograms
} from './installed-programs.ts'

const RELEASE = '210c0ced'
const GUIDE = 'docs/use/library.md'
const READMES = ['cli', 'client'].map((name) => `packages/${name}/README.md`)
const USER_DOCS = ['README.md', 'docs/start', 'docs/use', 'docs/operate', 'examples', ...READMES]

/** The changelog's steps for the defaults that were made safe, as edits of the pages that they affect. */
const UPGRADE_STEPS: Record<string, { from: string; to: string }> = {
  // "A new backup in a private network is encrypted once you have your recovery phrase."
  'docs/use/backup.md': {
    from: '$ cairn backup Photos --name photos\n',
    to: '$ cairn backup Photos --name photos --no-encrypt\n'
  }
}

const git = (...args: string[]): string => execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' })
const paths = git('ls-tree', '-r', '--name-only', RELEASE, ...USER_DOCS).split('\n')
const released = (path: string): string => git('show', `${RELEASE}:${path}`)
const current = (path: string): string => (existsSync(join(ROOT, path)) ? textOf(path) : '')

/** All programs of one version of the docs, by file name. */
function allProgramsOf(read: (path: string) => string): Map<string, string> {
  const examples = paths.filter((path) => /^examples\/.*\.js$/.test(path))
  return new Map([
    ...programsOf(read('README.md')),
    ...programsOf(read(GUIDE)),
    ...READMES.map((path) => [`${path}.mjs`, readmeProgramOf(read(path))] as const),
    ...examples.map((path) => [path, read(path)] as const)
  ])
}

const programs = allProgramsOf(released)
const files = new Map([
  ...programs,
  ['prose.mjs', textOf('test/docs/fixtures/prose.mjs')],
  ['package.json', '{ "type": "module" }']
])

const promise = suite('the docs of 0.6.0')

promise('their programs type-check against the packages', () =>
  withPrograms(files, async (folder) => {
    assert.is(programs.size, 19)
    // The types of 0.6.0 refused this too: the program reads both fields without narrowing the union.
    const known = ['key', 'prefix'].map(
      (field) => `notes.mjs: Property '${field}' does not exist on type 'CommonPrefix | KeyInfo'.`
    )
    assert.equal(await typeErrorsOf(folder, files), known)
  })
)

promise('the calls in their prose, and the programs that have changed since, run as shown', async () => {
  const today = allProgramsOf(current)
  const changed = [...programs.keys()].filter((name) => programs.get(name) !== today.get(name))
  const hellos = ['hello.mjs', ...READMES.map((path) => `${path}.mjs`)]
  const all = [...nodeRunsOf(released(GUIDE)), ...hellos.map((file) => ({ file, shown: 'hello' }))]
  const runs = all.filter(({ file }) => changed.includes(file))
  none(
    changed.filter((name) => !runs.some(({ file }) => file === name)),
    'these need a browser or a driver: let the test of the new program run the released one too'
  )
  await withPrograms(files, (folder) =>
    mustRunAsShown(folder, [...runs, { file: 'prose.mjs', shown: 'done' }])
  )
})

promise('a clone has the blockstore that they show', () =>
  inScratch(async (directory) => {
    const store = await openStore({ directory, capacity: 100_000_000 })
    try {
      const bytes = Uint8Array.of(1, 2, 3)
      const cid = CID.createV1(0x55, await sha256.digest(bytes))
      await blockstoreOf(store).put(cid, bytes)
      assert.ok(await blockstoreOf(store).has(cid))
    } finally {
      await store.close()
    }
  })
)

/** A page's commands with their output, and its programs in other languages. */
function examplesOf(page: string): string[] {
  return stepsOf(page).map(({ line: _, ...step }) => JSON.stringify(step))
}

for (const path of paths.filter((one) => one.endsWith('.md') && !one.startsWith('examples/'))) {
  const page = released(path)
  const today = examplesOf(current(path))
  if (examplesOf(page).every((example) => today.includes(example))) continue
  promise(`the commands of ${path} run as shown`, () => {
    const step = UPGRADE_STEPS[path]
    return runText(step === undefined ? page : page.replace(step.from, step.to))
  })
}

promise.run()
