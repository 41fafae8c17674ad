/** Claims on the blocks of whole trees, some of which may have lost blocks. */
import { keyOf } from '@cairn/blocks'
import { CairnError, equalBytes, type Holding, isUnreadable } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type CidSet, cidSet } from '../base/cid-set.ts'
import { makeClaims } from '../blocks/claim-versions.ts'
import { NOTHING } from '../blocks/dag.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { DirectUploads } from '../shell/direct-uploads.ts'
import type { Shell } from '../shell/shell.ts'
import type { Added, Pending } from '../shell/uploads.ts'
import { sharedBlocks } from './tree-diff.ts'
import { blocksBelow, uploadFor } from './trees.ts'

export interface DirectUploadsDeps {
  readonly claims: { readonly uploads: DirectUploads }
}

export type TreeClaimsDeps = DirectUploadsDeps &
  Pick<
    Shell,
    | 'id'
    | 'network'
    | 'crypto'
    | 'claimer'
    | 'core'
    | 'store'
    | 'reads'
    | 'uploads'
    | 'changed'
    | 'during'
    | 'log'
  >

/** Claims per batch. */
const CLAIM_BLOCKS = 2_048
/** Limit of the blocks of damaged trees that are remembered. Any others must be readable. */
const INHERITED_MAX = 1_000_000
/** Blocks per batch sent to holders that lack them. Each has at most 2 MiB. */
const SEND_BLOCKS = 8

type ClaimTerms = Pick<Holding, 'kind' | 'id' | 'sequence' | 'live' | 'replicas'>
type GetBlock = (cid: CID) => Promise<Uint8Array>
/** Resolves to undefined for an unreadable block that may be left out. */
type FindBlock = (cid: CID) => Promise<Uint8Array | undefined>
type BatchWriter = (batch: readonly Pending[]) => Promise<unknown>

/**
 * Makes the claims of `holding`. Its trees are compared with the excluded ones first, so that shared subtrees
 * are skipped, like those that an upload has claimed. Returns the number of unreadable blocks left out.
 */
export async function claimTrees(shell: TreeClaimsDeps, holding: Holding): Promise<number> {
  const { incomplete } = holding
  const isIncomplete = (root: Uint8Array) => incomplete.some((one) => equalBytes(one, root))
  const get: GetBlock = (cid) => shell.reads.get(cid)
  const missing = cidSet()
  const finder =
    (read: GetBlock, mayLack: (cid: CID) => boolean): FindBlock =>
    (cid) =>
      read(cid).catch((error: unknown) => {
        if (!isUnreadable(error) || !mayLack(cid)) throw error
        missing.add(cid)
        return undefined
      })
  const findAny = finder(get, () => true)

  const [first, ...rest] = holding.roots as [Uint8Array, ...Uint8Array[]]
  const claimed = holding.except.filter((root) => !isIncomplete(root))
  const uploads = shell.claims.uploads.clients.claimedFor(holding)
  const isUploaded = (cid: CID) => uploads.some((upload) => upload.hasTree(cid))
  const unknown = holding.roots.filter((root) => !isUploaded(CID.decode(root)))
  const inBases = await claimedBlocks(shell, unknown, claimed, findAny)
  const shared: CidSet = { ...inBases, has: (cid) => inBases.has(cid) || isUploaded(cid) }
  const inherited = isIncomplete(first) ? undefined : await blocksIn(shell, incomplete, findAny)
  const find = finder(get, (cid) => inherited?.has(cid) ?? true)
  await claimBelow(shell, CID.decode(first), { shared, find, put: batchWriter(shell, holding, {}, find) })
  // An earlier state may have been collected, and must not get its root back from the tree cache.
  const findCopy = finder(
    (cid) => shell.reads.uncached.get(cid),
    () => true
  )
  const put = batchWriter(shell, holding, {}, findCopy)
  for (const root of rest) await claimBelow(shell, CID.decode(root), { shared, find: findAny, put })
  return missing.size
}

/** Claims blocks, except those on which an upload has made the same claim. */
export function batchWriter(
  shell: TreeClaimsDeps,
  holding: ClaimTerms,
  added: Pick<Added, 'ack' | 'graceful' | 'reserve' | 'minCopies'>,
  find: FindBlock = (cid) => shell.reads.get(cid)
): BatchWriter {
  const { ack = 'quorum', graceful = false, reserve = false, minCopies = false } = added
  const { kind, id, sequence, live, replicas } = holding
  // An upload journals its claims, and derives their id itself.
  const claim = kind === 'upload' ? {} : { claim: { kind, id, sequence, live, by: shell.claimer } }
  const put = (blocks: readonly Pending[]) =>
    shell.uploads.put(uploadFor(holding), blocks, {
      replicas,
      ack,
      ...claim,
      graceful,
      reserve,
      minCopies
    })
  return async (blocks) => {
    const uploads = shell.claims.uploads.clients.claimedFor(holding)
    const isNeeded = ({ cid, bytes }: Pending) => bytes !== undefined || !uploads.some((one) => one.has(cid))
    const batch = uploads.length === 0 ? blocks : blocks.filter(isNeeded)
    if (batch.length === 0) return
    const { absent } = await put(batch)
    // A new holder does not have the block yet, so it is sent as in any put.
    for (let at = 0; at < absent.length; at += SEND_BLOCKS) {
      const next = absent.slice(at, at + SEND_BLOCKS)
      const read = await Promise.all(next.map(async (cid) => ({ cid, bytes: await find(cid) })))
      const found = read.flatMap(({ cid, bytes }) => (bytes === undefined ? [] : [{ cid, bytes }]))
      if (found.length > 0) await put(found)
    }
  }
}

export type LocalClaimsDeps = Parameters<typeof makeClaims>[0] & Pick<Shell, 'store' | 'changed' | 'during'>

/**
 * Stores claims or tombstones on local blocks, whichever nodes are reachable. The holders later take them
 * over like any surplus replica. Returns the blocks that are not local.
 */
export async function claimLocally(
  shell: LocalClaimsDeps,
  holding: ClaimTerms,
  blocks: readonly Pending[],
  by?: Claimer
): Promise<Pending[]> {
  const { store, changed, during } = shell
  const heads = await store.heads(blocks.map(({ cid }) => keyOf(cid)))
  const keys = heads.flatMap((head) => (head === undefined ? [] : [head.key]))
  if (keys.length > 0) {
    const claims = makeClaims(shell, holding, keys, by)
    await during(store.put([...claims].map(([key, claim]) => ({ key, claims: [claim] }))))
    changed()
  }
  return blocks.filter((_, i) => heads[i] === undefined)
}

async function claimBelow(
  shell: TreeClaimsDeps,
  root: CID,
  { shared, put, find }: { shared: CidSet; put: BatchWriter; find: FindBlock }
): Promise<void> {
  let batch: Pending[] = []
  for await (const cid of blocksBelow(shell, root, shared, async (one) => (await find(one)) ?? NOTHING)) {
    batch.push({ cid })
    if (batch.length < CLAIM_BLOCKS) continue
    await put(batch)
    batch = []
  }
  if (batch.length > 0) await put(batch)
  shared.add(root) // a later root that contains this one does not claim it again
}

/** The blocks of the claimed trees at which a walk of `roots` can stop. */
async function claimedBlocks(
  shell: TreeClaimsDeps,
  roots: readonly Uint8Array[],
  claimed: readonly Uint8Array[],
  find: FindBlock
): Promise<CidSet> {
  const cids = (list: readonly Uint8Array[]) => list.map((bytes) => CID.decode(bytes))
  try {
    return await sharedBlocks(async (cid) => (await find(cid)) ?? NOTHING, cids(roots), cids(claimed))
  } catch (error) {
    if (!CairnError.is(error)) throw error
    shell.log('warn', `could not compare ${cids(roots)[0]} with its predecessor: ${error.message}`)
    return cidSet({ byCodec: true })
  }
}

/** The blocks below these roots, as far as they can be found. */
async function blocksIn(
  shell: TreeClaimsDeps,
  roots: readonly Uint8Array[],
  find: FindBlock
): Promise<CidSet> {
  const found = cidSet({ byCodec: true })
  for (const root of roots.map((bytes) => CID.decode(bytes))) {
    try {
      for await (const cid of blocksBelow(shell, root, found, async (one) => (await find(one)) ?? NOTHING)) {
        if (found.size >= INHERITED_MAX) return found
        found.add(cid)
      }
    } catch (error) {
      if (!CairnError.is(error)) throw error
      shell.log('warn', `could not compare ${root} with its successor: ${error.message}`)
    }
  }
  return found
}
