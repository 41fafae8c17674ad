/**
 * Installation from a git URL: npm builds the package in a fresh temporary clone. That installs and compiles
 * everything again, so CI puts its own build into the clone, and only a release has npm build it.
 */
// limit: 480 s
// beside others
// campaign
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'
import { sampleOf } from '../support/campaign.ts'
import { envOf, finished, installWithNpm, whileNodeRuns } from '../support/installed.ts'
import { packOnce } from '../support/packed.ts'

const AUTHOR = ['-c', 'user.name=a', '-c', 'user.email=a@example.org']
const HELLO = `import { readFileSync } from 'node:fs'
import { createClient } from 'cairn-store'
const [url, home] = process.argv.slice(1)
const cairn = createClient({ url, token: readFileSync(home + '/token', 'utf8').trim() })
const { cid } = await cairn.put('hello')
console.log(await (await cairn.get(cid)).text())`

/** The parts of the work tree that npm needs, with a build script that copies the packed code. */
async function layPrebuilt(folder: string): Promise<void> {
  for (const path of ['package.json', '.gitignore', 'scripts/prepare.mjs', 'packages/cli/bin/cairn.mjs'])
    cpSync(join(ROOT, path), join(folder, path))
  const built = JSON.stringify(join((await packOnce(join(folder, '..'))).store.folder, 'dist'))
  const copy = `import { cpSync } from 'node:fs'\ncpSync(${built}, 'dist', { recursive: true })`
  writeFileSync(join(folder, 'scripts', 'bootstrap.mjs'), copy)
}

/** The current work tree, including uncommitted changes. */
async function laySources(folder: string): Promise<void> {
  const listed = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: ROOT
  })
  const paths = listed.toString().split('\0')
  for (const path of paths.filter((each) => each !== '' && existsSync(join(ROOT, each)))) {
    cpSync(join(ROOT, path), join(folder, path))
  }
}

function commitAll(folder: string): void {
  const git = (...args: string[]) => execFileSync('git', [...AUTHOR, ...args], { cwd: folder })
  git('init', '--quiet')
  git('add', '--all')
  git('commit', '--quiet', '-m', 'all')
}

test('a plain git URL installs the CLI and the library', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'git-url-'))
  try {
    const repository = join(folder, 'cairn.git')
    mkdirSync(repository)
    await sampleOf(layPrebuilt, laySources)(repository)
    commitAll(repository)
    const command = await installWithNpm(folder, `git+file://${repository}`)
    const position = { cwd: folder, env: envOf(folder) }
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string }
    const output = await finished(command, ['version'], position)
    assert.ok(output.stdout.startsWith(`cairn ${version} `), output.stdout + output.stderr)
    await whileNodeRuns(command, position, async (url) => {
      const run = ['--input-type=module', '-e', HELLO, url, join(folder, 'home')]
      const hello = await finished(process.execPath, run, position)
      assert.is(hello.stdout, 'hello\n', hello.stderr)
    })
    const everywhere = ['install', '--global', '--prefix', join(folder, 'all'), `git+file://${repository}`]
    // A separate cache, or npm would reuse the package that it has already built.
    const own = ['--cache', join(folder, 'npm-2'), '--loglevel', 'error'] // even under `npm --silent`
    const refused = await finished('npm', [...everywhere, ...own], position)
    assert.match(refused.stderr, 'hint: git clone URL cairn && npm install --global ./cairn')
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

test.run()
