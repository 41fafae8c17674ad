/** The walk of the trees that a name retains, for the mark, the sweep and `fsck`. It reads no leaves. */
import { keyOf } from '@cairn/blocks'
import { type BlockKey, type CairnError, type Reach, sleepingBlockOf } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type FoundBlock, hex, type TreeWalkDeps, type VisitedSet, walkTrees } from '../blocks/tree-walk.ts'
import { reachesBelow } from '../claims/trees.ts'

/** Unreadable folders of one name after which its walk ends. Each costs a request to every node. */
const UNREADABLE_MAX = 4_096
/** The same including those on sleepers, which are a tenth of all folders on an ordinary night. */
export const SLEEPING_MAX = 131_072

export interface RetainedWalk {
  readonly shell: TreeWalkDeps
  readonly signal: AbortSignal
  /** The visited nodes. Their entries begin with the generation, in eight digits. */
  readonly visited: VisitedSet
  /** Walks of one generation skip each other's nodes. Raised when those must be visited again. */
  generation: number
}

/** Roots by their reach, the strictest first. */
export type Trees = readonly (readonly [Reach, readonly CID[]])[]

export interface UnreadableFolder {
  readonly cid: CID
  readonly reach: Reach
  readonly error: CairnError
}

/** Passes the blocks to `visit`, some at a time. @throws the read error of one folder too many */
export async function walkRetained(
  { shell, signal, visited, generation }: RetainedWalk,
  trees: Trees,
  visit: (blocks: readonly FoundBlock[], reachOf: (key: BlockKey) => Reach) => void | Promise<void>
): Promise<UnreadableFolder[]> {
  const unreadable: UnreadableFolder[] = []
  for (const [reach, roots] of trees) {
    if (roots.length === 0) continue
    const reachOf = reachesBelow(reach, roots)
    let missing = 0
    // A fork may lack blocks, so other names must not rely on its walk.
    const prefix = hex(generation, 8) + hex(reach === 'fork' ? 1 : 0)
    for await (const blocks of walkTrees({ reads: shell.reads.uncached }, roots, {
      visited,
      prefix,
      signal
    })) {
      for (const { cid, readError: error } of blocks) {
        if (error === undefined) continue
        if (sleepingBlockOf(error) === undefined && ++missing > UNREADABLE_MAX) throw error
        if (unreadable.length >= SLEEPING_MAX) throw error
        unreadable.push({ cid, reach: reachOf(keyOf(cid)), error })
      }
      await visit(blocks, reachOf)
    }
  }
  return unreadable
}
