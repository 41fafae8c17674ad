/** The collector: ends a claimant's claims on released trees, except on the blocks that it still retains. */
import type { BlockKey } from '../base/block.ts'
import { CairnError } from '../base/errors.ts'
import type { Task } from '../base/task.ts'
import { RAW_CODEC } from './ids.ts'
import {
  type BlockLink,
  type ClaimedBlocks,
  COLLECTOR_LIMITS,
  type CollectorLimits,
  DamagedIndexError,
  ImpossibleCountError,
  type ReferenceIndex,
  slices
} from './ports.ts'
import { type Counting, countReferences, referenced } from './reference-counts.ts'
import { type TombstoneWalk, tombstoneTrees } from './tombstone-walk.ts'

export interface TreeCollection {
  /** Oldest first, because the root of a bucket often links to the root before it. */
  readonly released: readonly BlockLink[]
  /**
   * Released trees whose tombstones prove nothing. They were retained after another node had tombstoned them,
   * so later collections have passed over the blocks that they share.
   */
  readonly unfinished?: readonly BlockLink[] | undefined
  /** The blocks of an abandoned upload. They may not form a tree, so their links are not followed. */
  readonly abandoned?: readonly BlockKey[] | undefined
  readonly retained: readonly BlockLink[]
  /**
   * The root that a later collection releases. The blocks that it shares with `released` are left to that
   * one, which would otherwise end their claims a second time.
   */
  readonly next?: BlockLink | undefined
  /** Whether the name is marked as damaged. Only then may the retained trees lack blocks. */
  readonly isDamaged: boolean
}

export interface CollectorPorts extends Pick<TombstoneWalk, 'onProgress'> {
  readonly blocks: ClaimedBlocks
  /** For this collection alone while it runs. It is not touched if nothing is retained. */
  readonly index: ReferenceIndex
  readonly limits?: CollectorLimits
  /** The index is rebuilt, but the caller must check what earlier collections have released. */
  onImpossibleCount?(reason: string): void
}

/** @throws CairnError while blocks or their holders are offline. Any node can then repeat the collection. */
export function* collectTrees(collection: TreeCollection, ports: CollectorPorts): Task<void> {
  try {
    yield* countAndTombstone(collection, ports)
  } catch (error) {
    if (!(error instanceof DamagedIndexError)) throw error
    if (error instanceof ImpossibleCountError) ports.onImpossibleCount?.(error.message)
    yield* ports.index.reset(error.message)
    yield* countAndTombstone(collection, ports)
  }
}

function* countAndTombstone(
  { released, unfinished = [], abandoned = [], retained, next, isDamaged }: TreeCollection,
  { blocks, index, limits = COLLECTOR_LIMITS, onProgress }: CollectorPorts
): Task<void> {
  const roots: BlockLink[] = [...abandoned.map((key) => ({ key, codec: RAW_CODEC })), ...unfinished]
  const listed = new Set(unfinished.map(({ key }) => key))
  // A root that was logged at two sequences waits for the later. Counting for it now would free nothing.
  const due = released.filter(({ key }) => key !== next?.key && !listed.has(key))
  // The tombstone of a root means that its tree is finished.
  for (const some of slices(due, limits.readNodes)) {
    const areFinished = yield* blocks.areTombstoned(some.map(({ key }) => key))
    roots.push(...some.filter((_, i) => !areFinished[i]))
  }
  if (roots.length === 0) return
  const counting = { blocks, limits, isDamaged }
  const known = retained.length > 0 ? yield* countRetained(index, { retained, next }, counting) : undefined
  yield* tombstoneTrees(roots, {
    blocks,
    limits,
    onProgress,
    *referenced(ids) {
      return known === undefined ? new Set() : yield* referenced(index, ids, known)
    }
  })
}

function* countRetained(
  index: ReferenceIndex,
  { retained, next }: Pick<TreeCollection, 'retained' | 'next'>,
  counting: Counting
): Task<Set<string>> {
  try {
    if (next !== undefined) return yield* countReferences(index, [...retained, next], counting)
  } catch (error) {
    // It may be the root of a failed proposal, and lack blocks for good.
    if (!CairnError.is(error)) throw error
  }
  return yield* countReferences(index, retained, counting)
}
