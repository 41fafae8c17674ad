/**
 * Membership of blocks in a link. A link's DAG is walked only as far as the requested block, and what the
 * walk has seen is cached, so a download reads each interior block once.
 */
import { dagNodes, type GetBlock, keyOf } from '@cairn/blocks'
import { CairnError, createLru } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** Limit on the cached blocks of all links. Each takes about 100 bytes. */
const BLOCKS_MAX = 500_000
/** What a paused walk weighs with its read-ahead, in blocks. It limits the cache to 50 links. */
const WALK_WEIGHT = 10_000

interface Walk {
  readonly seen: Set<string>
  readonly nodes: ReturnType<typeof dagNodes>
  /** The step in progress, which concurrent requests share. It resolves with false at the end. */
  step: Promise<boolean> | undefined
}

/** The result tells whether a block is below a root. @throws CairnError TOO_LARGE, NO_PROVIDER */
export function createLinkBlocks(
  getBlock: GetBlock
): (root: CID, block: CID, signal: AbortSignal) => Promise<boolean> {
  const walks = createLru<string, Walk>({ max: BLOCKS_MAX, weigh: ({ seen }) => seen.size + WALK_WEIGHT })
  const advance = async (key: string, walk: Walk): Promise<boolean> => {
    try {
      const next = await walk.nodes.next()
      if (next.done) return false
      for (const cid of [next.value.cid, ...next.value.leaves]) walk.seen.add(keyOf(cid))
      if (walk.seen.size + WALK_WEIGHT > BLOCKS_MAX)
        throw new CairnError('TOO_LARGE', 'this link has too many blocks', {
          hint: 'ask for links to its parts'
        })
      walks.set(key, walk)
      walk.step = undefined
      return true
    } catch (error) {
      walks.delete(key) // the next request starts again
      throw error
    }
  }
  return async (root, block, signal) => {
    const key = keyOf(root)
    const walk = walks.get(key) ?? { seen: new Set(), nodes: dagNodes(root, getBlock), step: undefined }
    walks.set(key, walk)
    while (!walk.seen.has(keyOf(block))) {
      signal.throwIfAborted()
      walk.step ??= advance(key, walk)
      if (!(await walk.step)) return false
    }
    return true
  }
}
