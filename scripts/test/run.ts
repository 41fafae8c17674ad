/**
 * Runs one test file in its own process and decides whether it passed. The exit code is not enough: uvu 0.5.6
 * exits with 0 when a hook throws or `.run()` is missing, and hangs on an open handle. A file passes only if
 * it exits by itself with 0, prints one summary with Passed = Total > 0 and no skips, and leaks no process,
 * port or file.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { TestFile } from './find.ts'
import {
  describeLeft,
  isWorking,
  killAll,
  type Left,
  networkNamespaces,
  type Owner,
  processesOf
} from './leaks.ts'

export interface RunOptions {
  root: string
  /** The Node binary that runs the file. */
  node: string
  /** How long a file may keep running after uvu's summary. */
  lingerMs?: number
  /** Called when the process starts, so that an interrupted run can kill it. */
  onStart?: (owner: Owner) => void
}

export interface Outcome {
  name: string
  passed: number
  failed: number
  /** The reason for each skipped test. */
  skipped: string[]
  seconds: number
  /** Reasons for failure; empty if the file passed. */
  problems: string[]
  output: string
}

/** A process exits 1.0 s after `libp2p.stop()` (measured). Allow ten times that for a loaded machine. */
const LINGER_MS = 10_000
/**
 * A process that is still working then is given more time, in these steps, up to the limit of its file.
 * Node.js writes its compile cache at exit, over a thousand files, which a busy disk can delay.
 */
const LINGER_STEP_MS = 2_000
/** Time for a killed child to leave the process table, and for its output to arrive. */
const SETTLE_MS = 1_500
const SETTLE_STEP_MS = 25
/**
 * The compile cache shared with `scripts/stripped.mjs`. It cuts the start time of each process by a sixth.
 */
const CODE = 'node_modules/.cache/cairn'
/** Variables that replay or extend a test run. All other `CAIRN_` variables are user settings. */
const FOR_TESTS = /^CAIRN_(?:SEEDS?|ROUNDS|PLACES|UPDATES|AUDITS|LIARS|POWER_CUTS)$/
/** Runs several files in one process. */
const BATCH = 'scripts/test/batch.ts'
/** Seeds the property tests. It is in core, where fast-check can be imported. */
const SEEDED = 'packages/core/test/seeded.ts'
/** Number of trailing characters of a file's output that are kept. */
const OUTPUT_CHARS_MAX = 1_000_000

const SUMMARY = /\n {2}Total: +(\d+)\n {2}Passed: +(\d+)\n {2}Skipped: +(\d+)\n {2}Duration: /g

interface End {
  code: number | null
  signal: NodeJS.Signals | null
  /** Set if the runner killed the process. */
  stopped?: 'limit' | 'linger'
  /** Processes other than the main one that were alive at the end. */
  left: Left[]
  /** Addresses on which the main process was listening when it was killed. */
  ports: string[]
}

/** Leaked resources other than processes. */
interface Traces {
  files: string[]
  namespaces: string[]
}

export async function runFile(file: TestFile, options: RunOptions): Promise<Outcome> {
  const startedMs = performance.now()
  const tmp = mkdtempSync(join(tmpdir(), 'cairn-t-'))
  const output = { text: '' }
  const child = start(file, options, tmp)
  const owner = { pid: child.pid ?? 0, tmp }
  options.onStart?.(owner)
  const end = await ending(child, owner, output, file.limitMs, options.lingerMs ?? LINGER_MS)
  const files = emptied(tmp)
  // Tests run concurrently, so namespaces are attributed by the pid in their name.
  const made = networkNamespaces().filter((name) => name.match(/\d+/)?.[0] === `${owner.pid}`)
  const seconds = (performance.now() - startedMs) / 1_000
  return judge(file, end, { files, namespaces: made }, output.text, seconds)
}

function start(file: TestFile, { node, root }: RunOptions, tmp: string): ChildProcess {
  const env: NodeJS.ProcessEnv = {}
  for (const [name, value] of Object.entries(process.env)) {
    // User settings must not affect a test, and colour codes would break parsing of the summary.
    if (FOR_TESTS.test(name) || !/^(?:CAIRN_|FORCE_COLOR$)/.test(name)) env[name] = value
  }
  env.PATH = [dirname(node), env.PATH].join(delimiter)
  env.NO_COLOR = '1'
  env.NODE_COMPILE_CACHE = join(root, CODE) // otherwise npm leaves its cache in TMPDIR
  env.TMPDIR = tmp
  env.CAIRN_HOME = join(tmp, 'no-home-was-given') // never the user's data directory
  const run = file.paths === undefined ? [file.path] : [BATCH, ...file.paths]
  const draws = (file.paths ?? [file.path]).some((path) => {
    return /^import .* from 'fast-check'$/m.test(readFileSync(join(root, path), 'utf8'))
  })
  const seeded = draws ? ['--import', join(root, SEEDED)] : []
  return spawn(node, [...process.execArgv, ...seeded, ...run], {
    cwd: root,
    env,
    detached: true, // its own process group, so that all of it can be killed
    stdio: ['ignore', 'pipe', 'pipe']
  })
}

async function ending(
  child: ChildProcess,
  owner: Owner,
  output: { text: string },
  limitMs: number,
  lingerMs: number
): Promise<End> {
  const end: End = { code: null, signal: null, left: [], ports: [] }
  let linger: NodeJS.Timeout | undefined
  const stop = (why: 'limit' | 'linger'): void => {
    end.stopped = why
    const alive = processesOf(owner)
    end.left = alive.filter(({ pid }) => pid !== owner.pid)
    end.ports = alive.find(({ pid }) => pid === owner.pid)?.ports ?? []
    killAll(alive)
  }
  const stopIfAsleep = (): void => {
    if (isWorking(owner.pid)) linger = setTimeout(stopIfAsleep, LINGER_STEP_MS)
    else stop('linger')
  }
  const append = (text: string): void => {
    output.text = (output.text + text).slice(-OUTPUT_CHARS_MAX)
    if (linger === undefined && summaries(output.text).length > 0) linger = setTimeout(stopIfAsleep, lingerMs)
  }
  child.stdout?.setEncoding('utf8').on('data', append)
  child.stderr?.setEncoding('utf8').on('data', append)
  const limit = setTimeout(stop, limitMs, 'limit')
  const closed = new Promise<void>((resolve) => child.once('close', () => resolve()))
  await new Promise<void>((resolve) => {
    child.once('error', (error) => {
      append(`${error.message}\n`)
      resolve()
    })
    child.once('exit', (code, signal) => {
      Object.assign(end, { code, signal })
      resolve()
    })
  })
  clearTimeout(limit)
  clearTimeout(linger)
  if (child.pid === undefined) return end
  const left = await settled(owner)
  if (end.stopped === undefined) end.left = left
  await Promise.race([closed, delay(SETTLE_MS, undefined, { ref: false })])
  return end
}

/** Waits briefly for the test's processes to exit, then kills and returns those that remain. */
async function settled(owner: Owner): Promise<Left[]> {
  const untilMs = performance.now() + SETTLE_MS
  let left = processesOf(owner)
  while (left.length > 0 && performance.now() < untilMs) {
    await delay(SETTLE_STEP_MS)
    left = processesOf(owner)
  }
  killAll(left)
  return left
}

/** Removes the file's TMPDIR and returns what was left in it. */
function emptied(tmp: string): string[] {
  mkdirSync(tmp, { recursive: true })
  const left = readdirSync(tmp)
  try {
    rmSync(tmp, { recursive: true, force: true, maxRetries: 5 })
  } catch (error) {
    left.push(`files that cannot be removed: ${(error as Error).message}`)
  }
  return left
}

function summaries(output: string): { total: number; passed: number; skipped: number }[] {
  return [...output.matchAll(SUMMARY)].map(([, total, passed, skipped]) => ({
    total: Number(total),
    passed: Number(passed),
    skipped: Number(skipped)
  }))
}

function judge(file: TestFile, end: End, traces: Traces, output: string, seconds: number): Outcome {
  const all = summaries(output)
  const { total, passed } = all.at(-1) ?? { total: 0, passed: 0 }
  const skipped = [...output.matchAll(/SKIPPED: (.+)/g)].map(([, why]) => why as string)
  const problems = [
    ...exitProblems(file, end, all.length > 0),
    ...whatItReported(all),
    ...whatItLeft(end, traces)
  ]
  if (file.problem !== undefined) problems.push(file.problem)
  const failed = problems.length === 0 ? 0 : Math.max(1, total - passed)
  return {
    name: file.path,
    passed: Math.max(0, passed - skipped.length),
    failed,
    skipped,
    seconds,
    problems,
    output
  }
}

function exitProblems(file: TestFile, end: End, summed: boolean): string[] {
  const open = end.ports.length === 0 ? '' : `; it listens on ${end.ports.join(', ')}`
  if (end.stopped === 'linger' || (end.stopped === 'limit' && summed)) {
    return [`did not end after its last test: something is left open (a server, a timer, a child)${open}`]
  }
  if (end.stopped === 'limit') {
    const more = 'find what never settles, or declare more with `// limit: N s`'
    return [`not done after ${file.limitMs / 1_000} s: ${more}${open}`]
  }
  if (end.signal !== null) return [`was ended by ${end.signal}`]
  return end.code === 0 ? [] : [`exited with ${end.code ?? 'nothing: it could not be started'}`]
}

function whatItReported(all: { total: number; passed: number; skipped: number }[]): string[] {
  if (all.length === 0)
    return ['printed no summary: no suite called `.run()`, or it ended before its last test']
  if (all.length > 1) return ['printed two summaries: call every `.run()` before the first `await`']
  const { total, passed, skipped } = all[0] as { total: number; passed: number; skipped: number }
  const problems: string[] = []
  if (total === 0) problems.push('ran no test: does every suite call `.run()`?')
  if (passed < total) problems.push(`${total - passed} of ${total} tests failed`)
  if (skipped > 0) problems.push(`uvu skipped ${skipped} tests: \`.only\` or \`.skip\` was left in`)
  return problems
}

function whatItLeft({ left, stopped }: End, { files, namespaces }: Traces): string[] {
  const when = stopped === undefined ? 'left behind' : 'had running'
  const problems = left.map((process) => `${when} ${describeLeft(process)}`)
  if (files.length > 0) problems.push(`left in its TMPDIR: ${files.join(', ')}`)
  if (namespaces.length > 0) problems.push(`left the network namespaces ${namespaces.join(', ')}`)
  return problems
}
