/**
 * Tombstone writer: ends the claims on a tree, leaves first and the root last, so that another node can
 * resume and an ended root means a finished tree. Leaves, and then their parents, go in slot order, so that
 * each batch changes few slots for anti-entropy to compare.
 */

import { join } from 'node:path'
import { keyOf } from '@cairn/blocks'
import { type BlockKey, CairnError, claimantOf, type HeldClaim, type TreeClaims } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { OnWork } from '../api/node.ts'
import { openSpool, type Spool } from '../base/spool.ts'
import { isLeaf, NOTHING } from '../blocks/dag.ts'
import { knownClaims } from '../blocks/known-claims.ts'
import { isOutOfSpace } from '../blocks/slot-summaries.ts'
import type { Shell } from '../shell/shell.ts'
import { createFound, type Found, findBelow, uploadFor } from './trees.ts'

type TombstonesDeps = Pick<
  Shell,
  | 'id'
  | 'network'
  | 'crypto'
  | 'claimer'
  | 'core'
  | 'store'
  | 'transport'
  | 'rpcHandlers'
  | 'uploads'
  | 'reads'
  | 'damage'
  | 'events'
  | 'trusted'
  | 'dispatch'
  | 'changed'
  | 'during'
  | 'usable'
  | 'nameOf'
  | 'log'
>

/** Most blocks that a ref may retain for its earlier roots to be collected: about 80 MB of memory. */
const KEPT_MAX = 2_000_000

/**
 * Share of the time that walks may take. Each collection first walks all that the ref retains, however little
 * ends, so pending tombstones wait and go together.
 */
const SHARE_OF_TIME = 1 / 20
/** Tombstones per batch. Signing them blocks the event loop for about 50 ms. */
const BATCH_BLOCKS = 1_024
/** Maximum refs whose last walk is remembered. */
const WALKS_MAX = 1_000

export interface TombstoneWriter {
  /**
   * Ends the claims, one tree at a time. Reports the number of blocks found, then the number of claims ended.
   * @throws NO_PROVIDER, TOO_FEW_REPLICAS while nodes are offline
   */
  end(claims: TreeClaims, onProgress?: OnWork): Promise<void>
  /** Whether the ref's last walk is long enough ago, or was short. */
  isDue(id: string): boolean
}

export function createTombstoneWriter(shell: () => TombstonesDeps, home: string): TombstoneWriter {
  let spools = 0
  const notBeforeMs = new Map<string, number>()
  const end = async (claims: TreeClaims, onProgress?: OnWork): Promise<void> => {
    const open: CID[] = []
    for (const root of claims.roots.map((bytes) => CID.decode(bytes))) {
      if (!(await hasEnded(shell(), claims, root))) open.push(root)
    }
    if (open.length === 0) return
    const keep = createFound()
    for (const root of claims.except) await addKept(shell(), CID.decode(root), keep)
    for (const root of open) {
      const path = join(home, 'refs', `${claims.id.slice(0, 32)}.${spools++}`)
      const ends = {
        leaves: openSpool(`${path}.leaves.ending`),
        twigs: openSpool(`${path}.twigs.ending`),
        nodes: openSpool(`${path}.ending`)
      }
      try {
        await endBelow(shell(), claims, { root, keep, ends, onProgress })
      } finally {
        await Promise.all(Object.values(ends).map((spool) => spool.close()))
      }
    }
  }
  return {
    async end(claims, onProgress) {
      const startedMs = performance.now()
      try {
        await end(claims, onProgress)
      } finally {
        const endedMs = performance.now()
        notBeforeMs.delete(claims.id)
        notBeforeMs.set(claims.id, endedMs + (endedMs - startedMs) / SHARE_OF_TIME)
        if (notBeforeMs.size > WALKS_MAX) notBeforeMs.delete([...notBeforeMs.keys()][0] as string)
      }
    },
    isDue: (id) => performance.now() >= (notBeforeMs.get(id) ?? 0) || isOutOfSpace(shell().store.usage())
  }
}

/**
 * Marks all blocks below a retained root. It must find every one, because an unmarked block would be
 * released.
 */
async function addKept(shell: TombstonesDeps, root: CID, keep: Found): Promise<void> {
  for await (const _ of findBelow(root, keep, (cid) => shell.reads.get(cid))) {
    if (keep.blocks.size <= KEPT_MAX) continue
    throw new CairnError(
      'TOO_LARGE',
      `${root} has over ${KEPT_MAX} blocks: its earlier versions are not collected`
    )
  }
}

/** The blocks whose claims are to end: the leaves and their ancestors. */
interface Ends {
  leaves: Spool
  twigs: Spool
  /** All other inner nodes, and the root. */
  nodes: Spool
}

/**
 * Yields the batches of tombstones in order. The last leaves share a batch with their ancestors if those are
 * few. The root is alone in the last batch, because nobody looks below an ended root.
 */
async function* inTurn({ leaves, twigs, nodes }: Ends): AsyncGenerator<BlockKey[], void> {
  let next: BlockKey[] = []
  for (const list of [leaves.sorted(BATCH_BLOCKS), twigs.sorted(BATCH_BLOCKS), nodes.backwards()]) {
    for await (const keys of list) {
      if (next.length > 0 && next.length + keys.length > BATCH_BLOCKS) {
        yield next
        next = []
      }
      next = [...next, ...keys]
    }
  }
  const root = next.pop()
  if (next.length > 0) yield next
  if (root !== undefined) yield [root]
}

async function endBelow(
  shell: TombstonesDeps,
  claims: TreeClaims,
  { root, keep, ends, onProgress }: { root: CID; keep: Found; ends: Ends; onProgress?: OnWork | undefined }
): Promise<void> {
  const get = async (cid: CID): Promise<Uint8Array> => {
    try {
      return await shell.reads.get(cid)
    } catch (error) {
      if (!CairnError.is(error, 'NO_PROVIDER') || !(await hasEnded(shell, claims, cid))) throw error
      return NOTHING // its descendants ended before it
    }
  }
  let blocks = 0
  let ended = 0
  // A block that two roots share is found, and ended, only once.
  for await (const { cids, isTwig } of findBelow(root, keep, get)) {
    const nodes = isTwig && blocks > 0 ? ends.twigs : ends.nodes // the root is found first, and ends last
    for (const cid of cids) await (isLeaf(cid) ? ends.leaves : nodes).add(cid)
    blocks += cids.length
    onProgress?.({ blocks })
  }
  const { kind, id, sequence, live, replicas } = claims
  const claim = { kind, id, sequence, live, by: shell.claimer }
  for await (const keys of inTurn(ends)) {
    await shell.uploads.claim(uploadFor(claims), keys, { replicas, ack: 'quorum', claim })
    ended += keys.length
    onProgress?.({ blocks: ended, of: blocks })
  }
}

/** Whether one of the block's holders knows that the ref's claim on it has ended. */
async function hasEnded(
  shell: TombstonesDeps,
  { kind, id, replicas }: TreeClaims,
  cid: CID
): Promise<boolean> {
  const key = keyOf(cid)
  const claimant = claimantOf({ kind, owner: shell.claimer.id, id }, shell.crypto.sha256)
  let last: HeldClaim | undefined
  for await (const claims of knownClaims(shell, key, replicas)) {
    for (const claim of claims) {
      if (claim.claimant === claimant && claim.sequence >= (last?.sequence ?? 0)) last = claim
    }
    if (last !== undefined) break
  }
  return last?.live === false
}
