/**
 * The world of the collector experiments: names whose trees share blocks, their claims, and collections that
 * run the shipped collector one I/O at a time. A block is deleted as soon as its last claim has ended.
 */
import {
  type BlockKey,
  type BlockLink,
  CairnError,
  type ClaimedBlocks,
  type CollectorLimits,
  collectTrees,
  createMemoryIndex,
  DamagedIndexError,
  type MemoryIndex,
  outranks,
  pick,
  type Random,
  type ReferenceIndex,
  seeded,
  startTask,
  suspend,
  type Task
} from '@cairn/core'
import { addNode, type BlockGraph, editTree, leafOf, linksIn, markBlocks } from './block-graph.ts'

export interface CollectedName {
  sequence: number
  /** The current root first. */
  retained: BlockLink[]
  /** Roots whose claims may not have ended. */
  readonly released: Set<{ readonly root: BlockLink }>
  readonly claims: Map<BlockKey, { sequence: number; live: boolean }>
  isDamaged: boolean
}

export interface CollectorWorld {
  readonly random: Random
  readonly graph: BlockGraph
  readonly names: readonly CollectedName[]
  readonly limits: CollectorLimits
  /** Whether leaves may have the same bytes as inner nodes. */
  readonly hasCopies: boolean
  readonly lost: Set<BlockKey>
  /** The probability that an I/O fails. */
  faultRate: number
}

export function createCollectorWorld(seed: number, names: number, hasCopies: boolean): CollectorWorld {
  const random = seeded(seed * 7_919 + 3)
  const upTo = (max: number) => 1 + pick(random, max)
  const limits = { readNodes: upTo(4), bufferEntries: upTo(40), windowBlocks: upTo(20), batchBlocks: upTo(4) }
  const graph: BlockGraph = new Map()
  addNode(graph, [leafOf('first')])
  const createName = (): CollectedName => {
    return { sequence: 0, retained: [], released: new Set(), claims: new Map(), isDamaged: false }
  }
  const all = Array.from({ length: names }, createName)
  return { random, graph, names: all, limits, hasCopies, lost: new Set(), faultRate: 0 }
}

function writeClaims(name: CollectedName, keys: Iterable<BlockKey>, sequence: number, live: boolean): void {
  for (const key of keys) {
    const known = name.claims.get(key)
    if (known === undefined || outranks({ sequence, live }, known)) name.claims.set(key, { sequence, live })
  }
}

/** A new root for a name, which differs from its current one by a few edits. */
export function nextRoot(world: CollectorWorld, name: CollectedName, edits: number): BlockLink {
  let root = name.retained[0] ?? addNode(world.graph, [])
  for (let i = 0; i < edits; i++) root = editTree(world.graph, root, world.random, world.hasCopies)
  return root
}

/** Commits the next record, after claiming what it adds. The `abandoned` proposals lose against it. */
export function commitRoots(
  { graph, lost }: CollectorWorld,
  name: CollectedName,
  retained: BlockLink[],
  abandoned: readonly BlockLink[] = []
): void {
  const claimed = markBlocks(graph, name.isDamaged ? [] : name.retained)
  const needed = markBlocks(graph, [...retained, ...abandoned])
  const added = [...needed].filter((key) => !claimed.has(key) && !lost.has(key))
  writeClaims(name, added, ++name.sequence, true)
  for (const root of [...name.retained, ...abandoned]) name.released.add({ root })
  name.retained = retained
}

export interface RunningCollection {
  /** Performs the pending I/O, if any. */
  step(): void
  /** Abandons the collection. A part of the pending tombstones is written. */
  crash(): void
  state: 'running' | 'done' | 'failed'
  /** The inner nodes that it has read. */
  readonly reads: BlockKey[]
}

/** Starts to collect for the name's current record. The name may move on meanwhile. */
export function startCollection(
  world: CollectorWorld,
  name: CollectedName,
  memory: MemoryIndex
): RunningCollection {
  const { sequence, retained, isDamaged } = name
  const released = [...name.released]
  const { random, graph, lost, limits } = world
  let pending: (() => void) | undefined
  let pendingKeys: readonly BlockKey[] = []
  const fails = () => random() < world.faultRate
  const io = <T>(perform: () => Task<T> | { value: T }): Task<T> =>
    suspend((resolve, reject) => {
      pending = () => {
        const result = perform()
        if ('value' in result) resolve(result.value)
        else startTask(result, resolve, reject)
      }
    })
  const writePart = () =>
    writeClaims(
      name,
      pendingKeys.filter(() => pick(random, 2) === 0),
      sequence,
      false
    )
  const isStored = (key: BlockKey) => world.names.some(({ claims }) => claims.get(key)?.live === true)
  const read = (node: BlockLink) =>
    isStored(node.key) && !fails() ? linksIn(graph, node) : new CairnError('NO_PROVIDER', 'not found')
  const blocks: ClaimedBlocks = {
    links(nodes) {
      run.reads.push(...nodes.map(({ key }) => key))
      return io(() => ({ value: nodes.map(read) }))
    },
    areTombstoned: (keys) => io(() => ({ value: keys.map((key) => name.claims.get(key)?.live === false) })),
    isLost: ({ key }) => io(() => ({ value: !isStored(key) && !fails() })),
    *tombstone(keys) {
      pendingKeys = keys
      if (yield* io(() => ({ value: fails() }))) {
        writePart()
        throw new CairnError('TOO_FEW_REPLICAS', 'holders are offline')
      }
      writeClaims(name, keys, sequence, false)
      for (const key of keys) if (lost.has(key)) name.claims.delete(key)
      pendingKeys = []
    }
  }
  const index: ReferenceIndex = {
    *read(keys) {
      if (fails() && pick(random, 8) === 0) throw new DamagedIndexError('a wrong checksum')
      return yield* io(() => memory.read(keys))
    },
    *write(rows) {
      if (fails()) throw new CairnError('FULL', 'the disk is full')
      yield* io(() => memory.write(rows))
    },
    reset: (reason) => io(() => memory.reset(reason))
  }
  const run: RunningCollection = {
    state: 'running',
    reads: [],
    step() {
      const perform = pending
      pending = undefined
      perform?.()
    },
    crash() {
      writePart()
      pending = undefined
      run.state = 'failed'
    }
  }
  startTask(
    collectTrees(
      { retained, isDamaged, released: released.map(({ root }) => root) },
      { blocks, index, limits, onImpossibleCount }
    ),
    () => {
      for (const one of released) name.released.delete(one)
      run.state = 'done'
    },
    (error) => {
      if (!CairnError.is(error) && !(error instanceof DamagedIndexError)) throw error
      run.state = 'failed'
    }
  )
  return run
}

export function collectNow(world: CollectorWorld, name: CollectedName, index = createMemoryIndex()) {
  const run = startCollection(world, name, index)
  while (run.state === 'running') run.step()
  return run
}

/** A retained block without a live claim. A damaged name need not retain what is below a lost block. */
export function findUnclaimed({ graph, lost }: CollectorWorld, name: CollectedName): BlockKey | undefined {
  const needed = markBlocks(graph, name.retained, name.isDamaged ? lost : undefined)
  return [...needed].find((key) => name.claims.get(key)?.live !== true && !lost.has(key))
}

export function findLeaked({ graph }: CollectorWorld, name: CollectedName): BlockKey | undefined {
  const needed = markBlocks(graph, name.retained)
  return [...name.claims].find(([key, { live }]) => live && !needed.has(key))?.[0]
}

/** Fails the run. No simulated fault changes a count unnoticed, so the collector has miscounted. */
export function onImpossibleCount(reason: string): never {
  throw new RangeError(reason)
}
