/**
 * Tombstone writer: ends the claims on some trees, leaves first and the roots last, so that another node can
 * resume and an ended root means a finished tree. The trees share their batches, because a busy bucket leaves
 * thousands of small ones. Leaves, and then their parents, go in slot order, so that each batch changes few
 * slots for anti-entropy to compare.
 */

import { join } from 'node:path'
import { keyOf } from '@cairn/blocks'
import {
  type BlockKey,
  bestRef,
  CairnError,
  claimantOf,
  createLru,
  type HeldClaim,
  isDamaged,
  type TreeClaims
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { OnWork } from '../api/node.ts'
import { openSpool, type Spool } from '../base/spool.ts'
import { isLeaf, NOTHING } from '../blocks/dag.ts'
import { knownClaims } from '../blocks/known-claims.ts'
import { isLost } from '../blocks/lost-blocks.ts'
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
  | 'uploads'
  | 'reads'
  | 'trusted'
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
/** Blocks of one tree that wait in memory until all of it has been read. */
const SMALL_TREE_BLOCKS = 4_096
/** Maximum refs whose last walk is remembered. */
const WALKS_MAX = 1_000

export interface TombstoneWriter {
  /**
   * Ends the claims. Reports the number of blocks found, then the number of claims ended.
   * @throws NO_PROVIDER, TOO_FEW_REPLICAS while nodes are offline
   */
  end(claims: TreeClaims, onProgress?: OnWork): Promise<void>
  /** Whether the ref's last walk is over, and is long enough ago or was short. */
  isDue(id: string): boolean
}

export function createTombstoneWriter(shell: () => TombstonesDeps, home: string): TombstoneWriter {
  let spools = 0
  const notBeforeMs = createLru<string, number>({ max: WALKS_MAX })
  const walkKept = async ({ id, except }: TreeClaims): Promise<Found> => {
    const startedMs = performance.now()
    const retained = createFound()
    notBeforeMs.set(id, Number.POSITIVE_INFINITY) // a second walk would double the memory
    try {
      for (const root of except) await addKept(shell(), id, CID.decode(root), retained)
      return retained
    } finally {
      const finishedMs = performance.now()
      notBeforeMs.set(id, finishedMs + (finishedMs - startedMs) / SHARE_OF_TIME)
    }
  }
  return {
    async end(claims, onProgress) {
      const path = join(home, 'refs', `${claims.id.slice(0, 32)}.${spools++}`)
      const ends: Ends = {
        leaves: openSpool(`${path}.leaves.ending`),
        twigs: openSpool(`${path}.twigs.ending`),
        nodes: openSpool(`${path}.ending`),
        roots: [],
        count: 0
      }
      const failures: CairnError[] = []
      let retained: Found | undefined
      try {
        for (const root of claims.roots.map((bytes) => CID.decode(bytes))) {
          if (retained?.followed.has(root) || (await claimOn(shell(), claims, root))?.live === false) continue
          retained ??= await walkKept(claims)
          const failure = await gather(shell(), claims, { root, retained, ends, onProgress })
          if (failure !== undefined) failures.push(failure)
        }
        retained = undefined // frees its memory, since the rest may take minutes
        await writeTombstones(shell(), claims, ends, onProgress)
      } finally {
        await Promise.all([ends.leaves, ends.twigs, ends.nodes].map((spool) => spool.close()))
      }
      if (failures[0] !== undefined) throw failures[0]
    },
    isDue: (id) => performance.now() >= (notBeforeMs.peek(id) ?? 0) || isOutOfSpace(shell().store.usage())
  }
}

/**
 * Marks all blocks below a retained root. It must find every one, because an unmarked block would be
 * released. It passes a lost block only in a name whose damage the user has confirmed.
 */
async function addKept(shell: TombstonesDeps, id: string, root: CID, retained: Found): Promise<void> {
  const get = (cid: CID) =>
    shell.reads.get(cid).catch(async (error: unknown) => {
      const best = bestRef(shell.core.refs, id)
      if (best && isDamaged(best) && isAllOnline(shell) && (await isLost(shell, cid, error))) return NOTHING
      throw error
    })
  for await (const _ of findBelow(root, retained, get)) {
    if (retained.blocks.size <= KEPT_MAX) continue
    throw new CairnError(
      'TOO_LARGE',
      `${root} has over ${KEPT_MAX} blocks: its earlier versions are not collected`
    )
  }
}

/** The blocks whose claims are to end: the leaves and their ancestors. */
interface Ends {
  readonly leaves: Spool
  readonly twigs: Spool
  /** All other inner nodes. */
  readonly nodes: Spool
  readonly roots: BlockKey[]
  count: number
}

/**
 * Yields the batches of tombstones in order. The last leaves share a batch with their ancestors if those are
 * few. The roots have the last batches to themselves, because nobody looks below an ended root.
 */
async function* inDeletionOrder({ leaves, twigs, nodes, roots }: Ends): AsyncGenerator<BlockKey[], void> {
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
  if (next.length > 0) yield next
  for (let at = 0; at < roots.length; at += BATCH_BLOCKS) yield roots.slice(at, at + BATCH_BLOCKS)
}

/**
 * Adds the blocks below a root to `ends`. If a small tree is unreadable, it adds none and returns the error,
 * so that the other trees still end.
 */
async function gather(
  shell: TombstonesDeps,
  claims: TreeClaims,
  {
    root,
    retained,
    ends,
    onProgress
  }: { root: CID; retained: Found; ends: Ends; onProgress?: OnWork | undefined }
): Promise<CairnError | undefined> {
  const get = async (cid: CID): Promise<Uint8Array> => {
    try {
      return await shell.reads.get(cid)
    } catch (error) {
      if (!CairnError.is(error, 'NO_PROVIDER')) throw error
      const claim = await claimOn(shell, claims, cid)
      if (claim?.live === false) return NOTHING // its descendants ended before it
      if (claim !== undefined || !isAllOnline(shell)) throw error
      // The root of a proposal whose blocks were never stored, or a lost block.
      if (cid.equals(root) || (await isLost(shell, cid, error))) return NOTHING
      throw error
    }
  }
  const found: { cid: CID; isTwig: boolean }[] = []
  const countBefore = ends.count
  const spool = async (): Promise<void> => {
    for (const { cid, isTwig } of found.splice(0)) {
      if (cid.equals(root)) ends.roots.push(keyOf(cid))
      else await (isLeaf(cid) ? ends.leaves : isTwig ? ends.twigs : ends.nodes).add(cid)
      ends.count++
    }
  }
  try {
    // A block that two roots share is found, and ended, only once.
    for await (const { cids, isTwig } of findBelow(root, retained, get)) {
      for (const cid of cids) found.push({ cid, isTwig })
      if (found.length >= SMALL_TREE_BLOCKS) await spool()
      onProgress?.({ blocks: ends.count + found.length })
    }
  } catch (error) {
    if (!CairnError.is(error, 'NO_PROVIDER') || ends.count > countBefore) throw error
    return error
  }
  await spool()
  return undefined
}

async function writeTombstones(
  shell: TombstonesDeps,
  claims: TreeClaims,
  ends: Ends,
  onProgress: OnWork | undefined
): Promise<void> {
  const { kind, id, sequence, live, replicas } = claims
  const claim = { kind, id, sequence, live, by: shell.claimer }
  let written = 0
  for await (const keys of inDeletionOrder(ends)) {
    await shell.uploads.claim(uploadFor(claims), keys, { replicas, ack: 'quorum', claim })
    written += keys.length
    onProgress?.({ blocks: written, of: ends.count })
  }
}

/** False in a network without a roster, where that cannot be known. */
function isAllOnline({ core: { refs, holders } }: TombstonesDeps): boolean {
  return (
    refs.roster !== undefined && [...refs.roster.nodes.keys()].every((id) => holders.standing.get(id)?.online)
  )
}

/** The ref's latest claim on a block, according to the first holder that knows one. */
async function claimOn(
  shell: TombstonesDeps,
  { kind, id, replicas }: TreeClaims,
  cid: CID
): Promise<HeldClaim | undefined> {
  const claimant = claimantOf({ kind, owner: shell.claimer.id, id }, shell.crypto.sha256)
  let last: HeldClaim | undefined
  for await (const claims of knownClaims(shell, keyOf(cid), replicas)) {
    for (const claim of claims) {
      if (claim.claimant === claimant && claim.sequence >= (last?.sequence ?? 0)) last = claim
    }
    if (last !== undefined) break
  }
  return last
}
