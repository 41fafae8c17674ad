/** Checkout of an earlier Cairn version from git history, with its own locked dependencies. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../structure/tree.ts'

const ARCHIVE_BYTES_MAX = 256 * 1024 * 1024

/** Checks out and installs a commit. Returns its CLI entry point, or the reason why it is unavailable. */
export function checkOut(commit: string, folder: string): { main: string } | { missing: string } {
  const archive = attempt('git', ['-C', ROOT, 'archive', '--format=tar', commit])
  if (archive === undefined)
    return { missing: `git has no ${commit} here: this needs a clone with its history` }
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'source.tar'), archive)
  execFileSync('tar', ['-xf', 'source.tar'], { cwd: folder })
  const main = 'packages/cli/src/main.ts'
  if (attempt(process.execPath, ['scripts/bootstrap.mjs', main, '--version'], folder) === undefined) {
    return {
      missing: `what the lockfile of ${commit} names can't be installed: npm can't reach its registry`
    }
  }
  return { main: join(folder, main) }
}

function attempt(program: string, args: readonly string[], cwd = ROOT): Buffer | undefined {
  try {
    return execFileSync(program, args, {
      cwd,
      maxBuffer: ARCHIVE_BYTES_MAX,
      stdio: ['ignore', 'pipe', 'ignore']
    })
  } catch {
    return undefined
  }
}
