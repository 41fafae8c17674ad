/** Tombstone writer: runs the core's collector on this node's block reads, claims and reference indexes. */

import { setImmediate as yieldToEventLoop } from 'node:timers/promises'
import { canName, cidOfKey, keyOf, linksOf, promiseTask, runTask } from '@cairn/blocks'
import {
  type BlockKey,
  type BlockLink,
  bestRef,
  CairnError,
  type ClaimedBlocks,
  claimantOf,
  collectTrees,
  createMemoryIndex,
  facetsOf,
  type ReferenceIndex,
  recordType,
  type TreeClaims
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { OnWork } from '../api/node.ts'
import { claimOf } from '../blocks/known-claims.ts'
import { type LostBlocksDeps, lostAmong } from '../blocks/lost-blocks.ts'
import { type AllPeersDeps, allPeers, knowsAllPeers } from '../health/all-peers.ts'
import type { Claimer } from '../home/claim-signer.ts'
import { isAmongFriends } from '../home/network.ts'
import type { RefAccessDeps } from '../shell/names.ts'
import type { Shell } from '../shell/shell.ts'
import { checkGroupRelease } from './claim-group-members.ts'
import type { ReferenceIndexes } from './reference-indexes.ts'
import { claimLocally, type LocalClaimsDeps } from './tree-claims.ts'
import { uploadFor } from './trees.ts'

type TombstonesDeps = LostBlocksDeps &
  AllPeersDeps &
  RefAccessDeps &
  LocalClaimsDeps &
  Pick<Shell, 'uploads' | 'siblings'>

export interface TombstoneWriter {
  /**
   * Ends the claims. Reports the number of blocks found, then the number of claims ended.
   * @throws NO_PROVIDER, TOO_FEW_REPLICAS while nodes are offline
   */
  end(claims: TreeClaims, onProgress?: OnWork): Promise<void>
}

/** @param onMiscount is called if the counts of a claimant turn out to have been wrong */
export function createTombstoneWriter(
  shell: TombstonesDeps,
  indexes: ReferenceIndexes,
  onMiscount: (id: string) => void
): TombstoneWriter {
  return {
    async end(claims, onProgress) {
      const { kind, id, roots, unfinished = [], except, next } = claims
      const record = kind === 'ref' ? bestRef(shell.core.refs, id) : undefined
      if (record !== undefined && recordType(record) === 'claim-group')
        await checkGroupRelease(shell, record, except)
      const collect = async (index: ReferenceIndex): Promise<void> => {
        const best = except.length === 0 ? undefined : bestRef(shell.core.refs, id)
        const collection = {
          released: rootLinks(roots),
          unfinished: rootLinks(unfinished),
          abandoned: claims.blocks,
          retained: rootLinks(except),
          next: next && rootLinks([next])[0],
          isDamaged: best !== undefined && facetsOf(best.metadata).isDamaged
        }
        const blocks = claimedBlocks(shell, claims)
        const onImpossibleCount = () => onMiscount(id)
        await runTask(collectTrees(collection, { blocks, index, onProgress, onImpossibleCount }))
      }
      if (except.length > 0) return await indexes.use(id, collect)
      // The removal may wait for another collection, which must not delay this one.
      await Promise.all([kind === 'ref' && indexes.remove(id), collect(createMemoryIndex())])
    }
  }
}

/** Blocks with an unsupported hash are never stored. */
function blockLinks(cids: readonly CID[]): BlockLink[] {
  return cids.filter(canName).map((cid) => ({ key: keyOf(cid), codec: cid.code }))
}

function rootLinks(roots: readonly Uint8Array[]): BlockLink[] {
  return blockLinks(roots.map((root) => CID.decode(root)))
}

function claimedBlocks(shell: TombstonesDeps, claims: TreeClaims): ClaimedBlocks {
  const { kind, id, sequence, live, replicas } = claims
  const claimant = claimantOf({ kind, owner: shell.claimer.id, id }, shell.crypto.sha256)
  const isTombstoned = async (key: BlockKey): Promise<boolean> =>
    (await claimOf(shell, key, { claimants: [claimant], replicas }))?.live === false
  return {
    *links(nodes) {
      yield* promiseTask(yieldToEventLoop()) // local reads would not
      return yield* promiseTask(Promise.all(nodes.map((node) => readLinks(shell, node))))
    },
    areTombstoned: (keys) => promiseTask(Promise.all(keys.map(isTombstoned))),
    *isLost({ key, codec }) {
      const peers = allPeers(shell)
      if (!knowsAllPeers(shell) || peers.offline.length > 0) return false
      return (yield* promiseTask(lostAmong(shell, [cidOfKey(key, codec)], [], peers))).length > 0
    },
    *tombstone(keys) {
      for (const by of signersOf(shell)) {
        const claim = { kind, id, sequence, live, by }
        // Graceful, or the next collection could ask a holder that lags, and walk the same trees again.
        const options = { replicas, ack: 'quorum', graceful: true, claim } as const
        const { absent } = yield* promiseTask(shell.uploads.claim(uploadFor(claims), keys, options))
        const blocks = absent.map((cid) => ({ cid }))
        // Holders drop the tombstones of blocks that they lack, and this node may yet hand those off.
        if (blocks.length > 0) yield* promiseTask(claimLocally(shell, claims, blocks, by))
      }
    }
  }
}

/**
 * Without leases the claims of a lost machine never expire, so its siblings end them. This node's key comes
 * last, because its tombstone tells a later collection that the block is done.
 */
function signersOf({ network, claimer, siblings }: TombstonesDeps): readonly Claimer[] {
  return isAmongFriends(network) ? [...siblings.signers(), claimer] : [claimer]
}

async function readLinks(shell: TombstonesDeps, node: BlockLink): Promise<BlockLink[] | CairnError> {
  const cid = cidOfKey(node.key, node.codec)
  try {
    return blockLinks(linksOf(cid, await shell.reads.get(cid)).map((link) => link.cid))
  } catch (error) {
    if (CairnError.is(error)) return error
    throw error
  }
}
