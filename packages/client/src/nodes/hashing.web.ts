/** Browser variant of `hashing.node.ts`: blocks are hashed inline. */
import { verifyBlock } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

/** @throws as `verifyBlock` */
export function verifySoon(cid: CID, bytes: Uint8Array): Promise<void> | undefined {
  verifyBlock(cid, bytes)
  return undefined
}

export const leavesOf = undefined
