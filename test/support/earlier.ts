/** Checkout of an earlier Cairn version from git history, with its own locked dependencies. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../structure/tree.ts'

/** The commit of `OLDEST_RELEASE`, from which a network upgrades node by node. */
export const OLDEST_COMMIT = '210c0ced'

const ARCHIVE_BYTES_MAX = 256 * 1024 * 1024

/** The CLI entry point, or the reason why it is unavailable. */
type Checkout = { main: string } | { missing: string }

/** By commit. Each costs seven CPU seconds, and its commands start faster once they have run. */
const checkouts = new Map<string, Checkout>()

/**
 * Checks out and installs a commit, once for all test files of this process.
 * @param fallback the folder to use if the file runs without the test runner
 */
export function checkOut(commit: string, fallback: string): Checkout {
  const shared = process.env.TEST_RUN_FOLDER
  if (shared === undefined) return install(commit, fallback)
  const checkout = checkouts.get(commit) ?? install(commit, mkdtempSync(join(shared, `${commit}-`)))
  checkouts.set(commit, checkout)
  return checkout
}

function install(commit: string, folder: string): Checkout {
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
