/** `npm run pack -- --branch NAME`: the prebuilt branch that git URLs can install. */
// beside others
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { commitFolder } from '../../scripts/pack/branch.ts'

const AUTHOR = {
  GIT_AUTHOR_NAME: 'a',
  GIT_AUTHOR_EMAIL: 'a@example.org',
  GIT_COMMITTER_NAME: 'a',
  GIT_COMMITTER_EMAIL: 'a@example.org'
}

test('each pack adds a commit to the branch and leaves the clone unchanged', () => {
  const base = mkdtempSync(join(tmpdir(), 'branch-'))
  const [clone, folder] = [join(base, 'clone'), join(base, 'package')]
  const git = (...args: string[]): string =>
    execFileSync('git', args, { cwd: clone, env: { ...process.env, ...AUTHOR } }).toString()
  try {
    execFileSync('git', ['init', '--quiet', clone])
    mkdirSync(join(folder, 'dist'), { recursive: true })
    writeFileSync(join(clone, 'draft'), 'not committed')
    writeFileSync(join(folder, '.gitignore'), 'dist\n')
    writeFileSync(join(folder, 'dist', 'cairn.js'), 'one')
    commitFolder(clone, folder, 'package', 'first', AUTHOR)
    writeFileSync(join(folder, 'dist', 'cairn.js'), 'two')
    commitFolder(clone, folder, 'package', 'second', AUTHOR)

    assert.is(git('ls-tree', '-r', '--name-only', 'package'), '.gitignore\ndist/cairn.js\n')
    assert.is(git('show', 'package:dist/cairn.js'), 'two')
    assert.is(git('log', '--format=%s', 'package'), 'second\nfirst\n')
    assert.is(git('status', '--porcelain'), '?? draft\n')
  } finally {
    rmSync(base, { recursive: true, force: true })
  }
})

test.run()
