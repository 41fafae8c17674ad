/**
 * A bucket in the collector's world: its records, and nodes that log roots, journal uploads and collect. All
 * decisions are the core's plans and its rules of the collection horizon.
 */
import {
  type BlockKey,
  type BlockLink,
  claimSequence,
  claimsToAbandon,
  claimsToEnd,
  createMemoryIndex,
  fromHex,
  isAboveHorizon,
  isHorizonIdle,
  type LoggedRoot,
  type MemoryIndex,
  type RefRecord,
  retainedTrees,
  rootsAboveHorizon,
  type TreeClaims,
  toHex,
  uploadToAbandon,
  withRaisedHorizon,
  withTrailingHorizon
} from '@cairn/core'
import { addNode, DAG_PB, leafOf, markBlocks } from './block-graph.ts'
import {
  type CollectedName,
  type CollectorWorld,
  createCollectorWorld,
  type RunningCollection,
  startCollection,
  writeClaims
} from './collector-world.ts'
import { claimerAt } from './ref-claims.ts'

export const WINDOW_MS = 1_000
/** Fewer than in a real record, so that roots leave the history before the horizon has passed them. */
const HISTORY = 3
const CLAIMER = claimerAt(0)

export interface Journal {
  readonly sequence: number
  readonly blocks: readonly BlockKey[]
}

export interface BucketNode {
  index: MemoryIndex
  logged: LoggedRoot[]
  /** The journals of uploads that were abandoned. */
  readonly journals: Set<Journal>
  run: RunningCollection | undefined
  skewMs: number
}

export interface BucketWorld extends CollectorWorld {
  readonly name: CollectedName
  readonly nodes: readonly BucketNode[]
  /** The latest is last. */
  readonly records: RefRecord[]
  forks: RefRecord[]
  files: readonly BlockLink[]
  nowMs: number
}

export function createBucketWorld(seed: number): BucketWorld {
  const base = createCollectorWorld(seed, 1, false)
  const nodes = Array.from({ length: 3 }, (): BucketNode => {
    return { index: createMemoryIndex(), logged: [], journals: new Set(), run: undefined, skewMs: 0 }
  })
  const name = base.names[0] as CollectedName
  const world: BucketWorld = {
    ...base,
    name,
    nodes,
    records: [],
    forks: [],
    files: [],
    nowMs: 10 * WINDOW_MS
  }
  commit(world, nodes[0] as BucketNode, { files: [], metadata: {} })
  return world
}

export const latest = ({ records }: BucketWorld) => records.at(-1) as RefRecord

export function metadataOf({ metadata }: RefRecord): Record<string, string> {
  return Object.fromEntries(metadata.map(({ key, value }) => [key, value]))
}

const linkOf = (root: Uint8Array): BlockLink => ({ key: toHex(root) as BlockKey, codec: DAG_PB })
const clockOf = ({ nowMs }: BucketWorld, { skewMs }: BucketNode) => ({
  nowMs: nowMs + skewMs,
  windowMs: WINDOW_MS
})

interface Commit {
  /** Omitted, the root stays the same. */
  readonly files?: readonly BlockLink[] | 'removed'
  readonly metadata: Readonly<Record<string, string>>
  /** A new file that is claimed already. */
  readonly claimed?: BlockLink | undefined
  readonly isRecovery?: boolean
}

/** Claims what the next record adds, and commits it. */
export function commit(world: BucketWorld, node: BucketNode, next: Commit): void {
  const { graph, name, records } = world
  const { files, metadata, claimed, isRecovery = false } = next
  const last = records.at(-1)
  const { key: hash } = leafOf(`record ${records.length}`)
  const tree = typeof files === 'object' ? addNode(graph, [leafOf(hash), ...files]) : undefined
  const record = {
    ...{ id: 'bucket', owner: CLAIMER.id, hash: hash.slice(4), predecessors: last ? [last.hash] : [] },
    ...{ epoch: (last?.epoch ?? 0) + Number(isRecovery), sequence: records.length + 1 },
    root: files === undefined ? last?.root : tree && fromHex(tree.key),
    history: last ? [{ sequence: last.sequence, root: last.root }, ...last.history].slice(0, HISTORY) : [],
    metadata: Object.entries(metadata).map(([key, value]) => ({ key, value })),
    ...{ keep: 0, replicas: 3, lifetimeMs: 0 }
  } as RefRecord
  if (tree !== undefined) {
    const sequence = claimSequence(record)
    const known = markBlocks(graph, [...world.files, ...(claimed ? [claimed] : [])])
    const added = [...markBlocks(graph, [tree])].filter((key) => isRecovery || !known.has(key))
    node.logged.push({ root: fromHex(tree.key), sequence, replicas: 3 })
    writeClaims(name, added, sequence, true)
  }
  records.push(record)
  if (files !== undefined) world.files = files === 'removed' ? [] : files
  name.retained = [record, ...world.forks].flatMap((one) => retainedTrees(one, CLAIMER)).map(linkOf)
}

/** Commits as a bucket leader does. Returns whether it relied on the upload's claims. */
export function commitFiles(
  world: BucketWorld,
  node: BucketNode,
  files: readonly BlockLink[],
  upload?: { file: BlockLink; sequence: number }
): boolean {
  const from = latest(world)
  const claimed = upload && isAboveHorizon(from, upload.sequence) ? upload.file : undefined
  const clock = { ...clockOf(world, node), hasUploads: upload !== undefined }
  commit(world, node, { files, claimed, metadata: withTrailingHorizon(from, metadataOf(from), clock) })
  return claimed !== undefined
}

function raiseHorizon(world: BucketWorld, node: BucketNode, sequence: number): void {
  const from = latest(world)
  commit(world, node, {
    metadata: withRaisedHorizon(from, metadataOf(from), { ...clockOf(world, node), sequence })
  })
}

function start(world: BucketWorld, node: BucketNode, claims: TreeClaims, onDone: () => void): void {
  const { sequence, roots, except, blocks: abandoned, next } = claims
  const trees = { released: roots.map(linkOf), retained: except.map(linkOf), abandoned, isDamaged: false }
  node.run = startCollection(world, world.name, node.index, {
    ...trees,
    next: next && linkOf(next),
    sequence,
    onDone
  })
}

/** Starts to release the roots in the node's log and in the record's history. */
export function startRelease(world: BucketWorld, node: BucketNode): void {
  const { forks } = world
  const best = latest(world)
  node.logged.push(...rootsAboveHorizon(best))
  const { tombstones, remaining, isDeferred } = claimsToAbandon(CLAIMER, { best, forks }, node.logged)
  const released = new Set(node.logged.filter((one) => !remaining.includes(one)))
  const past = claimsToEnd(CLAIMER, best, false, forks).flatMap(({ roots }) => roots)
  start(world, node, { ...tombstones, roots: [...tombstones.roots, ...past.toReversed()] }, () => {
    node.logged = node.logged.filter((one) => !released.has(one))
    if (isDeferred && best === latest(world) && isHorizonIdle(best, clockOf(world, node)))
      raiseHorizon(world, node, claimSequence(best))
  })
}

/** Starts to end the claims of an abandoned upload, or else raises the horizon for that. */
export function startSweep(world: BucketWorld, node: BucketNode, journal: Journal): void {
  const tombstones = uploadToAbandon(CLAIMER, { best: latest(world), forks: world.forks }, journal)
  if (tombstones === undefined) raiseHorizon(world, node, journal.sequence)
  else start(world, node, tombstones, () => node.journals.delete(journal))
}

export function finishRun({ run }: BucketNode): void {
  while (run?.state === 'running') run.step()
}
