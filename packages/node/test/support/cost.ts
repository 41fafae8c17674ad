/** The cluster-wide cost of an operation, including the work that it defers. */
import { runTask } from '@cairn/blocks'
import { facetsOf } from '@cairn/core'
import type { Counters } from '../../src/api/counters.ts'
import type { CairnNode } from '../../src/api/node.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { eventually, shellOf } from './nodes.ts'

/** These counters depend on timing, or repeat others. */
const NOT_COST = ['periodicMessagesSent', 'syncs', 'requestsSent', 'marks', 'blocksRescued'] as const
export type Cost = Omit<Counters, (typeof NOT_COST)[number]>

const QUIET_MS_MAX = 120_000
const STUCK_MS = 15_000

/**
 * Runs the operation between two quiet states, and returns the work of all nodes in between.
 * @param nodes the running nodes, from `openNodes`. The operation may replace one by restarting it.
 */
export async function costOf(nodes: readonly CairnNode[], operation: () => Promise<unknown>): Promise<Cost> {
  await quiet(nodes)
  const before = new Map(nodes.map((node) => [node, node.counters()]))
  await operation()
  await quiet(nodes)
  return workOf([...new Set([...before.keys(), ...nodes])], before)
}

/** What each node counts between the start and the end of the operation. Deferred work is left out. */
export async function countsDuring(
  nodes: readonly CairnNode[],
  operation: () => Promise<unknown>
): Promise<Counters[]> {
  const before = nodes.map((node) => node.counters())
  await operation()
  return nodes.map((node, i) => {
    const counts = node.counters()
    for (const name of Object.keys(counts) as (keyof Counters)[]) counts[name] -= before[i]?.[name] ?? 0
    return counts
  })
}

/** The counters by which `large` exceeds 1.5 times `small` plus the slack, as text. */
export function excessCost(small: Cost, large: Cost, slack: Partial<Cost> = {}): string[] {
  return (Object.keys(small) as (keyof Cost)[])
    .filter((name) => large[name] > 1.5 * small[name] + (slack[name] ?? 0))
    .map((name) => `${name}: ${small[name]}, then ${large[name]}`)
}

/** Waits until no node has work left. Work that waits for a timer or for the grace period starts at once. */
export async function quiet(nodes: readonly CairnNode[]): Promise<void> {
  let pending: string | undefined
  let last = ''
  const isQuiet = async (): Promise<boolean> => {
    pending = await pendingWork(nodes)
    const previous = last
    last = pending ?? JSON.stringify(workOf(nodes))
    return pending === undefined && last === previous
  }
  await eventually(isQuiet, () => `a quiet cluster (${pending ?? 'the counters still grow'})`, QUIET_MS_MAX)
}

function workOf(nodes: readonly CairnNode[], before?: ReadonlyMap<CairnNode, Counters>): Cost {
  const total: Partial<Cost> = {}
  for (const node of nodes) {
    const now = node.counters()
    const names = Object.keys(now).filter((name) => !NOT_COST.some((other) => other === name))
    for (const name of names as (keyof Cost)[]) {
      total[name] = (total[name] ?? 0) + now[name] - (before?.get(node)?.[name] ?? 0)
    }
  }
  return total as Cost
}

/** Each step returns whether its work is done on one node. Earlier steps cause work for later ones. */
const STEPS: Record<string, (shell: Shell, node: CairnNode, all: readonly Shell[]) => Promise<boolean>> = {
  /** A timer starts this pass over all tombstones. Like the scrub, it is no part of an operation's cost. */
  async 'suspension of the tombstone broadcast'({ core }) {
    const { broadcast } = core.gc.collecting
    Object.assign(broadcast, { nextMs: Number.POSITIVE_INFINITY, broadcastMs: Number.POSITIVE_INFINITY })
    return broadcast.listing === undefined
  },
  /** A mark reads all trees, for the garbage of all operations. Its pacing bounds that cost instead. */
  async 'suspension of marks'({ marks }) {
    marks.confirmGarbage = async (due) => [...due]
    return marks.status().runningMs === 0
  },
  async transfers({ uploads, drained, transport }) {
    await uploads.releaseFinished()
    await drained()
    return uploads.held().puts === 0 && transport.flow().transfers === 0
  },
  async checkpoints({ id, core, refs }) {
    for (const { entry } of core.refs.table.stored.values()) {
      const { name = '', metadata = [] } = entry.best?.record ?? {}
      const header = facetsOf(metadata).bucket?.log
      const log = header?.members[0] === id ? await refs.logs.attached : undefined
      if (header === undefined || log === undefined || log.seemsFolded(header)) continue
      await runTask(log.checkpoint(name))
      return false
    }
    return true
  },
  async 'replication of names'({ core }, _, all) {
    return [...core.refs.table.stored].every(([id, { entry }]) =>
      all.every((other) => {
        const theirs = other.core.refs.table.stored.get(id)?.entry
        return theirs === undefined || theirs.best?.record.hash === entry.best?.record.hash
      })
    )
  },
  async folds({ core, refs }, node) {
    const unchecked = [...core.refs.table.stored.values()]
      .flatMap(({ entry }) => entry.best?.record ?? [])
      .filter((record) => !foldedRecords.has(record))
    for (const record of unchecked) {
      const view = refs.local(record)
      if (view !== undefined) await node.buckets.folded(view)
      foldedRecords.add(record)
    }
    return unchecked.length === 0
  },
  async 'release of old roots'({ core }, _, all) {
    // Only a scan after the last change notices the latest records.
    const { table, gc } = core.refs
    if (scans.get(core)?.version !== table.version)
      scans.set(core, { version: table.version, atMs: gc.pollAtMs })
    if (scans.get(core)?.atMs === gc.pollAtMs) return false
    return [...gc.seen].every(([id, { hash }]) => {
      const best = table.stored.get(id)?.entry.best?.record
      const states = all.flatMap((other) => other.core.refs.gc.seen.get(id) ?? [])
      const isReleased = states.some((seen) => seen.hash === hash && seen.done !== 'no')
      return isReleased || best?.hash !== hash || best.root === undefined // the remover has released it
    })
  },
  'claims of superseded proposals': async ({ claims }) =>
    (await claims.releaseNow('all')).pending.length === 0,
  async collection({ store, summariesDelivered, dispatch }) {
    await summariesDelivered()
    if (store.endedTotal().blocks === 0) {
      collectingSinceMs.delete(store)
      return true
    }
    // As in `gc --now`: only a full scan finds a block again that a download held at its first turn.
    const sinceMs = collectingSinceMs.get(store) ?? performance.now()
    const isStuck = performance.now() > sinceMs + STUCK_MS
    collectingSinceMs.set(store, isStuck ? performance.now() : sinceMs)
    dispatch({ type: 'collect-now', isStuck })
    return false
  },
  async 'anti-entropy'({ core: { reconciler }, eventsProcessed }, _, all) {
    await eventsProcessed()
    return all.every(({ id }) => {
      const peer = reconciler.peers.get(id)
      return peer?.shares !== true || peer.agreedVersion === reconciler.version
    })
  }
}

const collectingSinceMs = new WeakMap<object, number>()
const foldedRecords = new WeakSet<object>()
/** Per core: the last version of its names, and the scan that was next when that was first seen. */
const scans = new WeakMap<object, { version: number; atMs: number }>()

async function pendingWork(nodes: readonly CairnNode[]): Promise<string | undefined> {
  const all = nodes.map(shellOf)
  for (const [name, step] of Object.entries(STEPS)) {
    const done = await Promise.all(nodes.map((node) => step(shellOf(node), node, all)))
    if (done.includes(false)) return name
  }
  return undefined
}
