/** In-process nodes on loopback, with temporary data directories. */

import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Block, cidOf, keyOf } from '@cairn/blocks'
import type { CoreEvent } from '@cairn/core'
import { type BlockStat, openStore } from '@cairn/store'
import type { CairnNode, NodeEvent } from '../../src/api/node.ts'
import type { NodeOptions } from '../../src/api/options.ts'
import { createNodeWith, type FaultHooks } from '../../src/node.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { until } from './peers.ts'
import { reservePort } from './ports.ts'

/** Shortened timeouts, still above the response time of a loaded machine. */
export const FAST = {
  probeIntervalMs: 500,
  probeTimeoutMs: 200,
  suspicionMinMs: 1_200,
  suspicionMaxFactor: 2,
  repairDelayMs: 500,
  settleMs: 300,
  compareIntervalMs: 50,
  compareChangedMs: 200,
  compareIdleMs: 500,
  joinRetryMs: 200,
  keepIntervalMs: 500,
  standInAfterMs: 1_000
}
const CAPACITY_BYTES = 512 * 1024 * 1024
const UPLOAD = 'ab'.repeat(16)

export interface Nodes extends AsyncDisposable {
  readonly nodes: CairnNode[]
  /** Node i. */
  at(i: number): CairnNode
  home(i: number): string
  /** Adds a node that joins through the first one, or creates the network. Does not wait for membership. */
  add(options?: Partial<NodeOptions>): Promise<CairnNode>
  /** Adds a Byzantine node. */
  addLiar(ways: FaultHooks, options?: Partial<NodeOptions>): Promise<CairnNode>
  /** Restarts node i with the same data directory. */
  restart(i: number, options?: Partial<NodeOptions>): Promise<CairnNode>
  /** Waits until all running nodes see each other. */
  gathered(): Promise<void>
  stopAll(): Promise<void>
}

const shells = new WeakMap<CairnNode, Shell>()

/** The functions that take an event away from a node's core by returning true. */
const interceptors = new WeakMap<CairnNode, Set<(event: CoreEvent) => boolean>>()

/** Intercepts the events of a node's subsystems, until the result is called. */
export function interceptEvents(node: CairnNode, intercept: (event: CoreEvent) => boolean): () => void {
  interceptors.get(node)?.add(intercept)
  return () => void interceptors.get(node)?.delete(intercept)
}

/** The internals of a node that `openNodes` started. */
export function shellOf(node: CairnNode): Shell {
  const shell = shells.get(node)
  if (shell === undefined) throw new RangeError('openNodes did not start this node')
  return shell
}

/** A test with a shorter grace period waits for the collection of garbage. */
const QUICK_GRACE_MS = 5_000

/** A pause lasts 75 times as long as the last mark, which on a loaded machine exceeds any test's patience. */
function skipMarkPauses({ marks }: Shell): void {
  const { confirmGarbage } = marks
  marks.confirmGarbage = (due) => {
    marks.expedite()
    return confirmGarbage(due)
  }
}

/** The names of the journals of a node's uploads, with or without a file. */
export const uploadJournalsOf = (node: CairnNode): Promise<string[]> => shellOf(node).uploads.journal.files()

/** A restart reuses the node's port, which another socket may take meanwhile if it is ephemeral. */
async function stableAddress({ mdns, local }: Partial<NodeOptions>, { create }: Partial<NodeOptions>) {
  const listensOnAll = mdns === true || (create?.rules !== undefined && local !== true)
  return listensOnAll ? {} : { listen: [`/ip4/127.0.0.1/tcp/${await reservePort()}`] }
}

/**
 * @param first the first node's options; all others have its `config`
 * @param hooks apply to every node that is not added as a liar
 */
export async function openNodes(
  count: number,
  first: Partial<NodeOptions> = {},
  hooks: FaultHooks = {}
): Promise<Nodes> {
  const directory = await mkdtemp(join(tmpdir(), 'cairn-nodes-'))
  const nodes: CairnNode[] = []
  const running = new Set<CairnNode>()
  const home = (i: number) => join(directory, `n${i}`)
  const at = (i: number) => nodes[i] as CairnNode
  const start = async (i: number, options: Partial<NodeOptions>, ways = hooks): Promise<CairnNode> => {
    const { config, ...rest } = options
    let shell!: Shell
    const intercepting = new Set<(event: CoreEvent) => boolean>()
    const node = await createNodeWith(
      {
        home: home(i),
        capacity: CAPACITY_BYTES,
        config: { ...FAST, ...config },
        ...(nodes[i] === undefined && (await stableAddress(options, first))),
        ...rest
      },
      {
        ...ways,
        onRunning(started) {
          shell = started
          if (shell.core.config.collectGraceMs < QUICK_GRACE_MS) skipMarkPauses(shell)
        },
        wrapDispatch: (dispatch) => (event) => {
          if (![...intercepting].some((intercept) => intercept(event))) dispatch(event)
        }
      }
    )
    shells.set(node, shell)
    interceptors.set(node, intercepting)
    nodes[i] = node
    running.add(node)
    void node.closed.then(() => running.delete(node))
    return node
  }
  const stopAll = async () => void (await Promise.all([...running].map((node) => node.stop())))
  const opened: Nodes = {
    nodes,
    at,
    home,
    stopAll,
    add: (options = {}) => {
      const member = [...running][0]
      return start(nodes.length, member === undefined ? options : { join: member.invite(), ...options })
    },
    addLiar: (ways, options = {}) => start(nodes.length, { join: at(0).invite(), ...options }, ways),
    restart: (i, options = {}) => start(i, options),
    async gathered() {
      const sees = (node: CairnNode) => node.peers().filter(({ state }) => state === 'alive').length
      await until(() => [...running].every((node) => sees(node) === running.size), 'all see all')
    },
    async [Symbol.asyncDispose]() {
      await stopAll()
      await rm(directory, { recursive: true, force: true })
    }
  }
  try {
    await opened.add({ create: { open: false, replicas: 3 }, ...first })
    const { config = {} } = first
    for (let i = 1; i < count; i++) await opened.add({ config })
    await opened.gathered()
  } catch (cause) {
    await opened[Symbol.asyncDispose]()
    throw cause
  }
  return opened
}

export function blocksOf(count: number, bytes = 10_000): Block[] {
  return Array.from({ length: count }, () => {
    const content = new Uint8Array(randomBytes(bytes))
    return { cid: cidOf(content), bytes: content }
  })
}

/** Copies on all disks, of all blocks. */
export async function copiesIn({ nodes }: Nodes): Promise<number> {
  return nodes.reduce((sum, node) => sum + node.stored().blocks, 0)
}

export const sameBytes = (a: Uint8Array, b: Uint8Array) => Buffer.compare(a, b) === 0
export const uploadOn = (node: CairnNode) => node.upload(UPLOAD)

/** The state of these blocks on a stopped node's disk. */
export async function onDisk(home: string, blocks: readonly Block[]): Promise<(BlockStat | undefined)[]> {
  const store = await openStore({ directory: join(home, 'store'), capacity: CAPACITY_BYTES })
  try {
    const stats: (BlockStat | undefined)[] = []
    for (const { cid, bytes } of blocks) {
      const stat = await store.stat(keyOf(cid))
      const held = await store.get(keyOf(cid))
      const good = held !== undefined && sameBytes(held, bytes)
      stats.push(good ? stat : undefined)
    }
    return stats
  } finally {
    await store.close()
  }
}

/** Collects a node's events from now on. */
export function eventsOf(node: CairnNode): NodeEvent[] {
  const reported: NodeEvent[] = []
  void (async () => {
    for await (const event of node.events()) reported.push(event)
  })()
  return reported
}

const PAUSE_MS_MIN = 50
const PAUSE_MS_MAX = 2_000

/**
 * Polls until the condition holds. A check may be a whole collection or fsck, so in a long wait each pause is
 * ten times as long as the check.
 */
export async function eventually(
  holds: () => Promise<boolean>,
  what: string | (() => string),
  limitMs = 60_000
): Promise<void> {
  const startedMs = performance.now()
  for (let checkedMs = startedMs; !(await holds()); checkedMs = performance.now()) {
    const [checkMs, waitedMs] = [performance.now() - checkedMs, performance.now() - startedMs]
    if (waitedMs > limitMs) {
      throw new Error(`not within ${limitMs / 1_000} s: ${typeof what === 'string' ? what : what()}`)
    }
    const pauseMs = Math.max(PAUSE_MS_MIN, Math.min(10 * checkMs, waitedMs / 3, PAUSE_MS_MAX))
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
}
