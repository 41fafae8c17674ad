/** The copies of single blocks: their count, and their completion after a commit has stored the blocks. */
import { type Block, keyOf } from '@cairn/blocks'
import { CairnError, onlyCounted, type PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Outcome } from '../api/node.ts'
import { type ProtectionDeps, protectionOf } from '../blocks/protection.ts'
import { outcomeOf, type PutOutcomeDeps } from '../blocks/put-outcome.ts'
import { lookUpReplicas, type ReplicaLookupDeps } from '../blocks/replica-lookup.ts'
import { INQUIRY_KEYS, onlineNodes } from '../shell/queries.ts'

/** The nodes that have each block, counted as for the trees of a name. */
export async function holdersOfBlocks(
  shell: ReplicaLookupDeps,
  cids: readonly CID[],
  replicas: number
): Promise<PeerId[][]> {
  const holders: PeerId[][] = []
  for (let at = 0; at < cids.length; at += INQUIRY_KEYS) {
    const keys = cids.slice(at, at + INQUIRY_KEYS).map((cid) => keyOf(cid))
    const found = await lookUpReplicas(shell, keys, { replicas, claimants: [] })
    for (const key of keys) holders.push([...onlyCounted(shell.core.holders, found.get(key)?.holders ?? [])])
  }
  return holders
}

/** A commit waits only briefly for the holders beyond its quorum. An upload waits for all that are online. */
export async function completeCopies(
  shell: ReplicaLookupDeps & ProtectionDeps & PutOutcomeDeps,
  blocks: readonly Block[],
  replicas: number
): Promise<Outcome[]> {
  const cids = blocks.map(({ cid }) => cid)
  const first = await holdersOfBlocks(shell, cids, replicas)
  const possible = Math.min(replicas, onlineNodes(shell).length)
  const late = blocks.filter((_, i) => (first[i] as PeerId[]).length < possible)
  const reason = late.length === 0 ? undefined : await upload(shell, late, replicas)
  const holders = late.length === 0 ? first : await holdersOfBlocks(shell, cids, replicas)
  return blocks.map(({ cid, bytes }, i) => {
    const key = keyOf(cid)
    const settled = {
      key,
      receipts: holders[i] as PeerId[],
      wanted: replicas,
      needed: 0,
      absent: false,
      reason
    }
    const put = { entries: new Map([[key, { cid }]]), replicas, minimum: 1, bytes: bytes.length }
    return outcomeOf(shell, [settled], put)
  })
}

/** Returns the reason for missing copies. A failure is one too, because the blocks are committed already. */
async function upload(shell: ProtectionDeps, blocks: readonly Block[], replicas: number) {
  const { put, end } = protectionOf(shell).openUpload(undefined)
  try {
    return (await put(blocks, { replicas }).finally(() => end(false))).short[0]?.reason
  } catch (error) {
    if (CairnError.is(error)) return error.message
    throw error
  }
}
