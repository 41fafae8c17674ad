/** Concurrent batch sender. Blocks that are already stored are claimed instead of sent. */
import { CODECS } from '@cairn/blocks'
import { concat } from '@cairn/core'
import { pipe } from 'it-pipe'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import { createTreeCacheFeed } from '../nodes/tree-cache-feed.ts'
import type { Outcome } from '../nodes/types.ts'
import type { UploadBlock, UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import { addBlock, type Batch, createBuffers, isFull, newBatch } from './batch.ts'
import { withFailover } from './failover.ts'
import { addOutcomes, checkCopies } from './outcome.ts'
import { claimForName, claimStored, sendBlocks } from './requests.ts'
import { inBatches, sendWindowed } from './stages.ts'
import type { Upload } from './state.ts'
import { createUploadWindow, type UploadWindow } from './window.ts'

// Loaded with this module, because each further chunk enlarges a web page's first download.
export { readLossToken } from '../names/copy-count.ts'
export { commitRoot } from './commit.ts'
export { secretOfName } from './name-secret.ts'
export { checkQuota } from './quota-check.ts'

/** Batches in flight, besides the one being filled: about 50 MiB with their buffers. */
const BATCHES_MAX = 3
/** A put below this size is sent without a deduplication check, which would cost a round trip. */
const DEDUP_BYTES_MIN = 64 * 1024
/** After a check finds nothing of a full batch stored, only one batch in this many is checked. */
const DEDUP_EVERY = 8
/** So many new blocks are as good a sample as a full batch. */
const DEDUP_SAMPLE_BLOCKS = 256

/** The window of each client. */
const windows = new WeakMap<Nodes, UploadWindow>()

/** A batch, and the upload that claims its blocks. */
type OwnedBatch = Batch & { owner: Upload }

interface Sending {
  /** The source's first result, which has been requested already. */
  first: ReturnType<UploadBlocks['next']>
  failed: AbortController
}

/** Fills and sends batches as fast as they are confirmed. The first error aborts the rest. */
export async function sendAll(
  upload: Upload,
  blocks: UploadBlocks,
  { first, failed }: Sending
): Promise<UploadRoot> {
  const buffers = createBuffers()
  const window = windows.get(upload.nodes) ?? createUploadWindow()
  windows.set(upload.nodes, window)
  const ownerOf = (block: UploadBlock): Upload => (block.beside && upload.auxiliary) || upload
  const feed = createTreeCacheFeed(upload.nodes, upload.signal)
  let root: UploadRoot | undefined
  await pipe(
    async function* () {
      let next = await first
      for (; next.done !== true; next = await blocks.next()) {
        const { cid, bytes, isInterior } = next.value
        if (isInterior === true && cid.code === CODECS.raw) await feed.add(bytes)
        yield next.value
      }
      await feed.flush()
      root = next.value
    },
    inBatches<UploadBlock, OwnedBatch>({
      keyOf: ownerOf,
      open: async (block) => ({ ...(await newBatch(buffers)), owner: ownerOf(block) }),
      add: (batch, block) => add(upload, batch, block),
      isFull: (batch) => isFull(batch) || batch.bytes >= window.batchBytes()
    }),
    sendWindowed<OwnedBatch>({
      async send(batch) {
        await send(batch.owner, batch)
        buffers.give(batch.buffer)
      },
      hasMemory: ({ batches }) => batches < BATCHES_MAX,
      window,
      failed,
      signal: upload.signal
    })
  )
  return root as UploadRoot
}

function add(upload: Upload, batch: Batch, block: UploadBlock): void {
  addBlock(batch, block)
  if (block.beside === true) {
    batch.auxiliaryBlocks++
    batch.auxiliaryBytes += block.bytes.length
    return
  }
  const { fileBytes = block.cid.code === CODECS.raw ? block.bytes.length : 0 } = block
  if (fileBytes === 0) return
  batch.fileBytes += fileBytes
  upload.watcher.hashed(fileBytes)
}

async function send(upload: Upload, batch: Batch): Promise<void> {
  const number = upload.batches++
  // The first batch's deduplication check decides whether later batches are checked.
  if (number > 0) await upload.first.promise
  const isLargeEnough = batch.bytes >= DEDUP_BYTES_MIN || number > 0
  const checksStored = upload.isAllNew ? number % DEDUP_EVERY === 0 : isLargeEnough
  const { outcomes, node } = await withFailover(upload, async (node) => {
    upload.nodesUsed.add(node)
    if (number === 0) await Promise.all([claimForName(upload, node), upload.lossToken()])
    return { node, outcomes: await sendTo(upload, node, { batch, checksStored }) }
  }).finally(upload.first.resolve)
  const replicas = confirm(upload, batch, outcomes)
  if (upload.nodes.canFailOver) {
    upload.sent.push({ node, cids: concat(batch.cids.map(({ bytes }) => bytes)), replicas })
  }
}

/** Accounts for a stored batch. Returns the lowest replica count of its blocks. */
function confirm(upload: Upload, batch: Batch, outcomes: readonly Outcome[]): number {
  const replicas = Math.min(...outcomes.map((outcome) => outcome.replicas))
  for (const outcome of outcomes) checkCopies(upload, outcome)
  addOutcomes(upload.tally, outcomes)
  upload.tally.blocks += batch.cids.length - batch.auxiliaryBlocks
  upload.tally.bytes += batch.bytes - batch.auxiliaryBytes
  upload.watcher.confirmed(batch.fileBytes, replicas)
  return replicas
}

async function sendTo(
  upload: Upload,
  node: NodeAt,
  { batch, checksStored }: { batch: Batch; checksStored: boolean }
): Promise<Outcome[]> {
  if (!checksStored) return [await sendBlocks(upload, node, { batch })]
  const claimed = await claimStored(upload, node, batch.cids)
  const absent = new Set(claimed.absent.map(String))
  const isNew = absent.size > 0 && claimed.absent.length === claimed.blocks
  upload.isAllNew = isNew && (isFull(batch) || batch.cids.length >= DEDUP_SAMPLE_BLOCKS)
  upload.first.resolve()
  if (absent.size === 0) return [claimed]
  const sent = await sendBlocks(upload, node, { batch, only: isNew ? undefined : absent })
  if (isNew) return [sent]
  // The absent blocks count with the receipts that they have got since.
  const short = claimed.short.filter(({ cid }) => !absent.has(`${cid}`))
  return [{ ...claimed, replicas: short.length === 0 ? claimed.wanted : claimed.replicas, short }, sent]
}
