/**
 * Node lifecycle for `start` and `join`: starts the node and its servers, and publishes their addresses in
 * `running.json`. A signal, `stop`, `leave` and the parent's exit all take the same clean shutdown path.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { setYoung } from '@cairn/blocks'
import { CairnError, isPersonal, type NetworkKind, networkKind, omitUndefined } from '@cairn/core'
import type { CairnNode, NodeOptions } from '@cairn/node'
import type { Reconfiguration, Restart } from '../machine/corrections.ts'
import { logEvents } from '../output/event-log.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, safe, size } from '../output/format.ts'
import { linkServerText } from '../output/links.ts'
import type { Output } from '../output/output.ts'
import { isLoopbackOnly, listenHint } from '../session/addresses.ts'
import { isAlive, removeRunning, writeRunning } from '../session/home.ts'
import { secretsOf } from '../session/secret.ts'
import { rememberServing, type ServingSettings } from '../session/serving.ts'
import type { Settings } from '../session/settings.ts'
import type { Receivers } from './alert-delivery.ts'
import { isDetached } from './background.ts'
import { BACKUP_STOP_MS } from './backup-child.ts'
import { backupJobs } from './backup-jobs.ts'
import { connectionSummary } from './connection-summary.ts'
import { recordMount, refuseUnmounted } from './mount-check.ts'
import { publicSummary } from './public-summary.ts'
import { reportS3 } from './run-s3.ts'
import { runServers, type Servers, type ServersPlan } from './run-servers.ts'

type OfNode =
  | 'create'
  | 'join'
  | 'local'
  | 'mdns'
  | 'listen'
  | 'advertise'
  | 'seeds'
  | 'portMapping'
  | 'maxOfflineMs'
  | 'capacity'
  | 'disks'
  | 'indexDir'
  | 'lend'
  | 'uploadRate'
  | 'zone'
  | 'name'
  | 'config'

export interface NodePlan extends Pick<NodeOptions, OfNode>, ServersPlan {
  /** The port for block transfers between nodes, in addition to that of `listen`. */
  bulkPort?: number
  repairDelayMs?: number
  repairBytesPerSecond?: number
  /** The flags to remember once the node is up. */
  remember?: ServingSettings
  /** The flags that last only until the node stops. `cairn config show` reports them. */
  flags?: Settings
  /** Recipients of alerts. */
  notify?: Receivers
  /** Stop when this process exits. */
  whilePid?: number
  /** Create a new node even if the previous node's disk is not mounted. */
  anew?: boolean
  /** In a restart: the settings to use if the node does not start with the new ones. */
  before?: Reconfiguration
}

/** Interval between checks that the parent process is alive, ms. */
const PARENT_CHECK_MS = 500
/**
 * V8's semi-space size, bytes. With 1 MiB, storing 10,000 small files causes 2,500 collections and 50 % more
 * CPU. With V8's default of 16 MiB, block buffers stay in memory longer.
 */
const YOUNG_BYTES = 4 * 1024 * 1024
/**
 * Shutdown timeout, ms. Shutdown only syncs and closes the store, so a longer one is stuck; killing the node
 * loses nothing.
 */
const STOP_LIMIT_MS = 15_000

/** Time after the node ends within which a stop request still counts as the cause, ms. */
const STOP_GRACE_MS = 1_000

export interface RunOptions {
  out: Output
  signal: AbortSignal
}

/** Runs until a signal, `cairn stop`, `cairn leave` or the parent's exit. Resolves to the exit code. */
export async function runNode(plan: NodePlan, options: RunOptions): Promise<number> {
  let next: NodePlan | undefined = plan
  while (next !== undefined) next = await runUntilStopped(next, options)
  return EXIT.ok
}

/**
 * The web UI restarts the node within its process, so that a terminal, a service or a container keeps it.
 * @returns the plan for that restart
 */
async function runUntilStopped(plan: NodePlan, { out, signal }: RunOptions): Promise<NodePlan | undefined> {
  const startedMs = performance.now()
  setYoung(YOUNG_BYTES)
  const { createNode } = await import('./node-imports.ts')
  if (plan.anew !== true) await refuseUnmounted(plan.home)
  const create = (from: NodePlan) => createNode({ ...nodeOptions(from), tuneV8: true })
  const node = await create(plan).catch((error: Error) => {
    if (plan.before === undefined) throw error
    out.warn(`the node keeps its earlier settings: ${error.message}`)
    Object.assign(plan, plan.before)
    return create(plan)
  })
  let next: NodePlan | undefined
  const stopped = Promise.withResolvers<string>()
  const log = out.timed()
  let endLog = async (): Promise<void> => undefined
  try {
    const restart: Restart = ({ after, before }) => {
      const { create, join, ...lasting } = plan
      next = { ...lasting, ...after, before, port: portOf(servers.api.url) }
      stopped.resolve('the web UI has changed the settings')
    }
    const onStop = () => stopped.resolve('stop requested')
    const servers = await runServers(node, plan, { out: log, onStop, restart })
    const { api, files, links, s3, tls } = servers
    try {
      await rememberServing(plan.home, plan.remember ?? {})
      // Clients on this machine read directly from a loopback node, and need not trust its certificate.
      node.announceHttp(/^https:\/\/(127\.|\[::1\])/.test(api.url) ? api.localUrl : api.url)
      const offer = await publicSummary(node, {
        invites: plan.create?.rules !== undefined || plan.advertise !== undefined
      })
      if (plan.join !== undefined && isDetached()) offer.push(...(await connectionSummary(node)))
      await writeRunning(plan.home, {
        pid: process.pid,
        url: api.url,
        addresses: node.addresses(),
        offer,
        notes: node.notes,
        ...(api.localUrl === api.url ? {} : { localUrl: api.localUrl }),
        ...omitUndefined({ files: files?.url, links: links?.url, s3: s3?.url, tls, flags: plan.flags })
      })
      await recordMount(plan.home, node.name).catch((error: Error) => {
        out.info(`could not record the mount point, so an unmounted disk will go unnoticed: ${error.message}`)
      })
      report(node, servers, { startedMs, out, offer: [...sleepLines(plan), ...offer] })
      if (s3) void reportS3(s3, out).catch((error: Error) => out.warn(`S3 has no key yet: ${error.message}`))
      endLog = out.logInBackground(plan.home)
      const own = logEvents(node.events(), log)
      const finished = new AbortController()
      const { home, notify: receivers } = plan
      const watching = receivers && { home, receivers, out: log, signal: finished.signal }
      const watched =
        watching && import('./alert-monitor.ts').then(({ watchNode }) => watchNode(node, watching))
      const scheduler = servers.scheduler.run({
        jobs: backupJobs({ home, url: api.localUrl, out: log }),
        clock: node.clock,
        out: log,
        signal: finished.signal
      })
      try {
        const why = await untilEnd({ stopRequested: stopped.promise, own, plan, signal })
        log.info(`stopping: ${why}`)
      } finally {
        finished.abort()
        await withinLimit(scheduler, BACKUP_STOP_MS + STOP_LIMIT_MS)
        if (watched) await withinLimit(watched)
      }
    } finally {
      await withinLimit(Promise.all([removeRunning(plan.home), servers.close()]))
    }
  } finally {
    await withinLimit(node.stop().finally(endLog)).catch((error: unknown) => {
      // A normal exit waits for the threads that a hung disk blocks.
      if (CairnError.is(error, 'TIMEOUT') || node.disks.list().some(({ state }) => state === 'failed'))
        process.once('exit', () => process.kill(process.pid, 'SIGKILL'))
      throw error
    })
  }
  log.info('stopped')
  return signal.aborted ? undefined : next
}

function portOf(url: string): number {
  const { port, protocol } = new URL(url)
  return Number(port) || (protocol === 'https:' ? 443 : 80)
}

function nodeOptions(plan: NodePlan): NodeOptions {
  const { home, create, join, local, mdns, listen, bulkPort, capacity, lend, zone, name, repairDelayMs } =
    plan
  const { disks, indexDir, uploadRate, maxOfflineMs } = plan
  const own = omitUndefined({
    disks,
    indexDir,
    create,
    join,
    local,
    mdns,
    listen,
    bulkPort,
    capacity,
    lend,
    uploadRate,
    maxOfflineMs,
    zone,
    name
  })
  const addressing = omitUndefined({
    advertise: plan.advertise,
    seeds: plan.seeds,
    portMapping: plan.portMapping
  })
  return {
    home,
    ...own,
    ...addressing,
    secrets: secretsOf(home),
    config: {
      ...plan.config,
      ...omitUndefined({ repairDelayMs, repairBytesPerSecond: plan.repairBytesPerSecond })
    }
  }
}

interface Ends {
  stopRequested: Promise<string>
  /** Resolves when the node has ended, with the last error that it logged. */
  own: Promise<string | undefined>
  plan: NodePlan
  signal: AbortSignal
}

/** Resolves to the reason for stopping. @throws CairnError INTERNAL if the node ended unexpectedly */
async function untilEnd({ stopRequested, own, plan, signal }: Ends): Promise<string> {
  const finished = new AbortController()
  const signalled = new Promise<string>((resolve) => {
    const onAbort = () => resolve(signal.reason?.exit === EXIT.interrupted ? 'Ctrl-C' : 'termination signal')
    if (signal.aborted) onAbort()
    signal.addEventListener('abort', onAbort, { once: true })
  })
  const failed = own.then(async (problem) => {
    await wait(STOP_GRACE_MS) // a leaving node ends just before its stop request arrives
    throw new CairnError('INTERNAL', `the node stopped unexpectedly: ${problem ?? 'no error was logged'}`, {
      hint: 'no acknowledged data is lost; start it again'
    })
  })
  failed.catch(() => {}) // after a clean stop nobody awaits this
  try {
    return await Promise.race([stopRequested, signalled, failed, untilOrphan(plan.whilePid, finished.signal)])
  } finally {
    finished.abort()
  }
}

/** Resolves when the process exits or `signal` aborts. Never resolves without a pid. */
export async function untilOrphan(pid: number | undefined, signal: AbortSignal): Promise<string> {
  if (pid === undefined) return new Promise(() => {})
  while (isAlive(pid)) {
    // With `ref: false` this timer does not keep the process alive.
    await wait(PARENT_CHECK_MS, undefined, { signal, ref: false }).catch(() => {})
    if (signal.aborted) return 'over'
  }
  return 'the parent process exited'
}

async function withinLimit(stopping: Promise<unknown>, limitMs = STOP_LIMIT_MS): Promise<void> {
  const finished = new AbortController()
  const timeout = wait(limitMs, 'late' as const, { signal: finished.signal }).catch(() => undefined)
  const first = await Promise.race([stopping, timeout])
  finished.abort()
  if (first === 'late') {
    throw new CairnError('TIMEOUT', `the node did not stop within ${duration(limitMs)}`, {
      hint: 'no acknowledged data is lost; start it again'
    })
  }
}

const KIND_TEXTS: Record<NetworkKind, string> = {
  private: 'private: joined with an invite only',
  friends: 'friends: joined with an invite; each person owns their data',
  open: 'open: anybody with an address may join',
  public: 'public: anybody may join'
}

/** None for a node whose only disk is its data directory. */
function diskLines({ disks, home }: CairnNode): string[] {
  const used = disks.list().filter(({ state }) => state !== 'drained')
  if (used.every(({ path }) => path === home)) return []
  return used.map(({ path, capacity, state }) => `  disk       ${safe(path)}, ${size(capacity)}, ${state}`)
}

function sleepLines({ maxOfflineMs = 0 }: NodePlan): string[] {
  if (maxOfflineMs === 0) return []
  return [`  sleep      its copies are replaced only after it has been offline for ${duration(maxOfflineMs)}`]
}

function report(
  node: CairnNode,
  servers: Servers,
  { startedMs, out, offer }: { startedMs: number; out: Output; offer: readonly string[] }
): void {
  const { api: served, tls } = servers
  const files = servers.files?.url
  const links = servers.links?.url
  const { network } = node
  const { url } = served
  // Print the sign-in link only to a terminal: others might read a log while the link is valid.
  const page = out.columns === undefined ? 'cairn open' : `${served.signIn()}  (single-use sign-in link)`
  const elapsedMs = performance.now() - startedMs
  const name = out.prose('bold', safe(node.name))
  const copies = plural(network.replicas, 'copy', 'copies')
  const kind = KIND_TEXTS[networkKind(network)]
  const { id, notes } = node
  const value = {
    event: 'ready',
    id,
    name: node.name,
    url,
    ...(files && { files }),
    ...(links && { links }),
    ...(tls && { tls }),
    network,
    addresses: node.addresses(),
    notes
  }
  if (out.json) {
    out.result(value, () => '')
    return
  }
  const isLocalOnly = network.rules === undefined && isLoopbackOnly(node.addresses())
  const inviting = isLocalOnly ? `cairn stop; cairn start ${listenHint()}` : 'cairn invite'
  const stopping = out.streams.stderr.isTTY === true ? 'Ctrl-C, or cairn stop' : 'cairn stop'
  out.info(
    [
      `${out.prose('green', '✓')} ${name} is up    ready in ${duration(elapsedMs)}`,
      `  network    ${network.id.slice(0, 8)}… (${kind}), ${copies} of each block`,
      `  data       ${node.home}`,
      ...diskLines(node),
      `  HTTP API   ${url}`,
      `  web UI     ${page}`,
      ...(files === undefined ? [] : [`  files      ${files}/ipfs/CID, ${files}/name/NAME`]),
      ...(links === undefined ? [] : [`  links      ${linkServerText(links)}`]),
      ...(tls ? [`  TLS        ${tls.certFile}`, `  SHA-256    ${tls.fingerprint}`] : []),
      ...node.addresses().map((address) => `  listening  ${address}`),
      ...node.notes.map((notice) => `  note       ${safe(notice)}`),
      ...offer,
      ...(network.open && !isPersonal(network)
        ? ['  An open network trusts every node. For untrusted nodes, use cairn start --public']
        : []),
      `  Try: echo hi | cairn put -      Another machine: ${inviting}      Stop: ${stopping}`
    ].join('\n')
  )
}
