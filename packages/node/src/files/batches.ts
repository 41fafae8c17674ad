/** Pipelined upload of a large file's blocks, in batches bounded by its memory share and window. */
import type { Block, Root } from '@cairn/blocks'
import { inBatches, sendWindowed, type UploadWindow } from '@cairn/client/internal'
import { pipe } from 'it-pipe'
import type { MemoryShare } from './memory-share.ts'

/**
 * Limits of one batch: two push frames. While it waits for the holders' disks, other batches keep them busy.
 */
const BATCH_BYTES = 6 * 1024 * 1024
const BATCH_BLOCKS = 512

export interface Batches {
  put(blocks: readonly Block[]): Promise<unknown>
  memory: Pick<MemoryShare, 'bytes'>
  window: UploadWindow
}

interface Batch {
  blocks: Block[]
  bytes: number
}

/**
 * Uploads `first` and the remaining blocks. After a failure it sends nothing more and awaits the batches in
 * flight.
 */
export async function putInBatches(
  first: readonly Block[],
  blocks: AsyncGenerator<Block, Root>,
  { put, memory, window }: Batches
): Promise<Root> {
  const batchBytes = (): number => Math.min(BATCH_BYTES, memory.bytes() / 2, window.batchBytes())
  let root: Root | undefined
  await pipe(
    async function* () {
      yield* first
      root = yield* blocks
    },
    inBatches<Block, Batch>({
      open: () => ({ blocks: [], bytes: 0 }),
      add(batch, block) {
        batch.blocks.push(block)
        batch.bytes += block.bytes.length
      },
      isFull: (batch) => batch.bytes >= batchBytes() || batch.blocks.length >= BATCH_BLOCKS
    }),
    sendWindowed<Batch>({
      send: (batch) => put(batch.blocks),
      hasMemory: ({ bytes }) => bytes + batchBytes() <= memory.bytes(),
      window
    })
  )
  return root as Root
}
