/** Package branch: commits the built package to git, so that a git URL installs without a build step. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Commits the folder as the entire content of a branch, without touching the clone's work tree or index.
 * `settings` holds additional environment variables for git.
 */
export function commitFolder(
  root: string,
  folder: string,
  branch: string,
  subject: string,
  settings: NodeJS.ProcessEnv = {}
): void {
  const scratch = mkdtempSync(join(tmpdir(), 'index-'))
  const env = { ...process.env, ...settings, GIT_INDEX_FILE: join(scratch, 'index') }
  const git = (...args: string[]): string =>
    execFileSync('git', args, { cwd: root, env, stdio: ['ignore', 'pipe', 'pipe'] })
      .toString()
      .trim()
  try {
    git('check-ref-format', '--branch', branch)
    git('--work-tree', folder, 'add', '--all', '--force', '.')
    const ref = `refs/heads/${branch}`
    const before = git('for-each-ref', '--format=%(objectname)', ref)
    const parents = before === '' ? [] : ['-p', before]
    const commit = git('commit-tree', git('write-tree'), ...parents, '-m', subject)
    git('update-ref', ref, commit, before)
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}
