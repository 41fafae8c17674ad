/**
 * Test discovery. A test is a TypeScript file in packages/<name>/test or test/ that imports 'uvu' directly;
 * other files there are support code. `fixtures` directories are skipped, because their contents may be
 * broken on purpose.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Default time limit of a file. It only ends a hang: a quick file takes seconds. */
const LIMIT_DEFAULT_S = 120
/** Highest limit that a file may declare, so that one hang cannot use up the time of a whole run. */
const LIMIT_MAX_S = 600
/** Only the start of a file is searched for directives. */
const HEAD_CHARS = 2_000
const SEARCHED = ['packages/*/test/**/*.ts', 'test/**/*.ts']
const NEVER_SEARCHED = ['**/node_modules/**', '**/fixtures/**', '**/dist/**']
const UNTIMED = /^(?:packages\/(?:core|simulator)|test\/model)\//
/**
 * Scenarios run in virtual time. Those with their own processes keep their priority, because at the lowest
 * one a whole campaign could exceed its time limit.
 */
const SIMULATED = 'test/simulation/'

export interface TestFile {
  /** Relative to the root, with forward slashes. */
  path: string
  limitMs: number
  /** True if the file declares no time limit and is therefore expected to take seconds. */
  quick: boolean
  /** True if the file needs a whole core, which it shares only with files at the lowest priority. */
  exclusive: boolean
  /** True if the file only computes, and therefore passes at any speed. */
  untimed: boolean
  /** True if the file measures or changes state of its whole process. */
  ownProcess: boolean
  /** True if the file adds network interfaces, which other files must not see. */
  ownNetwork: boolean
  /** True if the file runs a fixed sample of a campaign, and all of it when `CAIRN_RELEASE` is set. */
  campaign: boolean
  /** True if only `npm run test:release` runs the file, unless it is named. */
  releaseOnly: boolean
  /** The reason why the file is invalid. */
  problem?: string
}

/** All TypeScript files in the test directories, including support code, sorted. */
export function filesBelowTests(root: string): string[] {
  const found = globSync(SEARCHED, { cwd: root, exclude: NEVER_SEARCHED })
  return found.map((path) => path.replaceAll('\\', '/')).sort()
}

/** All test files. */
export function findTests(root: string): TestFile[] {
  return filesBelowTests(root)
    .filter((path) => importsUvu(readFileSync(join(root, path), 'utf8')))
    .map((path) => describe(root, path))
}

export function importsUvu(source: string): boolean {
  return /^import\s[^'"]*['"]uvu['"]/m.test(source)
}

/**
 * Reads a test's directives, each on its own line near the top. `// limit: 300 s` raises the time limit. `//
 * beside others` lets a file in test/ run concurrently with other files. `// own process` keeps a file out of
 * batches, and `// own network` also gives it a network namespace. `// campaign` includes it in `npm run
 * test:release`, and `// release only` leaves it to that run.
 */
export function describe(root: string, path: string): TestFile {
  const head = readFileSync(join(root, path), 'utf8').slice(0, HEAD_CHARS)
  const declared = /^\/\/ limit: (\d+) s$/m.exec(head)?.[1]
  const seconds = Number(declared ?? LIMIT_DEFAULT_S)
  const declares = (directive: string) => new RegExp(`^// ${directive}$`, 'm').test(head)
  const file = {
    path,
    limitMs: seconds * 1_000,
    quick: declared === undefined,
    exclusive: path.startsWith('test/') && !declares('beside others'),
    untimed: UNTIMED.test(path) || (path.startsWith(SIMULATED) && !declares('own process')),
    ownProcess: declares('own process') || declares('own network'),
    ownNetwork: declares('own network'),
    campaign: declares('campaign'),
    releaseOnly: declares('release only')
  }
  if (seconds <= LIMIT_MAX_S) return file
  return {
    ...file,
    problem: `declares a limit of ${seconds} s, but the maximum is ${LIMIT_MAX_S} s: split the file`
  }
}
