/** Simulated nodes and library clients, each assembled from the shipped commit path as the real ones are. */
import { REQUEST_TRAITS } from '@cairn/blocks'
import {
  type BucketLeader,
  type BucketRegister,
  CairnError,
  type ClientWriter,
  type Core,
  commitClientTree,
  compareRefs,
  createBucketLeader,
  createClientWriter,
  facetsOf,
  type LogRequest,
  leaderView,
  NO_VERSION,
  type Runtime,
  shuffle,
  sleep,
  type Task
} from '@cairn/core'
import { SHARED } from '../cluster/refs.ts'
import { nodeOf, peerOf } from '../engine/simulation.ts'
import type { BucketKind, Cid, Request, Tree } from './content.ts'
import { bestRecord, type Changes, createLog, type LogOptions, replicasOn, type SimulatedLog } from './log.ts'
import { createRegister, type SimulatedRef } from './register.ts'
import { ANSWER_MS, call, type Endpoint, NO_ANSWER } from './rpc.ts'
import { compute, createProcess, type World } from './world.ts'

/** A client's timeout per node, ms. Short, so that copies of a commit are often in flight together. */
const CLIENT_TIMEOUT_MS = 2_000
/** Nodes that a client tries. */
const CLIENT_NODES = 3
/** Time within which the logs of idle buckets must come to rest, ms. */
const IDLE_MS_MAX = 60_000
const POLL_MS = 500

export interface BucketWorld extends World, LogOptions {
  readonly kind: BucketKind
  /** The nodes that serve requests: they have joined and not left. */
  readonly members: Set<number>
  /** The nodes that lack the key of an encrypted bucket. */
  readonly keyless: ReadonlySet<number>
  readonly hosts: Map<number, Host>
  /** Observes the requests between nodes. */
  onRequest?(from: number, to: number, request: LogRequest<Changes> | { readonly type: 'forward' }): void
}

/** One run of a node. */
export interface Host extends Endpoint {
  readonly ports: { runtime: Runtime; register: BucketRegister<SimulatedRef, Tree> }
  readonly log: SimulatedLog
  readonly leader: BucketLeader<Request>
  /** A record whose root has all acknowledged writes. */
  readRoot(name: string): Task<SimulatedRef | undefined>
  /** @throws WRONG_SECRET */
  requireKey(): void
}

const NO_KEY = new CairnError('WRONG_SECRET', 'this node has no encryption key')

/** The node's current run, or its last one if it is down. */
export function hostAt(world: BucketWorld, node: number): Host {
  const known = world.hosts.get(node)
  if (known !== undefined && (known.process.isAlive() || !world.cluster.nodes[node]?.up)) return known
  const host = createHost(world, node)
  world.hosts.set(node, host)
  return host
}

/** Waits until these idle buckets have only working, empty logs. Returns what else remains, or ''. */
export function* untilLogsRest(world: BucketWorld, names: readonly string[]): Task<string> {
  const { cluster } = world
  const clock = createProcess(world)
  for (const untilMs = cluster.nowMs + IDLE_MS_MAX; ; yield* sleep(clock, POLL_MS)) {
    const running = [...world.members].filter((node) => cluster.nodes[node]?.up)
    // A node that is no learner may have an old record.
    const headers = names.flatMap((name) => {
      const records = running.flatMap((node) => bestRecord(cluster, node, name) ?? [])
      return facetsOf(records.sort(compareRefs).at(-1)?.metadata).bucket?.log ?? []
    })
    const nodes = running.filter((node) =>
      replicasOn(cluster, node).some(({ id }) => !headers.some((header) => header.id === id))
    )
    const restless = headers.filter((header) =>
      header.members
        .map(nodeOf)
        .some((node, i) => (running.includes(node) ? !hostAt(world, node).log.seemsFolded(header) : i === 0))
    )
    if (nodes.length + restless.length === 0) return ''
    if (cluster.nowMs >= untilMs)
      return `the nodes [${nodes}] have obsolete replicas, and ${restless.length} logs do not rest`
  }
}

function createHost(world: BucketWorld, node: number): Host {
  const process = createProcess(world, node)
  const register = createRegister(node, process, world)
  const requireKey = (): void => {
    if (world.keyless.has(node)) throw NO_KEY
  }
  const ask = <T>(peer: string, serve: (other: Host) => Task<T>): Task<T> => {
    const other = hostAt(world, nodeOf(peer))
    return call({ node, process }, other, ANSWER_MS, () => serve(other))
  }
  const query = <const T>(peer: string, answer: (other: Host) => T) =>
    ask(peer, (other) => compute(other.process, Promise.resolve<T>(answer(other))))
  const log = createLog(node, process, world, {
    register,
    call(peer, request) {
      world.onRequest?.(node, nodeOf(peer), request)
      return ask(peer, (other) => other.log.serve(peerOf(node), request))
    },
    *prepare({ root }, requests) {
      requireKey()
      const prepared = yield* compute(process, world.content.prepare(root, requests, process.nowMs()))
      // Requests that cancel out take effect without a new tree.
      if (prepared.update === undefined)
        world.onEntry(requests.filter((_, i) => typeof prepared.refused[i] !== 'object'))
      return prepared
    }
  })
  const ports = { runtime: process, traits: REQUEST_TRAITS, register: { ...register, read: log.readClosed } }
  const leader = createBucketLeader<Request>({
    ...ports,
    view: leaderView(world.cluster.cores[node] as Core, SHARED),
    transport: {
      forward(peer, message) {
        world.onRequest?.(node, nodeOf(peer), { type: 'forward' })
        return ask(peer, function* ({ leader }) {
          return leader.declines() ? ('outdated' as const) : yield* leader.serve(message)
        })
      },
      ping: (peer) => query(peer, ({ leader }) => (leader.declines() ? 'outdated' : 'reachable')),
      timing: {
        commitMs: (peer) => ask(peer, ({ leader }) => leader.commitMs()),
        *echo(peer, paddingBytes) {
          const bytesPerMs = world.cluster.network.rates[node] ?? Number.POSITIVE_INFINITY
          yield* sleep(process, Math.round(paddingBytes / bytesPerMs))
          return yield* query(peer, (other) => other.process.nowMs())
        }
      }
    },
    committer: log.committer,
    isLocal: (request) => world.kind === 'encrypted' && !REQUEST_TRAITS.isRemoval(request)
  })
  function* readRoot(name: string) {
    yield* log.checkpoint(name)
    return yield* register.read(name)
  }
  return { node, process, ports, log, readRoot, leader, requireKey }
}

/** @param onCreation called when a write is about to create the bucket */
export function createLibraryClient(
  world: BucketWorld,
  name: string,
  onCreation: () => void
): ClientWriter<Request, Tree> {
  const process = createProcess(world)
  /** Tries other nodes after a retryable error, as the library does. */
  function* callAny<T>(ask: (host: Host, isRepeated: boolean) => Task<T>): Task<T> {
    for (const [i, node] of shuffle(world.random, [...world.members])
      .slice(0, CLIENT_NODES)
      .entries()) {
      const host = hostAt(world, node)
      try {
        return yield* call({ node: undefined, process }, host, CLIENT_TIMEOUT_MS, () => ask(host, i > 0))
      } catch (error) {
        if (!CairnError.is(error) || !error.retryable) throw error
      }
    }
    throw NO_ANSWER
  }
  return createClientWriter<SimulatedRef, Request, Tree>(
    {
      runtime: process,
      traits: REQUEST_TRAITS,
      read: () => callAny(({ ports }) => ports.register.read(name)),
      prepare: ({ root }, requests) =>
        compute(process, world.content.prepare(root as Cid, requests, process.nowMs())),
      install(from, tree) {
        const id = process.newId()
        const { epoch, sequence } = from ?? NO_VERSION
        return callAny((host, resent) =>
          commitClientTree(host.ports, name, {
            id,
            base: { epoch, sequence },
            resent,
            metadata: {},
            freesSpace: from?.root !== undefined && tree.requests.every(REQUEST_TRAITS.isRemoval),
            isBuiltOn: (ref) => ref?.root === from?.root || from?.root?.equals(ref?.root) === true,
            update: () => compute(host.process, Promise.resolve(tree))
          })
        )
      }
    },
    () => {
      onCreation()
      return compute(process, Promise.resolve(world.content.empty))
    }
  )
}
