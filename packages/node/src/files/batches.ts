/** Pipelined upload of a large file's blocks, in batches bounded by the file's memory share. */
import type { Block, Root } from '@cairn/blocks'
import type { MemoryShare } from './memory-share.ts'

/**
 * Limits of one batch: two push frames. While it waits for the holders' disks, other batches keep them busy.
 */
const BATCH_BYTES = 6 * 1024 * 1024
const BATCH_BLOCKS = 512

export interface Batches {
  put(blocks: readonly Block[]): Promise<unknown>
  memory: Pick<MemoryShare, 'bytes'>
}

/**
 * Uploads `first` and the remaining blocks. After a failure it sends nothing more and awaits the batches in
 * flight.
 */
export async function putInBatches(
  first: readonly Block[],
  blocks: AsyncIterator<Block, Root>,
  { put, memory }: Batches
): Promise<Root> {
  const inFlight = new Set<Promise<void>>()
  const failed = Promise.withResolvers<never>()
  let isDone = false
  let inFlightBytes = 0
  const send = (batch: readonly Block[]): void => {
    const bytes = sizeOf(batch)
    inFlightBytes += bytes
    const fail = (error: unknown): void => {
      isDone = true
      failed.reject(error)
    }
    const sending: Promise<void> = put(batch)
      .then(() => {}, fail)
      .finally(() => {
        inFlightBytes -= bytes
        inFlight.delete(sending)
      })
    inFlight.add(sending)
  }
  const sendAll = async (): Promise<Root> => {
    let batch = [...first]
    for (;;) {
      const next = await blocks.next()
      if (isDone) return await failed.promise
      if (next.done === true) {
        if (batch.length > 0) send(batch)
        await Promise.all(inFlight)
        return next.value
      }
      batch.push(next.value)
      const limit = Math.min(BATCH_BYTES, memory.bytes() / 2)
      if (sizeOf(batch) < limit && batch.length < BATCH_BLOCKS) continue
      send(batch)
      batch = []
      while (inFlightBytes > 0 && inFlightBytes + limit > memory.bytes()) await Promise.race(inFlight)
    }
  }
  try {
    // One race for the whole file: a pending promise retains the result of every race that it was in.
    return await Promise.race([sendAll(), failed.promise])
  } catch (error) {
    isDone = true
    await Promise.all(inFlight)
    throw error
  }
}

function sizeOf(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { bytes }) => sum + bytes.length, 0)
}
