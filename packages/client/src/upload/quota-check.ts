/**
 * Early refusal of a put that cannot fit its owner's quota. The size of the files alone proves nothing: they
 * may compress, repeat each other or be stored already. So if it exceeds the free quota, a dry run builds the
 * blocks without sending them, until the new ones exceed it too.
 */
import type { TreeEntry } from '@cairn/blocks'
import type { QuotaCheck } from '@cairn/blocks/api'
import { CairnError, counted, sized } from '@cairn/core'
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
  const ask = async (blocks: readonly { cid: string; size: number }[], earlierBytes = 0) =>
    (await nodes.anyJson({
      ...jsonPost('/v1/quota', { blocks, replicas, earlierBytes }, signal),
      repeatable: true
    })) as QuotaCheck
  const terms = await ask([]).catch((error: unknown) => {
    if (CairnError.is(error, 'FORBIDDEN')) return undefined // the put itself reports the token's rights
    throw error
  })
  if (terms?.freeBytes === undefined) return
  const total = { files: 0, bytes: 0 }
  for await (const entry of tree()) {
    signal?.throwIfAborted()
    if (entry.type !== 'file' || entry.known !== undefined) continue
    total.files++
    total.bytes += entry.size ?? 0
  }
  if (total.bytes + total.files * terms.overheadBytes <= terms.freeBytes) return
  let needed = 0
  try {
    for await (const batch of distinctBatches(blocksOf(tree()), signal))
      needed = (await ask(batch, needed)).neededBytes
  } catch (error) {
    if (!CairnError.is(error, 'QUOTA_EXCEEDED')) throw error
    const what = `${sized(total.bytes)} in ${counted(total.files, 'file')}`
    error.message = `nothing of ${what} was sent: ${error.message}`
    throw error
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
