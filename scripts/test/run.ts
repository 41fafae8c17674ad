/**
 * Runs test files in a worker process and decides whether each passed. The exit code is not enough: uvu 0.5.6
 * exits with 0 when a hook throws or `.run()` is missing, and hangs on an open handle. A file passes only if
 * it ends by itself with 0, prints one summary with Passed = Total > 0 and no skips, and leaks no process,
 * port or file. The next file gets the same worker only after such an end.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { measureCpu } from './cpu-time.ts'
import type { TestFile } from './find.ts'
import { isWorking, killAll, type Left, networkNamespaces, type Owner, processesOf } from './leaks.ts'
import { inOwnNetwork } from './own-network.ts'
import { type Assignment, END_LINE } from './protocol.ts'
import { createScratchDirectory } from './scratch.ts'

export interface RunOptions {
  root: string
  /** The Node binary that runs the file. */
  node: string
  /** How long a file may keep running after uvu's summary. */
  lingerMs?: number
  /** Runs the files at the lowest CPU priority. */
  background?: boolean
  /** Holds the files that are running, so that an interrupted run can kill them. */
  running?: Set<Owner>
}

export interface Outcome {
  name: string
  passed: number
  failed: number
  /** The reason for each skipped test. */
  skipped: string[]
  seconds: number
  /** Including child processes and daemons, where it is measured. */
  cpuSeconds?: number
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
/** The compile cache shared with `scripts/caching-loader.mjs`. It cuts each start time by a sixth. */
const CODE = 'node_modules/.cache/cairn'
/** Variables that replay or extend a test run. All other `CAIRN_` variables are user settings. */
const FOR_TESTS = /^CAIRN_(?:RELEASE|SEEDS?|ROUNDS|PLACES|UPDATES|AUDITS|LIARS|POWER_CUTS|SCREENSHOTS)$/
const WORKER = 'scripts/test/worker.ts'
/** Seeds the property tests. It is in core, where fast-check can be imported. */
const SEEDED = 'packages/core/test/seeded.ts'
/** Every worker loads it, and so does every child process of a test of the web UI. */
const SHARED_PAGE = 'scripts/test/shared-page.mjs'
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
  cpuSeconds: number
  isWorkerKept: boolean
}

/** Leaked resources other than processes. */
interface Traces {
  files: string[]
  namespaces: string[]
}

interface Worker {
  child: ChildProcess
  /** The output of the current file. */
  output: string
  onOutput?: () => void
  exited: Promise<Pick<End, 'code' | 'signal'>>
  closed: Promise<unknown>
}

/** Runs the files in order, each with its own TMPDIR, environment and time limit. */
export async function* runFiles(files: readonly TestFile[], options: RunOptions): AsyncGenerator<Outcome> {
  let worker: Worker | undefined
  for (const [index, file] of files.entries()) {
    const startedMs = performance.now()
    const tmp = createScratchDirectory(file.path)
    const assignment = assignmentOf(file, options, tmp)
    worker ??= startWorker(file, options, assignment.env)
    const owner = { pid: worker.child.pid ?? -1, tmp }
    options.running?.add(owner)
    const limits = { limitMs: file.limitMs, lingerMs: options.lingerMs ?? LINGER_MS }
    const end = await runOn(worker, assignment, { owner, ...limits, isLast: index === files.length - 1 })
    // Tests run concurrently, so namespaces are attributed by the pid in their name.
    const namespaces = networkNamespaces().filter((name) => name.match(/\d+/)?.[0] === `${owner.pid}`)
    const traces = { files: emptied(tmp), namespaces }
    options.running?.delete(owner)
    const output = worker.output.replace(END_LINE, '')
    if (!end.isWorkerKept) worker = undefined
    yield judge(file, end, traces, output, (performance.now() - startedMs) / 1_000)
  }
}

function assignmentOf(file: TestFile, { node, root }: RunOptions, tmp: string): Assignment {
  const env: NodeJS.ProcessEnv = {}
  for (const [name, value] of Object.entries(process.env)) {
    // User settings must not affect a test, and colour codes would break parsing of the summary.
    if (FOR_TESTS.test(name) || !/^(?:CAIRN_|FORCE_COLOR$)/.test(name)) env[name] = value
  }
  env.PATH = [dirname(node), env.PATH].join(delimiter)
  env.NO_COLOR = '1'
  env.NODE_COMPILE_CACHE = join(root, CODE) // otherwise npm leaves its cache in TMPDIR
  for (const name of process.platform === 'win32' ? ['TMPDIR', 'TEMP', 'TMP'] : ['TMPDIR']) env[name] = tmp
  env.CAIRN_HOME = join(tmp, 'no-home-was-given') // never the user's data directory
  const path = join(root, file.path)
  const draws = /^import .* from 'fast-check'$/m.test(readFileSync(path, 'utf8'))
  const sharedPage = join(root, SHARED_PAGE)
  if (file.path.startsWith('test/web/'))
    env.NODE_OPTIONS = `${env.NODE_OPTIONS ?? ''} --import=${pathToFileURL(sharedPage)}`
  return { path, preloads: draws ? [sharedPage, join(root, SEEDED)] : [sharedPage], env }
}

function startWorker(file: TestFile, { node, root, background }: RunOptions, env: NodeJS.ProcessEnv): Worker {
  const command = [node, ...process.execArgv, WORKER] as const
  const [program, ...args] = file.ownNetwork ? inOwnNetwork(command) : command
  const child = spawn(program, args, {
    cwd: root,
    env: { ...env, ...coverageEnv(env) },
    // Its own process group, so that all of it can be killed. Windows has none, and instead ends attached
    // children with their parent.
    detached: process.platform !== 'win32',
    stdio: ['ignore', 'pipe', 'pipe', 'ipc']
  })
  const append = (text: string): void => {
    worker.output = (worker.output + text).slice(-OUTPUT_CHARS_MAX)
    worker.onOutput?.()
  }
  const worker: Worker = {
    child,
    output: '',
    closed: new Promise((resolve) => child.once('close', resolve)),
    exited: new Promise((resolve) => {
      child.once('exit', (code, signal) => resolve({ code, signal }))
      child.on('error', (error) => {
        append(`${error.message}\n`)
        resolve({ code: null, signal: null })
      })
    })
  }
  child.stdout?.setEncoding('utf8').on('data', append)
  child.stderr?.setEncoding('utf8').on('data', append)
  if (background === true && child.pid !== undefined) lowerPriority(child.pid)
  return worker
}

/**
 * Only the worker gets these, and drops them with its first assignment. V8 counts no branches in the code
 * from a compile cache.
 */
function coverageEnv({ TEST_COVERAGE }: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return TEST_COVERAGE === undefined
    ? {}
    : { NODE_V8_COVERAGE: TEST_COVERAGE, NODE_DISABLE_COMPILE_CACHE: '1' }
}

/** Where Linux schedules by session (autogroup), the worker's session needs the priority too. */
function lowerPriority(pid: number): void {
  const [lowest, session] = [constants.priority.PRIORITY_LOW, `/proc/${pid}/autogroup`]
  setPriority(pid, lowest)
  try {
    if (existsSync(session)) writeFileSync(session, `${lowest}`)
  } catch (error) {
    process.stderr.write(`warning: a background test keeps its priority: ${(error as Error).message}\n`)
  }
}

async function runOn(
  worker: Worker,
  assignment: Assignment,
  { owner, limitMs, lingerMs, isLast }: { owner: Owner; limitMs: number; lingerMs: number; isLast: boolean }
): Promise<End> {
  const end: End = { code: 0, signal: null, left: [], cpuSeconds: 0, isWorkerKept: false }
  let linger: NodeJS.Timeout | undefined
  const stop = (why: 'limit' | 'linger'): void => {
    end.stopped = why
    const alive = processesOf(owner)
    end.left = alive.filter(({ pid }) => pid !== owner.pid)
    killAll(alive)
    worker.child.kill('SIGKILL') // on Windows, the list is empty
  }
  // The threads are not read at one instant, so one sample can miss work that passes between them.
  const stopIfAsleep = (wasAsleep = false): void => {
    if (isWorking(owner.pid)) linger = setTimeout(stopIfAsleep, LINGER_STEP_MS)
    else if (wasAsleep) stop('linger')
    else linger = setTimeout(stopIfAsleep, SETTLE_STEP_MS, true)
  }
  const ended = Promise.withResolvers<number>()
  worker.output = ''
  worker.onOutput = () => {
    if (linger === undefined && summaries(worker.output).length > 0)
      linger = setTimeout(stopIfAsleep, lingerMs)
    const code = END_LINE.exec(worker.output)?.[1]
    if (code !== undefined) ended.resolve(Number(code))
  }
  const limit = setTimeout(stop, limitMs, 'limit')
  const cpuSeconds = measureCpu(owner)
  worker.child.send(assignment)
  const first = await Promise.race([ended.promise, worker.exited])
  end.cpuSeconds = cpuSeconds()
  end.isWorkerKept = first === 0 && !isLast && isClean(worker, owner)
  if (!end.isWorkerKept) {
    // What is left may still go with the process, through an exit handler or a closed pipe.
    if (typeof first === 'number') worker.child.send('exit')
    Object.assign(end, await worker.exited)
  }
  delete worker.onOutput
  clearTimeout(limit)
  clearTimeout(linger)
  if (end.isWorkerKept || worker.child.pid === undefined) return end
  const left = await settled(owner)
  if (end.stopped === undefined) end.left = left
  await Promise.race([worker.closed, delay(SETTLE_MS, undefined, { ref: false })])
  return end
}

function isClean({ output }: Worker, owner: Owner): boolean {
  return (
    whatItReported(summaries(output)).length === 0 &&
    existsSync(owner.tmp) &&
    readdirSync(owner.tmp).length === 0 &&
    processesOf(owner).every(({ pid }) => pid === owner.pid)
  )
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
    cpuSeconds: end.cpuSeconds,
    problems,
    output
  }
}

function exitProblems(file: TestFile, end: End, summed: boolean): string[] {
  if (end.stopped === 'linger' || (end.stopped === 'limit' && summed)) {
    return ['did not end after its last test: something is left open (a server, a timer, a child)']
  }
  if (end.stopped === 'limit') {
    const more = 'find what never settles, or declare more with `// limit: N s`'
    return [`not done after ${file.limitMs / 1_000} s: ${more}`]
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
  const problems = left.map(({ pid, command }) => `${when} process ${pid} (${command})`)
  if (files.length > 0) problems.push(`left in its TMPDIR: ${files.join(', ')}`)
  if (namespaces.length > 0) problems.push(`left the network namespaces ${namespaces.join(', ')}`)
  return problems
}
