/**
 * A node in this process, until it is told to stop: what `start` and `join` share. The node and its HTTP
 * interface come up, `running.json` tells other commands where they are, and every way to the end (a
 * signal, `stop`, `leave`, the death of the process it was started for) takes the same clean stop.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { setYoung } from '@cairn/blocks'
import { CairnError, given } from '@cairn/core'
import type { ServingFiles } from '@cairn/gateway'
import type { CairnNode, NodeOptions } from '@cairn/node'
import { logEvents } from '../output/event-log.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, safe } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { offerLines } from '../output/quota.ts'
import { isLoopbackOnly, LISTEN_HINT } from '../session/addresses.ts'
import { isAlive, removeRunning, writeRunning } from '../session/home.ts'
import type { FilesAddress } from '../session/parse.ts'
import { needSecret, secretsOf } from '../session/secret.ts'
import type { Receivers } from './alert-delivery.ts'
import { noteMount, refuseUnmounted } from './mount-check.ts'
import { type RunningS3, reportS3, runS3 } from './run-s3.ts'

type OfNode =
  | 'home'
  | 'create'
  | 'join'
  | 'local'
  | 'mdns'
  | 'listen'
  | 'capacity'
  | 'lend'
  | 'zone'
  | 'name'
  | 'config'

export interface NodePlan extends Pick<NodeOptions, OfNode> {
  /** The port for blocks between members, beside that of `listen`. */
  bulkPort?: number
  repairDelayMs?: number
  /** The port of the HTTP interface. If the usual one is taken and none was asked for, any free one. */
  port?: number
  /**
   * The address of the HTTP interface, loopback by default; and whether whoever reaches it may read without
   * the token.
   */
  host?: string
  freeReads?: boolean
  /**
   * Whether S3 is served, too, at this port of the same address. If the usual one is taken, at any free one.
   */
  s3?: boolean
  s3Port?: number
  /** Whether buckets that S3 clients make are encrypted. */
  encrypt?: boolean
  /** Where files are served by URL, on an origin of their own. Not at all by default. */
  files?: FilesAddress
  /** Pages elsewhere that may call the node, and read files by URL. */
  origin?: string[]
  /** Who is told when something is wrong. */
  notify?: Receivers
  /** Stop when that process is gone. */
  whilePid?: number
  /** Begins a new node even if the disk of the one before is not mounted. */
  anew?: boolean
}

/** The HTTP port by default. Nothing registered uses it. */
export const HTTP_PORT = 7401
/** How often to look whether the process still lives that this node was started for, ms. */
const PARENT_CHECK_MS = 500
/**
 * The size of V8's young generation, one of its halves, bytes. With 1 MiB a node that takes 10,000 small
 * files collects 2,500 times, and takes half as much processor again. With the 16 that V8 would make it,
 * buffers of blocks stay longer.
 */
const YOUNG_BYTES = 4 * 1024 * 1024
/**
 * How long a clean stop may take, ms. It syncs and closes a disk. One that takes longer is stuck, and a
 * killed node loses nothing.
 */
const STOP_LIMIT_MS = 15_000

/** How long after a node's end the word may come that the end was wanted, ms. */
const ASKED_LATEST_MS = 1_000

export interface RunOptions {
  out: Output
  signal: AbortSignal
}

/** Runs until the signal, `cairn stop`, `cairn leave` or the parent's end; resolves to the exit code. */
export async function runNode(plan: NodePlan, { out, signal }: RunOptions): Promise<number> {
  const startedMs = performance.now()
  setYoung(YOUNG_BYTES)
  const { createNode, serveNode } = await import('./node-imports.ts')
  if (plan.anew !== true) await refuseUnmounted(plan.home)
  const node = await createNode({ ...nodeOptions(plan), tuneV8: true })
  const ended = Promise.withResolvers<string>()
  try {
    const served = await servePlanned(node, plan, serveNode, () => ended.resolve('asked to stop'))
    let files: ServingFiles | undefined
    let s3: RunningS3 | undefined
    try {
      files = plan.files && (await servedFiles(node, plan.files, plan.origin))
      s3 = plan.s3 === true ? await serveS3(node, plan, out) : undefined
      node.announceHttp(served.url)
      const addresses = node.addresses()
      await writeRunning(plan.home, {
        pid: process.pid,
        url: served.url,
        addresses,
        ...given({ files: files?.url, s3: s3?.url })
      })
      await noteMount(plan.home, node.name).catch((error: Error) => {
        out.note(`a later start will not notice when this disk is not mounted: ${error.message}`)
      })
      report(node, { served, files: files?.url, startedMs, out })
      if (s3) void reportS3(s3, out).catch((error: Error) => out.warn(`S3 has no key yet: ${error.message}`))
      const own = logEvents(node.events(), out)
      const over = new AbortController()
      const { home, notify: receivers } = plan
      const watching = receivers && { home, receivers, out, signal: over.signal }
      const watched =
        watching && import('./alert-monitor.ts').then(({ watchNode }) => watchNode(node, watching))
      try {
        const why = await untilEnd({ asked: ended.promise, own, plan, signal })
        out.note(`stopping: ${why}`)
      } finally {
        over.abort()
        if (watched) await withinLimit(watched)
      }
    } finally {
      await removeRunning(plan.home)
      await withinLimit(Promise.all([served.close(), files?.close(), s3?.close()]))
    }
  } finally {
    await withinLimit(node.stop())
  }
  out.note('stopped')
  return EXIT.ok
}

async function servedFiles(node: CairnNode, at: FilesAddress, origins: string[] = []): Promise<ServingFiles> {
  const { serveFiles } = await import('@cairn/gateway')
  return await serveFiles(node, { ...at, origins })
}

async function serveS3(
  node: CairnNode,
  { home, host, s3Port, encrypt = node.network.rules !== undefined }: NodePlan,
  out: Output
): Promise<RunningS3> {
  if (encrypt) await needSecret(home, out)
  return await runS3(node, given({ encrypt, host, port: s3Port }))
}

function nodeOptions(plan: NodePlan): NodeOptions {
  const { home, create, join, local, mdns, listen, bulkPort, capacity, lend, zone, name, repairDelayMs } =
    plan
  const own = given({ create, join, local, mdns, listen, bulkPort, capacity, lend, zone, name })
  return { home, ...own, secrets: secretsOf(home), config: { ...plan.config, ...given({ repairDelayMs }) } }
}

type Serve = typeof import('@cairn/gateway').serveNode
type Served = Awaited<ReturnType<Serve>>

async function servePlanned(
  node: CairnNode,
  plan: NodePlan,
  serve: Serve,
  onStop: () => void
): Promise<Served> {
  const { port, host, freeReads, origin: origins = [] } = plan
  const options = { origins, onStop, ...given({ host, freeReads }) }
  try {
    return await serve(node, { ...options, port: port ?? HTTP_PORT })
  } catch (error) {
    if (port !== undefined || !CairnError.is(error, 'PORT_IN_USE')) throw error
    return await serve(node, { ...options, port: 0 })
  }
}

interface Ends {
  asked: Promise<string>
  /** Settles when the node has ended, with what it complained of last. */
  own: Promise<string | undefined>
  plan: NodePlan
  signal: AbortSignal
}

/** Why the node is to end. @throws CairnError INTERNAL when it ended by itself */
async function untilEnd({ asked, own, plan, signal }: Ends): Promise<string> {
  const over = new AbortController()
  const signalled = new Promise<string>((resolve) => {
    const told = () => resolve(signal.reason?.exit === EXIT.interrupted ? 'Ctrl-C' : 'the system asks for it')
    if (signal.aborted) told()
    signal.addEventListener('abort', told, { once: true })
  })
  const failed = own.then(async (complaint) => {
    await wait(ASKED_LATEST_MS) // one that leaves ends first and is asked to stop right after
    throw new CairnError('INTERNAL', `the node ended by itself: ${complaint ?? 'it did not say why'}`, {
      hint: 'nothing acknowledged is lost: start it again'
    })
  })
  failed.catch(() => {}) // at a clean stop the race is long over
  try {
    return await Promise.race([asked, signalled, failed, untilOrphan(plan.whilePid, over.signal)])
  } finally {
    over.abort()
  }
}

/** Resolves when the process is gone, or when `signal` aborts. Without a process it never does. */
export async function untilOrphan(pid: number | undefined, signal: AbortSignal): Promise<string> {
  if (pid === undefined) return new Promise(() => {})
  while (isAlive(pid)) {
    // ref: false, so that the watch alone keeps nothing alive
    await wait(PARENT_CHECK_MS, undefined, { signal, ref: false }).catch(() => {})
    if (signal.aborted) return 'over'
  }
  return 'the process it was started for has ended'
}

async function withinLimit(stopping: Promise<unknown>): Promise<void> {
  const over = new AbortController()
  const late = wait(STOP_LIMIT_MS, 'late' as const, { signal: over.signal }).catch(() => undefined)
  const first = await Promise.race([stopping, late])
  over.abort()
  if (first === 'late') {
    throw new CairnError('TIMEOUT', `the node did not stop within ${duration(STOP_LIMIT_MS)}`, {
      hint: 'nothing acknowledged is lost: start it again'
    })
  }
}

function kindOf({ open, rules }: CairnNode['network']): string {
  if (rules !== undefined) return 'public: anybody may join'
  return open ? 'open: anybody with an address may join' : 'private: joined with an invite only'
}

function offered(node: CairnNode): string[] {
  const { replicas, rules } = node.network
  return rules === undefined ? [] : offerLines({ replicas, rules, capacity: node.stored().capacity })
}

function report(
  node: CairnNode,
  {
    served,
    files,
    startedMs,
    out
  }: { served: Served; files: string | undefined; startedMs: number; out: Output }
): void {
  const { network } = node
  const { url } = served
  // what is no terminal may be a log that others read while the code is good
  const page = out.room === undefined ? 'cairn open' : `${served.signIn()}  (signs a browser in, once)`
  const took = performance.now() - startedMs
  const name = out.prose('bold', safe(node.name))
  const copies = plural(network.replicas, 'copy', 'copies')
  const kind = kindOf(network)
  const { id, notes } = node
  const value = {
    event: 'ready',
    id,
    name: node.name,
    url,
    ...(files && { files }),
    network,
    addresses: node.addresses(),
    notes
  }
  if (out.json) {
    out.result(value, () => '')
    return
  }
  const isOnlyHere = network.rules === undefined && isLoopbackOnly(node.addresses())
  const inviting = isOnlyHere ? `cairn start ${LISTEN_HINT}` : 'cairn invite'
  out.note(
    [
      `${out.prose('green', '✓')} ${name} is up    ready in ${duration(took)}`,
      `  network    ${network.id.slice(0, 8)}… (${kind}), ${copies} of each block`,
      `  data       ${node.home}`,
      `  interface  ${url}`,
      `  page       ${page}`,
      ...(files === undefined ? [] : [`  files      ${files}/ipfs/CID, ${files}/name/NAME`]),
      ...node.addresses().map((address) => `  listening  ${address}`),
      ...node.notes.map((said) => `  note       ${safe(said)}`),
      ...offered(node),
      ...(network.open && network.rules === undefined
        ? ['  In an open network everybody is trusted: keep strangers out. For them: cairn start --public']
        : []),
      `  Try: echo hi | cairn put -      Another machine: ${inviting}      Stop: Ctrl-C, or cairn stop`
    ].join('\n')
  )
}
