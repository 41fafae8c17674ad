/** Concurrent batch sender. Blocks that are already stored are claimed instead of sent. */
import { CODECS } from '@cairn/blocks'
import { concat } from '@cairn/core'
import type { NodeAt } from '../nodes/nodes.ts'
import type { Outcome } from '../nodes/types.ts'
import type { UploadBlock, UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import { addBlock, type Batch, carBody, createBuffers, isFull, newBatch } from './batch.ts'
import { withFailover } from './failover.ts'
import { addOutcomes, checkCopies } from './outcome.ts'
import { claimStored, sendCar } from './requests.ts'
import type { Upload } from './state.ts'

/** Batches in flight, besides the one being filled: about 50 MiB with their buffers. */
const BATCHES_MAX = 3
/** A put below this size is sent without a deduplication check, which would cost a round trip. */
const ASK_BYTES_MIN = 64 * 1024
/** After a check finds nothing stored, only one batch in this many is checked. */
const ASK_EVERY = 8

interface Sending {
  failed: AbortController
  /** Called if a put has only one batch. Returns true if it has stored the batch itself. */
  bring(batch: Batch, root: UploadRoot): Promise<boolean>
}

/** Fills and sends batches, `BATCHES_MAX` at a time. The first error aborts the rest. */
export async function sendAll(
  up: Upload,
  blocks: UploadBlocks,
  { failed, bring }: Sending
): Promise<UploadRoot> {
  const buffers = createBuffers()
  const source = until(up.signal, blocks)
  const underWay = new Set<Promise<void>>()
  const launch = (batch: Batch): void => {
    const sending = send(up, batch)
      .catch((error) => failed.abort(error))
      .finally(() => {
        underWay.delete(sending)
        buffers.give(batch.buffer)
      })
    underWay.add(sending)
  }
  try {
    let batch = await newBatch(buffers)
    for (;;) {
      const next = await source.next()
      if (next.done === true) {
        const isAll = up.batches === 0
        if (batch.cids.length > 0 && !(isAll && (await bring(batch, next.value)))) launch(batch)
        await Promise.all(underWay)
        up.signal.throwIfAborted()
        return next.value
      }
      add(up, batch, next.value)
      if (!isFull(batch)) continue
      launch(batch)
      while (underWay.size >= BATCHES_MAX) await Promise.race(underWay)
      up.signal.throwIfAborted()
      batch = await newBatch(buffers)
    }
  } catch (error) {
    failed.abort(error)
    await Promise.all(underWay)
    throw error
  } finally {
    source.end()
  }
}

function add(up: Upload, batch: Batch, block: UploadBlock): void {
  addBlock(batch, block)
  if (block.beside === true) {
    batch.beside++
    batch.besideBytes += block.bytes.length
    return
  }
  const { fileBytes = block.cid.code === CODECS.raw ? block.bytes.length : 0 } = block
  if (fileBytes === 0) return
  batch.fileBytes += fileBytes
  up.watcher.hashed(fileBytes)
}

async function send(up: Upload, batch: Batch): Promise<void> {
  const number = up.batches++
  // The first batch's deduplication check decides whether later batches are checked.
  if (number > 0) await up.first.promise
  const worthIt = batch.bytes >= ASK_BYTES_MIN || number > 0
  const ask = up.fresh ? number % ASK_EVERY === 0 : worthIt
  const { outcomes, node } = await withFailover(up, async (node) => {
    up.nodesUsed.add(node)
    return { node, outcomes: await sendTo(up, node, { batch, ask }) }
  }).finally(up.first.resolve)
  const replicas = confirm(up, batch, outcomes)
  if (up.nodes.all.length > 1) {
    up.sent.push({ node, cids: concat(batch.cids.map(({ bytes }) => bytes)), replicas })
  }
}

/** Accounts for a stored batch. Returns the lowest replica count of its blocks. */
export function confirm(up: Upload, batch: Batch, outcomes: readonly Outcome[]): number {
  const replicas = Math.min(...outcomes.map((outcome) => outcome.replicas))
  for (const outcome of outcomes) checkCopies(up, outcome)
  addOutcomes(up.tally, outcomes)
  up.tally.blocks += batch.cids.length - batch.beside
  up.tally.bytes += batch.bytes - batch.besideBytes
  up.watcher.confirmed(batch.fileBytes, replicas)
  return replicas
}

async function sendTo(
  up: Upload,
  node: NodeAt,
  { batch, ask }: { batch: Batch; ask: boolean }
): Promise<Outcome[]> {
  if (!ask) return [await sendCar(up, node, carBody(batch))]
  const kept = await claimStored(up, node, batch.cids)
  const absent = new Set(kept.absent.map(String))
  up.fresh = absent.size > 0 && kept.absent.length === kept.blocks
  up.first.resolve()
  if (absent.size === 0) return [kept]
  const sent = await sendCar(up, node, carBody(batch, up.fresh ? undefined : absent))
  // blocks that are not absent have N replicas; the counts from `keep` include the absent ones
  return up.fresh ? [sent] : [{ ...kept, replicas: kept.wanted, short: [] }, sent]
}

/** Wraps the block source so that the signal aborts a pending `next`, which might never settle. */
function until(signal: AbortSignal, blocks: UploadBlocks) {
  let fail = (_reason: unknown): void => {}
  const abort = (): void => fail(signal.reason)
  signal.addEventListener('abort', abort, { once: true })
  return {
    next(): ReturnType<UploadBlocks['next']> {
      signal.throwIfAborted()
      return new Promise((resolve, reject) => {
        fail = reject
        blocks.next().then(resolve, reject)
      })
    },
    end: () => signal.removeEventListener('abort', abort)
  }
}
