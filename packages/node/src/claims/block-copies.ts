/** Count of the copies of single blocks, from which a client learns what it must send again. */
import { keyOf } from '@cairn/blocks'
import { onlyCounted } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { lookUpReplicas, type ReplicaLookupDeps } from '../blocks/replica-lookup.ts'
import { INQUIRY_KEYS } from '../shell/queries.ts'

/** The copies of each block, counted as for the trees of a name. */
export async function countBlockCopies(
  shell: ReplicaLookupDeps,
  cids: readonly CID[],
  replicas: number
): Promise<number[]> {
  const copies: number[] = []
  for (let at = 0; at < cids.length; at += INQUIRY_KEYS) {
    const keys = cids.slice(at, at + INQUIRY_KEYS).map((cid) => keyOf(cid))
    const found = await lookUpReplicas(shell, keys, { replicas, claimants: [] })
    for (const key of keys) copies.push(onlyCounted(shell.core.holders, found.get(key)?.holders ?? []).length)
  }
  return copies
}
