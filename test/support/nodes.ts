/**
 * Real nodes for tests. Each runs `cairn start` with its own process and data directory, has its output
 * captured, and is killed when the test ends. A node keeps its port across restarts, so client URLs stay
 * valid.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { pathToFileURL } from 'node:url'
import { type Client, type ClientOptions, createClient } from '@cairn/client'
import { reservePort } from '../../packages/node/test/support/ports.ts'
import { ROOT } from '../structure/tree.ts'
import { eventually, SLOW_POLL_MS } from './eventually.ts'

/** A node starts in 1 s on an idle machine. A joining node gives up after 10 s. */
export const READY_MS = 90_000
/** A node allows itself 15 s for a clean shutdown. */
const STOP_MS = 30_000
/** Deadline for membership to converge. It takes a second or two on an idle machine. */
export const MEET_MS = 60_000
/** Lines of a node's output that are kept for failure messages. */
const REPORTED_LINES = 400
const SHOWN_LINES = 15

const MAIN = join(ROOT, 'packages', 'cli', 'src', 'main.ts')
const LOADER = 'caching-loader.mjs'
const LOADER_BEFORE_0_5 = 'stripped.mjs'
/** The bundled CLI, which the test runner builds. */
const BUNDLE = process.env.TEST_BUNDLE

/** A line of a node's `--json` output. */
export type NodeOutput = Record<string, unknown>

export interface StartOptions {
  /** An invite or an address. Without one, the node creates a network or rejoins its own. */
  join?: string
  /** Further flags of `cairn start`. */
  flags?: readonly string[]
  /** The network namespace to run in. */
  netns?: string
  /** Command prefix, such as `faketime …`. */
  before?: readonly string[]
  /** The CLI entry point of another checkout; see `earlier.ts`. */
  main?: string
  /** The command line of an installed CLI, which then runs instead of the sources. */
  program?: readonly string[]
  /** Replaces `READY_MS`. */
  readyMs?: number
}

export interface Node {
  readonly home: string
  readonly id: string
  readonly name: string
  readonly url: string
  readonly token: string
  readonly addresses: readonly string[]
  readonly pid: number
  readonly options: StartOptions
  /** Its events since startup, oldest first. */
  readonly events: NodeOutput[]
  /** Resolves with the exit code, or the signal, once the process is gone. */
  readonly exited: Promise<number | NodeJS.Signals>
  alive(): boolean
  /** Its last lines of output. */
  lastOutput(): string
}

export interface Exit {
  exit: number | NodeJS.Signals
  stdout: string
  stderr: string
}

/** The module loader of the checkout that contains `main`. Only that loader finds its bundled CLI. */
function loaderOf(main: string): string {
  const urlOf = (name: string) => new URL(`../../../scripts/${name}`, pathToFileURL(main))
  return urlOf(existsSync(urlOf(LOADER)) ? LOADER : LOADER_BEFORE_0_5).href
}

/** The command line that runs the CLI of a checkout with the test's Node binary. */
function command(args: readonly string[], options: StartOptions): string[] {
  const { netns, before = [], main = MAIN } = options
  const flags = process.execArgv.map((flag) => (flag.endsWith(LOADER) ? loaderOf(main) : flag))
  const entry = main === MAIN && BUNDLE !== undefined ? [BUNDLE] : [...flags, main]
  const { program = [process.execPath, ...entry] } = options
  const plain = [...before, ...program, ...args]
  return netns === undefined ? plain : ['ip', 'netns', 'exec', netns, ...plain]
}

function cleanEnv(extra: Record<string, string>): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !/^(CAIRN_|FORCE_COLOR)/.test(name))
  return { ...Object.fromEntries(kept), ...extra }
}

/** Runs a CLI command to completion, without the user's `CAIRN_` settings. */
export async function cairn(
  args: readonly string[],
  options: Pick<StartOptions, 'netns' | 'main' | 'program'> & {
    env?: Record<string, string>
    stdin?: string | Uint8Array
  } = {}
): Promise<Exit> {
  const [program = '', ...rest] = command(args, options)
  const child = spawn(program, rest, { env: cleanEnv(options.env ?? {}) })
  const stdout: Buffer[] = []
  const stderr: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk))
  child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk))
  child.stdin.on('error', () => {}) // a command that rejects its arguments never reads stdin
  child.stdin.end(options.stdin)
  const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null]
  const text = (chunks: Buffer[]): string => Buffer.concat(chunks).toString()
  return { exit: code ?? signal ?? 'SIGKILL', stdout: text(stdout), stderr: text(stderr) }
}

/** The last line of `--json` output, which holds the result or the error. */
export function lastJson(text: string): NodeOutput {
  const line = text.trimEnd().split('\n').at(-1) ?? ''
  try {
    return JSON.parse(line) as NodeOutput
  } catch {
    throw new Error(`not a line of JSON: ${line || '(nothing was said)'}`)
  }
}

type Child = ChildProcessByStdio<null, Readable, Readable>

/** Starts a node and waits until it is ready. @throws Error with its output if it fails to start */
async function start(home: string, options: StartOptions, started: (child: Child) => void): Promise<Node> {
  const flags = ['--home', home, '--json', '--while-pid', String(process.pid), ...(options.flags ?? [])]
  if (!flags.includes('--port')) flags.push('--port', String(await reservePort()))
  const [program = '', ...rest] = command(['start', ...flags], options)
  const child = spawn(program, rest, {
    env: cleanEnv(options.join === undefined ? {} : { CAIRN_JOIN: options.join }),
    stdio: ['ignore', 'pipe', 'pipe']
  })
  started(child)
  const output: NodeOutput[] = []
  const received = receive(child, output)
  const finished = new Promise<number | NodeJS.Signals>((resolve) => {
    child.once('exit', (code, signal) => resolve(code ?? signal ?? 'SIGKILL'))
  })
  let end: number | NodeJS.Signals | undefined
  finished.then((why) => {
    end = why
  })
  const ready = await eventually(`the node of ${home} answers`, options.readyMs ?? READY_MS, () => {
    if (end !== undefined) throw new Error(`the node ended by ${end}:\n${lastOf(received)}`)
    return output.find(({ event }) => event === 'ready')
  }).catch((error: Error) => {
    child.kill('SIGKILL')
    throw new Error(`${error.message}\n${lastOf(received)}`, { cause: error })
  })
  const token = (await readFile(join(home, 'token'), 'utf8')).trim()
  const { id, name, url, addresses } = ready as { id: string; name: string; url: string; addresses: string[] }
  const pid = child.pid as number
  return {
    home,
    id,
    name,
    url,
    token,
    addresses,
    pid,
    options,
    events: output,
    exited: finished,
    alive: () => end === undefined,
    lastOutput: () => lastOf(received)
  }
}

/** Collects a node's output, as parsed events and as raw lines. */
function receive({ stdout, stderr }: Child, output: NodeOutput[]): string[] {
  const lines: string[] = []
  const take = (line: string, isJson: boolean): void => {
    lines.push(line)
    if (lines.length > REPORTED_LINES) lines.shift()
    if (isJson) output.push(JSON.parse(line) as NodeOutput)
  }
  for (const [stream, isJson] of [[stdout, true] as const, [stderr, false] as const]) {
    let rest = ''
    stream.setEncoding('utf8').on('data', (text: string) => {
      const parts = (rest + text).split('\n')
      rest = parts.pop() ?? ''
      for (const part of parts) take(part, isJson)
    })
  }
  return lines
}

const lastOf = (lines: readonly string[]): string => lines.slice(-SHOWN_LINES).join('\n')

/** The nodes of one test, in a temporary directory. */
export interface World {
  readonly folder: string
  /** The running nodes. */
  nodes(): Node[]
  /** Starts a node in `folder/NAME`. */
  start(name: string, options?: StartOptions): Promise<Node>
  /** Restarts a node with the same data directory and HTTP port. */
  restart(node: Node, options?: StartOptions): Promise<Node>
  /** Starts a private network of n nodes and waits until they all see each other. */
  network(n: number, options?: StartOptions): Promise<Node[]>
}

/** Wraps a test body, and afterwards kills its nodes and deletes their directory. */
export function withNodes(body: (world: World) => Promise<void>): () => Promise<void> {
  return async () => {
    const folder = await mkdtemp(join(tmpdir(), 'cairn-nodes-'))
    const children: Child[] = []
    const running: Node[] = []
    const begin = async (home: string, options: StartOptions): Promise<Node> => {
      const node = await start(home, options, (child) => children.push(child))
      running.push(node)
      return node
    }
    const world: World = {
      folder,
      nodes: () => running.filter((node) => node.alive()),
      start: (name, options = {}) => begin(join(folder, name), options),
      restart: (node, options = node.options) => {
        const { join: _join, flags = [], ...rest } = options
        return begin(node.home, { ...rest, flags: [...flags, '--port', new URL(node.url).port] })
      },
      network: (n, options = {}) => startNetwork(world, n, options)
    }
    try {
      await body(world)
    } catch (error) {
      // A client sees only a closed connection if its node has crashed.
      for (const node of running.filter((one) => !one.alive()))
        console.error(`${node.name} had ended by ${await node.exited}:\n${node.lastOutput()}`)
      throw error
    } finally {
      await Promise.all(children.map(killChild))
      await rm(folder, { recursive: true, force: true, maxRetries: 5 })
    }
  }
}

async function startNetwork(world: World, n: number, options: StartOptions): Promise<Node[]> {
  const first = await world.start('n1', options)
  const invite = await clientOf([first]).invite()
  const rest = Array.from({ length: n - 1 }, (_, i) => world.start(`n${i + 2}`, { ...options, join: invite }))
  const nodes = [first, ...(await Promise.all(rest))]
  await met(nodes)
  return nodes
}

async function killChild(child: Child): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const gone = once(child, 'exit')
  child.kill('SIGKILL')
  await gone
}

/** A client that uses only these nodes, in this order, and never contacts holders directly. */
export function clientOf(nodes: readonly Node[], options: ClientOptions = {}): Client {
  const urls = nodes.map(({ url, token }) => ({ url, token }))
  return createClient({ urls, direct: false, ...options })
}

/** Waits until each node sees exactly this many nodes alive. */
export async function met(nodes: readonly Node[], limitMs = MEET_MS): Promise<void> {
  await eventually(`all ${nodes.length} nodes see ${nodes.length} alive`, limitMs, async (report) => {
    const seen = await Promise.all(nodes.map(async (node) => (await clientOf([node]).status()).alive))
    report(`alive as each sees it: ${seen.join(', ')}`)
    return seen.every((alive) => alive === nodes.length) ? true : undefined
  })
}

/** Waits until every node reports a healthy network with no under-replicated block. */
export async function healed(nodes: readonly Node[], limitMs: number): Promise<void> {
  const check = async (report: (seen: string) => void) => {
    const seen = await Promise.all(nodes.map((node) => clientOf([node]).status()))
    const below = seen.map(({ byCopies, wanted }) => byCopies.slice(0, wanted).reduce((sum, n) => sum + n, 0))
    report(`blocks below N as each sees it: ${below.join(', ')}; ${seen[0]?.reason}`)
    return seen.every(({ verdict }, i) => verdict === 'healthy' && below[i] === 0) ? true : undefined
  }
  await eventually('no block is below N copies', limitMs, check, SLOW_POLL_MS)
}

/** Waits until a node stores at least this many blocks. */
export async function hasBlocks(node: Node, least: number, limitMs: number): Promise<void> {
  await eventually(`${node.name} holds its share`, limitMs, async (report) => {
    const { usage } = await clientOf([node]).status()
    report(`${usage.blocks} of ${least} blocks`)
    return usage.blocks >= least ? true : undefined
  })
}

/** Lists which observer declared which node dead, optionally from an index in each observer's events. */
export function buried(observers: readonly Node[], since: readonly number[] = []): string[] {
  return observers.flatMap(({ name, events }, i) =>
    events
      .slice(since[i])
      .flatMap((one) => (one.event === 'member' && one.state === 'dead' ? [`${name}: ${one.name}`] : []))
  )
}

export function signal(nodes: readonly Node[], name: NodeJS.Signals): void {
  for (const { pid } of nodes) process.kill(pid, name)
}

/** Kills the nodes simultaneously, as in a crash. */
export async function kill(nodes: readonly Node[]): Promise<void> {
  signal(nodes, 'SIGKILL')
  await Promise.all(nodes.map(({ exited }) => exited))
}

/** Stops the nodes cleanly. @throws Error if one fails to exit cleanly in time */
export async function stop(nodes: readonly Node[]): Promise<void> {
  signal(nodes, 'SIGTERM')
  await eventually('the nodes stop', STOP_MS, () => (nodes.some((node) => node.alive()) ? undefined : true))
  for (const node of nodes) {
    const code = await node.exited
    if (code !== 0 && code !== 143) throw new Error(`${node.name} stopped with ${code}`)
  }
}
