/**
 * Early refusal of a put that cannot fit its owner's quota. The size of the files alone proves nothing: they
 * may compress, repeat each other or be stored already. So if it exceeds the free quota, a dry run builds the
 * blocks without sending them, until the new ones exceed it too.
 */
import type { TreeEntry } from '@cairn/blocks'
import { CairnError, chargeOf, counted, freeQuota, type OwnerQuota, quotaExceeded, sized } from '@cairn/core'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'

/** Limits of one request. */
const BATCH_BLOCKS = 2_048
const BATCH_BYTES = 32 * 1024 * 1024
/** Blocks that a dry run remembers, at about 100 bytes each. Beyond them the put itself decides. */
const BLOCKS_MAX = 500_000

type Tree = AsyncIterable<TreeEntry> | Iterable<TreeEntry>

export interface DryRun {
  tree(): Tree
  blocksOf(tree: Tree): UploadBlocks
  replicas?: number | undefined
  signal?: AbortSignal | undefined
}

/** @throws CairnError QUOTA_EXCEEDED */
export async function checkQuota(nodes: Nodes, { tree, blocksOf, replicas, signal }: DryRun): Promise<void> {
  const ask = async (blocks: readonly { cid: string; size: number }[]) =>
    (await nodes.anyJson(jsonPost('/v1/quota', { blocks, replicas }, signal))) as {
      quota?: OwnerQuota
      neededBytes: number
    }
  const { quota } = await ask([]).catch((error: unknown) => {
    // A node of 0.3.0 lacks the route.
    if (CairnError.is(error, 'NOT_FOUND') || CairnError.is(error, 'FORBIDDEN')) return { quota: undefined }
    throw error
  })
  if (quota === undefined) return
  const free = freeQuota(quota)
  const total = { files: 0, bytes: 0, charge: 0 }
  for await (const entry of tree()) {
    signal?.throwIfAborted()
    if (entry.type !== 'file' || entry.known !== undefined) continue
    total.files++
    total.bytes += entry.size ?? 0
    total.charge += chargeOf(entry.size ?? 0)
  }
  if (total.charge <= free) return
  let needed = 0
  for await (const batch of distinctBatches(blocksOf(tree()), signal)) {
    needed += (await ask(batch)).neededBytes
    if (needed <= free) continue
    const what = `${sized(total.bytes)} in ${counted(total.files, 'file')}`
    const why = `${what} need at least ${sized(needed)}, and ${sized(free)} are free`
    throw quotaExceeded(`the data does not fit, so nothing was sent: ${why}`, quota)
  }
}

async function* distinctBatches(blocks: UploadBlocks, signal: AbortSignal | undefined) {
  const seen = new Set<string>()
  const batch: { cid: string; size: number }[] = []
  let batchBytes = 0
  for await (const block of blocks) {
    signal?.throwIfAborted()
    const cid = `${block.cid}`
    if (seen.has(cid)) continue
    if (seen.add(cid).size > BLOCKS_MAX) break
    batchBytes += block.bytes.length
    if (batch.push({ cid, size: block.bytes.length }) < BATCH_BLOCKS && batchBytes < BATCH_BYTES) continue
    yield batch.splice(0)
    batchBytes = 0
  }
  if (batch.length > 0) yield batch
}
