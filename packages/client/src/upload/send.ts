/** Concurrent batch sender. Blocks that are already stored are claimed instead of sent. */
import { CODECS } from '@cairn/blocks'
import { concat } from '@cairn/core'
import type { NodeAt } from '../nodes/nodes.ts'
import type { Outcome } from '../nodes/types.ts'
import type { UploadBlock, UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import { addBlock, type Batch, carBody, createBuffers, isFull, newBatch } from './batch.ts'
import { withFailover } from './failover.ts'
import { addOutcomes, checkCopies } from './outcome.ts'
import { keep, sendCar } from './requests.ts'
import type { Upload } from './state.ts'

/** Batches under way at once, besides the one being filled: with its buffers, some 50 MiB. */
const BATCHES_MAX = 3
/** A put below this size is sent without a deduplication check, which would cost a round trip. */
const ASK_BYTES_MIN = 64 * 1024
/** After a check finds nothing stored, only one batch in this many is checked. */
const ASK_EVERY = 8

interface Sending {
  failed: AbortController
  /** Offered the only batch of a put. Returns whether it needs not be sent any more. */
  bring(batch: Batch, root: UploadRoot): Promise<boolean>
}

/** Fills batches and sends them, `BATCHES_MAX` at once; the first error ends all. */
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
  // What is known of the first batch decides whether the others are asked about.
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

/** Counts a batch that is stored. Returns how many copies each of its blocks has at least. */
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
  const kept = await keep(up, node, batch.cids)
  const absent = new Set(kept.absent.map(String))
  up.fresh = absent.size > 0 && kept.absent.length === kept.blocks
  up.first.resolve()
  if (absent.size === 0) return [kept]
  const sent = await sendCar(up, node, carBody(batch, up.fresh ? undefined : absent))
  // those not absent have N copies; the numbers that `keep` gives are over all of its blocks
  return up.fresh ? [sent] : [{ ...kept, replicas: kept.wanted, short: [] }, sent]
}

/** One of them is asked for at a time. The signal ends the wait for it: its source may never give another. */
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
