/** Experiments that compare the reference-counting collector with a brute-force mark. */
import { type BlockKey, createMemoryIndex, type MemoryIndex, pick } from '@cairn/core'
import { markBlocks } from './block-graph.ts'
import {
  type CollectedName,
  type CollectorWorld,
  collectNow,
  commitRoots,
  createCollectorWorld,
  findLeaked,
  findUnclaimed,
  nextRoot,
  type RunningCollection,
  startCollection
} from './collector-world.ts'

const ROUNDS = 150
const COLLECTORS = 3

/** One node's index of one name. */
interface Collector {
  readonly name: CollectedName
  index: MemoryIndex
  /** An earlier state of the index, as in a backup of the data directory. */
  snapshot: MemoryIndex
  run: RunningCollection | undefined
}

/**
 * Several nodes collect at once, for different records, while the names change. They crash, lose their
 * indexes or go back to earlier ones, and their I/O fails. Every third seed loses blocks, and every third has
 * files with the bytes of directories. Both can leak claims, so only the others are checked for leaks.
 */
export function collectorChaos(seed: number): string | undefined {
  const [losesBlocks, hasCopies] = [seed % 3 === 2, seed % 3 === 0]
  const world = createCollectorWorld(seed, losesBlocks ? 1 : 2, hasCopies)
  const { random, names } = world
  world.faultRate = 0.02
  const collectors = names.flatMap((name) =>
    Array.from({ length: COLLECTORS }, (): Collector => {
      return { name, index: createMemoryIndex(), snapshot: createMemoryIndex(), run: undefined }
    })
  )
  for (let round = 0; round < ROUNDS; round++) {
    const collector = collectors[pick(random, collectors.length)] as Collector
    const { name } = collector
    if (pick(random, 3) === 0) update(world, name)
    if (losesBlocks && pick(random, 8) === 0) changeDamage(world, name)
    advance(world, collector)
    const key = findUnclaimed(world, name)
    if (key !== undefined) return `round ${round}: the retained block ${key} has no claim`
  }
  world.faultRate = 0
  for (const { run } of collectors) if (run?.state === 'running') run.crash()
  if (losesBlocks) restoreBlocks(world, names[0] as CollectedName)
  for (const { name, index } of collectors) {
    const violation = finish(world, name, index, !losesBlocks && !hasCopies)
    if (violation !== undefined) return violation
  }
  return undefined
}

/** Retains up to two earlier roots. A fork is one more retained root, and a removed name has none. */
function update(world: CollectorWorld, name: CollectedName): void {
  const { random } = world
  const roots = (oneIn: number) => (pick(random, oneIn) === 0 ? [nextRoot(world, name, 2)] : [])
  const earlier = name.retained.slice(0, pick(random, 3))
  const retained = [nextRoot(world, name, 1 + pick(random, 4)), ...earlier, ...roots(8)]
  commitRoots(world, name, pick(random, 30) === 0 ? [] : retained, roots(4))
}

/** A block is lost with its claims. Later the name is marked as damaged, and then the block is put again. */
function changeDamage(world: CollectorWorld, name: CollectedName): void {
  const keys = [...markBlocks(world.graph, name.retained)]
  if (name.isDamaged) restoreBlocks(world, name)
  else if (world.lost.size > 0) name.isDamaged = true
  else if (keys.length > 0) {
    const key = keys[pick(world.random, keys.length)] as BlockKey
    world.lost.add(key)
    name.claims.delete(key)
  }
}

function restoreBlocks(world: CollectorWorld, name: CollectedName): void {
  name.isDamaged = true
  world.lost.clear()
  commitRoots(world, name, name.retained)
  name.isDamaged = false
}

function advance(world: CollectorWorld, collector: Collector): void {
  const { random } = world
  if (collector.run?.state !== 'running') {
    const fate = pick(random, 12)
    if (fate === 0) collector.index = createMemoryIndex()
    if (fate === 1) collector.index = createMemoryIndex(collector.snapshot.rows)
    collector.run = startCollection(world, collector.name, collector.index)
  }
  const { run } = collector
  for (let steps = pick(random, 150); steps > 0; steps--) run.step()
  if (pick(random, 6) === 0) collector.snapshot = createMemoryIndex(collector.index.rows)
  if (run.state === 'running' && pick(random, 4) === 0) run.crash()
}

/** Collects without faults. The claims must then be exact, and the index equal to one that is built anew. */
function finish(
  world: CollectorWorld,
  name: CollectedName,
  index: MemoryIndex,
  checksLeaks: boolean
): string | undefined {
  const rebuilt = createMemoryIndex()
  for (const one of [index, rebuilt]) {
    // A retained root is never finished, so releasing it brings the index up to date.
    for (const root of name.retained) name.released.add({ root })
    if (collectNow(world, name, one).state !== 'done') return 'a collection failed without a fault'
  }
  const [unclaimed, leaked] = [findUnclaimed(world, name), findLeaked(world, name)]
  if (unclaimed !== undefined) return `the retained block ${unclaimed} has no claim`
  if (checksLeaks && leaked !== undefined) return `the block ${leaked} stays claimed`
  const textOf = ({ rows }: MemoryIndex) => [...rows].map(String).sort().join(' ')
  const isSame = name.retained.length === 0 || textOf(index) === textOf(rebuilt)
  return isSame ? undefined : 'the index differs from a rebuilt one'
}

/** A name that was collected once, and has since had several updates and an abandoned proposal. */
function prepare(seed: number) {
  const world = createCollectorWorld(seed, 1, false)
  const [name] = world.names as [CollectedName]
  const index = createMemoryIndex()
  for (let i = 0; i < 2; i++) commitRoots(world, name, [nextRoot(world, name, 12)])
  collectNow(world, name, index)
  const before = markBlocks(world.graph, name.retained)
  const stale = createMemoryIndex(index.rows)
  for (let i = 0; i < 2; i++) commitRoots(world, name, [nextRoot(world, name, 3)], [nextRoot(world, name, 2)])
  return { world, name, index, stale, before }
}

/**
 * Crashes one collection after each of its steps in turn. It is finished by the same node, by one with a
 * stale index or by one with none, with or without another update in between.
 */
export function collectorCrashes(seed: number): string | undefined {
  for (let steps = 0, isRunning = true; isRunning; steps++) {
    for (let variant = 0; variant < 6; variant++) {
      const { world, name, index, stale, before } = prepare(seed)
      const run = startCollection(world, name, index)
      for (let i = 0; i < steps; i++) run.step()
      const after = markBlocks(world.graph, name.retained)
      const shared = run.reads.find((key) => before.has(key) && after.has(key))
      if (shared !== undefined) return `the unchanged node ${shared} was read`
      isRunning = run.state === 'running'
      if (isRunning) run.crash()
      if (variant >= 3) commitRoots(world, name, [nextRoot(world, name, 3)])
      const violation = finish(world, name, [index, stale][variant % 3] ?? createMemoryIndex(), true)
      if (violation !== undefined) return `crash after ${steps} steps, variant ${variant}: ${violation}`
    }
  }
  return undefined
}
