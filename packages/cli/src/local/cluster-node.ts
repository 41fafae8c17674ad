/** One node of a local cluster: spawn its process, wait until it is ready, and find it again later. */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdir, open, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { CairnError, omitUndefined } from '@cairn/core'
import { codeOfNode, type Failure } from '../output/failure.ts'
import { readLogSince } from '../output/log-file.ts'
import { JSON_VERSION } from '../output/output.ts'
import { CLUSTER_FOLDER, type Running, readRunning, readToken } from '../session/home.ts'
import { readServing, type ServingSettings } from '../session/serving.ts'
import { keyOf } from '../session/settings.ts'
import { leftFile } from './bootstrap.ts'
import { ownCommand } from './own-command.ts'
import { type Limits, until } from './processes.ts'
import { HTTP_PORT } from './run-servers.ts'

/** Startup timeout, ms. Startup takes 1 s on an idle machine; this allows for a very busy one. */
const READY_LIMIT_MS = 60_000
/** Extra startup time per node per core, ms. An estimate: ten times a normal start. */
const READY_NODE_MS = 10_000

export interface ClusterNode {
  /** The node's number, from 1, as in `cluster kill K`. */
  k: number
  name: string
  home: string
  pid: number
  url: string
  /** The URL without TLS, if that differs. */
  localUrl?: string
  tls?: NonNullable<Running['tls']>
  /** The S3 endpoint, if enabled. */
  s3?: string
  token: string | undefined
}

export interface ClusterOptions {
  /** CAIRN_HOME of the whole cluster. The nodes live in `cluster` below it. */
  home: string
  replicas?: number
  repairDelayMs?: number
  /** Also serve S3. */
  s3?: boolean
  /** The S3 port of n1. The others get the ports after it if those are free. */
  s3Port?: number
  /** The HTTP port of n1. The others get the ports after it if those are free. */
  port?: number
  /** Host names, TLS and the address, which every node gets. */
  serving?: ServingSettings
  /** The nodes stop when this process exits. */
  whilePid?: number
  /** Called with each node once it answers. */
  onReady?: (node: ClusterNode) => void
  /** Called with the number of connected nodes, once all have started. */
  onConverging?: (alive: number) => void
  /**
   * Called for each node that fails to start, and if not all connect. Running nodes then stay up. Without
   * this callback, one failure stops the whole cluster.
   */
  onFailure?: (failure: CairnError) => void
  signal?: AbortSignal
}

export async function readNode(k: number, home: string): Promise<ClusterNode | undefined> {
  const running = await readRunning(home)
  if (running === undefined) return undefined
  const token = await readToken(home)
  const name = await readName(home)
  return {
    k,
    name: name ?? `n${k}`,
    home,
    pid: running.pid,
    url: running.url,
    ...omitUndefined({ localUrl: running.localUrl, tls: running.tls, s3: running.s3 }),
    token
  }
}

/** The node's name from `node.json`, which exists before the node is ready. */
async function readName(home: string): Promise<string | undefined> {
  const { name } = JSON.parse(await readFile(join(home, 'node.json'), 'utf8')) as { name?: unknown }
  return typeof name === 'string' ? name : undefined
}

/** Timeout for one node to start, or for all to connect, in a cluster of this size, ms. */
export function readyLimitMs(nodes: number, cores = availableParallelism()): number {
  return READY_LIMIT_MS + (READY_NODE_MS * nodes) / cores
}

const logPath = (home: string): string => `${home}.log`
/** The options of a node's latest start, which later starts and added nodes inherit. */
export const startedPath = (home: string): string => `${home}.json`

/** Duplicates the gateway's default, because this process does not load the gateway. */
const S3_PORT = 7_480

/** 0 lets the system choose. */
interface Ports {
  http: number
  s3: number
  /** Gives up the remembered port for other nodes, which learn the new one when this node joins. */
  isPeerPortTaken?: boolean
}

type StartOptions = ClusterOptions & { nodes?: number }

/** Spawns node K and waits until it answers. */
export async function startNode(
  k: number,
  invite: string | undefined,
  options: StartOptions
): Promise<ClusterNode> {
  options.signal?.throwIfAborted()
  const home = join(options.home, CLUSTER_FOLDER, `n${k}`)
  await mkdir(home, { recursive: true, mode: 0o700 })
  const untilMs = performance.now() + readyLimitMs(options.nodes ?? k)
  const hasS3 = options.s3 ?? (await readServing(home)).s3 === true
  const usual = {
    http: await freePort((options.port ?? HTTP_PORT) + k - 1),
    s3: hasS3 ? await freePort((options.s3Port ?? S3_PORT) + k - 1) : 0
  }
  for (let ports: Ports = usual; ;) {
    try {
      return await startAt(ports, { k, home, invite }, { ...options, s3: hasS3 })
    } catch (error) {
      // Another process, such as a second cluster, may take a port after it was probed or remembered.
      const isTaken = ports.isPeerPortTaken !== true && CairnError.is(error, 'PORT_IN_USE')
      // When many start at once, the running nodes may be too busy to admit another.
      const isStarting = CairnError.is(error, 'UNREACHABLE') && performance.now() < untilMs
      if (options.signal?.aborted === true || !(isTaken || isStarting)) throw error
      if (isTaken) ports = { http: 0, s3: 0, isPeerPortTaken: ports !== usual }
    }
  }
}

async function startAt(
  ports: Ports,
  { k, home, invite }: { k: number; home: string; invite: string | undefined },
  options: StartOptions
): Promise<ClusterNode> {
  await rm(leftFile(home), { force: true }) // a node that left the cluster returns when it is started
  const { whilePid, port, s3Port } = options
  await writeFile(startedPath(home), `${JSON.stringify({ version: 1, whilePid, port, s3Port })}\n`)
  const log = await open(logPath(home), 'a', 0o600)
  const { size: logSize } = await log.stat()
  let child: ChildProcess
  try {
    child = spawnNode({ home, ports, invite, logFd: log.fd, options })
  } finally {
    await log.close()
  }
  const limitMs = readyLimitMs(options.nodes ?? k)
  const node = await untilReady({ k, home, logSize }, child, { limitMs, signal: options.signal })
  child.unref() // a detached cluster outlives the command that started it
  options.onReady?.(node)
  return node
}

interface Spawn {
  home: string
  ports: Ports
  invite: string | undefined
  logFd: number
  options: ClusterOptions
}

function spawnNode({ home, ports, invite, logFd, options }: Spawn): ChildProcess {
  const { replicas, repairDelayMs, whilePid } = options
  const { CAIRN_JOIN: _join, CAIRN_HOME: _home, ...env } = process.env
  const flags = ['--home', home, '--json', '--log-file', logPath(home), '--port', String(ports.http)]
  if (ports.isPeerPortTaken === true) flags.push('--listen', '127.0.0.1:0')
  if (invite === undefined && replicas !== undefined) flags.push('--replicas', String(replicas))
  if (repairDelayMs !== undefined) flags.push('--repair-delay', `${repairDelayMs}ms`)
  flags.push(...(options.s3 === true ? ['--s3', '--s3-port', String(ports.s3)] : ['--no-s3']))
  for (const [field, values] of Object.entries(options.serving ?? {})) {
    const name = keyOf(field)
    if (typeof values === 'boolean') flags.push(values ? `--${name}` : `--no-${name}`)
    else flags.push(...[values].flat().map((value) => `--${name}=${value}`))
  }
  if (whilePid !== undefined) flags.push('--while-pid', String(whilePid))
  const { command, args } = ownCommand()
  return spawn(command, [...args, 'start', ...flags], {
    // Own process group: Ctrl-C reaches only the parent, which then stops the nodes cleanly.
    detached: true,
    stdio: ['ignore', logFd, logFd],
    // The invite contains a secret. Every local user can read arguments, but not the environment.
    env: invite === undefined ? env : { ...env, CAIRN_JOIN: invite }
  })
}

async function untilReady(
  { k, home, logSize }: { k: number; home: string; logSize: number },
  child: ChildProcess,
  limits: Limits
): Promise<ClusterNode> {
  const exited = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message))
    child.once('exit', (code, by) =>
      resolve(by === null ? `it exited with code ${code}` : `it exited on ${by}`)
    )
  })
  let end: string | undefined
  exited.then((why) => {
    end = why
  })
  const node = await until<ClusterNode | 'ended'>(async () => {
    if (end !== undefined) return 'ended'
    const found = await readNode(k, home)
    return found?.pid === child.pid ? found : undefined
  }, limits).catch((error) => {
    child.kill('SIGTERM')
    throw error
  })
  if (node !== undefined && node !== 'ended') return node
  child.kill('SIGKILL')
  const failure = end === undefined ? undefined : await lastFailure(home, logSize)
  const why = failure?.message ?? end ?? `it did not respond within ${Math.round(limits.limitMs / 1_000)} s`
  const code = failure === undefined ? 'INTERNAL' : CairnError.from(failure).code
  // A system error has no Cairn error code, but the exit code classifies it.
  throw new CairnError(
    code === 'INTERNAL' ? codeOfNode(child.exitCode) : code,
    `node ${k} did not start: ${why}`,
    { hint: [failure?.hint, `see ${logPath(home)}`].filter(Boolean).join(' · ') }
  )
}

/** The last error that a node logged since its log had this size. */
async function lastFailure(home: string, logSize: number): Promise<Failure | undefined> {
  const log = await readLogSince(logPath(home), logSize).catch(() => '')
  const line = log.split('\n').findLast((line) => line.startsWith(`{"v":${JSON_VERSION},"error":`))
  return line === undefined ? undefined : (JSON.parse(line) as { error: Failure }).error
}

/** Returns the port if it is free, otherwise 0 to let the system choose. */
function freePort(port: number): Promise<number> {
  return new Promise((resolve) => {
    const probe = createServer()
    probe.once('error', () => resolve(0))
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(port)))
  })
}
