/**
 * Tombstoning of released trees: a depth-first walk that stops at referenced nodes, and writes tombstones for
 * the unreferenced blocks. A node's tombstone is written after those below it, and the roots come last. So
 * any node can resume an interrupted walk, even after the tombstoned blocks were deleted.
 */
import type { BlockKey } from '../base/block.ts'
import { CairnError } from '../base/errors.ts'
import { createLru, type Lru } from '../base/lru.ts'
import type { Task } from '../base/task.ts'
import { blockIdOf, idOf, RAW_CODEC } from './ids.ts'
import { type BlockLink, type ClaimedBlocks, type CollectorLimits, slices } from './ports.ts'
import { isGone } from './reference-counts.ts'

/** Bounds the recursion. The blocks of a deeper DAG cannot be claimed. */
const DEPTH_MAX = 1_200
/** A subtree of this many blocks is remembered beyond its window, so that it is not walked once per link. */
const LARGE_SUBTREE_BLOCKS = 64
/** About 10 MB. */
const LARGE_SUBTREES_MAX = 65_536
/** The walk passes over this many unreadable nodes. More suggest an outage, in which each read is slow. */
const UNREADABLE_MAX = 256
/** Remembered failures: those of the unreadable nodes and of their ancestors. Others are walked again. */
const FAILED_MAX = 65_536

export interface TombstoneWalk {
  readonly blocks: ClaimedBlocks
  readonly limits: CollectorLimits
  /** Those of these ids that a retained root references. */
  referenced(ids: readonly string[]): Task<ReadonlySet<string>>
  /** Reports the blocks found so far, and at the end the tombstones written `of` all. */
  onProgress?: ((progress: { blocks: number; of?: number }) => void) | undefined
}

interface Walk extends TombstoneWalk {
  readonly roots: ReadonlySet<BlockKey>
  /** The blocks that await their tombstones, each with its height above the leaves. */
  readonly window: Map<BlockKey, number>
  /** The heights of the nodes that were finished in this window, by node id. */
  readonly finished: Map<string, number>
  readonly largeSubtrees: Lru<string, number>
  /** The nodes that have an unreadable node below them, or are unreadable themselves, by node id. */
  readonly failed: Map<string, CairnError>
  unreadable: number
  /** Links followed, which measures the size of subtrees. */
  steps: number
  written: number
}

/** A node that has been read, with the ids among its own and its links' that are referenced. */
interface Fetched {
  readonly node: BlockLink
  readonly links: readonly BlockLink[] | CairnError
  readonly retained: ReadonlySet<string>
}

/** @throws CairnError of the first unreadable node, after everything that can be read was tombstoned */
export function* tombstoneTrees(roots: readonly BlockLink[], options: TombstoneWalk): Task<void> {
  const state: Walk = {
    ...options,
    roots: new Set(roots.map(({ key }) => key)),
    window: new Map(),
    finished: new Map(),
    largeSubtrees: createLru({ max: LARGE_SUBTREES_MAX }),
    failed: new Map(),
    unreadable: 0,
    steps: 0,
    written: 0
  }
  const tombstoned = new Set<BlockKey>()
  const failures = new Map<BlockKey, CairnError>()
  for (const some of slices(roots, state.limits.readNodes)) {
    const retained = yield* state.referenced(some.flatMap((root) => [idOf(root), blockIdOf(root.key)]))
    for (const { key } of some) if (!retained.has(blockIdOf(key))) tombstoned.add(key)
    for (const root of yield* fetchNodes(state, unreferencedNodes(some, retained))) {
      const result = yield* visit(state, root, 0)
      if (CairnError.is(result)) failures.set(root.node.key, result)
    }
  }
  for (const key of tombstoned) if (!failures.has(key)) state.window.set(key, Number.MAX_SAFE_INTEGER)
  yield* writeWindow(state, state.written + state.window.size)
  for (const error of failures.values()) throw error
}

function unreferencedNodes(links: readonly BlockLink[], retained: ReadonlySet<string>): BlockLink[] {
  return links.filter((link) => link.codec !== RAW_CODEC && !retained.has(idOf(link)))
}

function heightOf({ finished, largeSubtrees }: Walk, node: BlockLink): number | undefined {
  const id = idOf(node)
  return finished.get(id) ?? largeSubtrees.get(id)
}

/** Reads those of these nodes that are not finished. */
function* fetchNodes(state: Walk, candidates: readonly BlockLink[]): Task<Fetched[]> {
  const nodes = candidates.filter((node) => heightOf(state, node) === undefined)
  if (nodes.length === 0) return []
  const read = yield* state.blocks.links(nodes)
  const ids = new Set(nodes.map(({ key }) => blockIdOf(key)))
  for (const links of read) if (!CairnError.is(links)) for (const link of links) ids.add(idOf(link))
  const retained = yield* state.referenced([...ids])
  return read.map((links, i) => ({ node: nodes[i] as BlockLink, links, retained }))
}

/** Adds the unreferenced blocks of a subtree to the window. Returns its height, or why it is unreadable. */
function* visit(state: Walk, fetched: Fetched, depth: number): Task<number | CairnError> {
  const { node, retained } = fetched
  const known = heightOf(state, node) ?? state.failed.get(idOf(node))
  if (known !== undefined) return known
  const links = depth < DEPTH_MAX ? yield* claimedLinks(state, fetched) : []
  if (CairnError.is(links)) {
    state.unreadable++
    return fail(state, node, links)
  }
  const stepsBefore = state.steps
  state.steps += links.length
  let height = 1
  let failure: CairnError | undefined
  for (const { key, codec } of links) {
    if (codec === RAW_CODEC && !retained.has(blockIdOf(key))) addToWindow(state, key, 0)
  }
  for (const children of slices(unreferencedNodes(links, retained), state.limits.readNodes)) {
    for (const child of children) height = Math.max(height, 1 + (heightOf(state, child) ?? 0))
    for (const child of yield* fetchNodes(state, children)) {
      const below = yield* visit(state, child, depth + 1)
      if (!CairnError.is(below)) height = Math.max(height, 1 + below)
      else if (state.unreadable >= UNREADABLE_MAX) return below
      else failure ??= below
    }
  }
  // The node stays claimed, so that a later walk finds the unreadable one again.
  if (failure !== undefined) return fail(state, node, failure)
  if (!retained.has(blockIdOf(node.key))) addToWindow(state, node.key, height)
  // The tombstone of a root waits for the end, so its parents need only follow its children.
  if (state.roots.has(node.key)) height--
  state.finished.set(idOf(node), height)
  if (state.steps - stepsBefore >= LARGE_SUBTREE_BLOCKS) state.largeSubtrees.set(idOf(node), height)
  state.onProgress?.({ blocks: state.written + state.window.size })
  if (Math.max(state.window.size, state.finished.size) >= state.limits.windowBlocks) yield* writeWindow(state)
  return height
}

function fail({ failed }: Walk, node: BlockLink, error: CairnError): CairnError {
  if (failed.size < FAILED_MAX) failed.set(idOf(node), error)
  return error
}

/** The links below which claims may be left, or the read's error if the node may become readable */
function* claimedLinks({ blocks }: Walk, { node, links }: Fetched): Task<Fetched['links']> {
  if (!CairnError.is(links)) return links
  // No claim was made through a malformed node of a failed proposal.
  return links.code === 'BAD_DAG' || (yield* isGone(blocks, node, links)) ? [] : links
}

function addToWindow({ roots, window }: Walk, key: BlockKey, height: number): void {
  if (!roots.has(key)) window.set(key, Math.max(height, window.get(key) ?? 0))
}

/** Each height goes in key order, so that a batch changes few slots for anti-entropy to compare. */
function* writeWindow(state: Walk, total?: number): Task<void> {
  const levels = new Map<number, BlockKey[]>()
  for (const [key, height] of state.window) {
    levels.getOrInsert(height, []).push(key)
  }
  state.window.clear()
  state.finished.clear()
  for (const [, keys] of [...levels].sort(([a], [b]) => a - b)) {
    for (const batch of slices(keys.sort(), state.limits.batchBlocks)) {
      yield* state.blocks.tombstone(batch)
      state.written += batch.length
      if (total !== undefined) state.onProgress?.({ blocks: state.written, of: total })
    }
  }
}
