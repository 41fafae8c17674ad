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
  const underWay = new Set<Promise<void>>()
  const failed = Promise.withResolvers<never>()
  let isOver = false
  let sent = 0
  const send = (batch: readonly Block[]): void => {
    const bytes = sizeOf(batch)
    sent += bytes
    const fail = (error: unknown): void => {
      isOver = true
      failed.reject(error)
    }
    const sending: Promise<void> = put(batch)
      .then(() => {}, fail)
      .finally(() => {
        sent -= bytes
        underWay.delete(sending)
      })
    underWay.add(sending)
  }
  const sendAll = async (): Promise<Root> => {
    let batch = [...first]
    for (;;) {
      const next = await blocks.next()
      if (isOver) return await failed.promise
      if (next.done === true) {
        if (batch.length > 0) send(batch)
        await Promise.all(underWay)
        return next.value
      }
      batch.push(next.value)
      const most = Math.min(BATCH_BYTES, memory.bytes() / 2)
      if (sizeOf(batch) < most && batch.length < BATCH_BLOCKS) continue
      send(batch)
      batch = []
      while (sent > 0 && sent + most > memory.bytes()) await Promise.race(underWay)
    }
  }
  try {
    // One race for the whole file: a pending promise retains the result of every race that it was in.
    return await Promise.race([sendAll(), failed.promise])
  } catch (error) {
    isOver = true
    await Promise.all(underWay)
    throw error
  }
}

function sizeOf(blocks: readonly Block[]): number {
  return blocks.reduce((sum, { bytes }) => sum + bytes.length, 0)
}
