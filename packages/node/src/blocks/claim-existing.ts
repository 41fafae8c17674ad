/** Claims on blocks that may already be stored, so that a client uploads only the missing ones. */
import { keyOf } from '@cairn/blocks'
import { actingHolders, type BlockKey, slotOf } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Outcome, PutOptions } from '../api/node.ts'
import type { OpenUpload } from '../shell/direct-uploads.ts'
import type { Shell } from '../shell/shell.ts'
import { replicasOf } from './uploads.ts'

/**
 * A block that this node should hold and lacks must be uploaded anyway, so no peer is asked about it. Most
 * uploads are new, and claiming all their blocks first would be wasted work on every holder. A block that
 * only sleepers have is uploaded too, unless this user's claims protect all its copies there.
 */
export async function claimExistingBlocks(
  shell: Pick<Shell, 'id' | 'network' | 'core' | 'store' | 'during' | 'usable' | 'sleepers'>,
  upload: string,
  { cids, options = {} }: { cids: readonly CID[]; options?: PutOptions | undefined },
  put: OpenUpload['put']
): Promise<Outcome> {
  const blocks = cids.map((cid) => ({ cid }))
  const keys = cids.map((cid) => keyOf(cid))
  const replicas = replicasOf(shell, { upload, keys }, options)
  const heads = await shell.during(shell.store.heads(keys))
  const sleeping = await shell.sleepers.sleepingCopies(keys)
  const absent: CID[] = []
  const rest: { cid: CID }[] = []
  for (const [i, block] of blocks.entries()) {
    const key = keys[i] as BlockKey
    const isHolder = actingHolders(shell.core.holders, slotOf(key), replicas).includes(shell.id)
    const copies = sleeping.get(key)
    const lacksCopies =
      copies?.isOnline === false && (!copies.mayAwaitClaim || copies.claimedAsleep.length < replicas)
    if (heads[i] === undefined && (isHolder || lacksCopies)) absent.push(block.cid)
    else rest.push(block)
  }
  const none = { replicas, wanted: replicas, needed: 1, holders: [], short: [] }
  if (rest.length === 0) return { blocks: absent.length, bytes: 0, ...none, absent }
  const stored = await put(rest, options)
  return { ...stored, blocks: stored.blocks + absent.length, absent: [...stored.absent, ...absent] }
}
