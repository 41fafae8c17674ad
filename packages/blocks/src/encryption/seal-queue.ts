/**
 * The pipeline between the import of a tree and its encryption. A block's access is part of its parent, so
 * blocks are encrypted in order. The steps that do so wait here, while threads compress the texts of later
 * steps in batches.
 */
import { compressAll } from '#zstd'
import type { Block } from '../dag/cid.ts'

/** The texts of one batch. It takes a thread about 5 ms, and the hand-off 0.1 ms. */
const BATCH_BYTES = 400 * 1024
/** Limits on the waiting steps. They keep each thread supplied with several batches. */
const QUEUED_BYTES_MAX = 4 * 1024 * 1024
const QUEUED_STEPS_MAX = 2_048
/**
 * The queue holds at most this share of what has left it in about the last second, beyond the bytes of one
 * burst. So it is empty on a slow line, where an interrupted backup would have to send it before it can save
 * a partial state.
 */
const LOOKAHEAD = { share: 1 / 5, decayMs: 1_000, burstBytes: 4 * 1024 * 1024 }

/** The bytes of a block are valid until the next is requested. */
export type SealStep = () => AsyncIterable<Block> | undefined

/** Returns the zstd frame, or undefined if there is none. */
export type PendingFrame = () => Promise<Uint8Array | undefined>

export interface SealQueue {
  /** Adds the bytes to a batch. They must not change until the step that uses the frame has ended. */
  compress(bytes: Uint8Array): PendingFrame
  /** @param bytes the memory that the step retains */
  add(step: SealStep, bytes?: number): void
  /** Whether a step must run before more are added. */
  isFull(): boolean
  /** Runs the oldest steps until the queue is not full. */
  runExcess(): AsyncGenerator<Block, void>
  runAll(): AsyncGenerator<Block, void>
}

interface Batch {
  readonly texts: Uint8Array[]
  bytes: number
  frames?: Promise<(Uint8Array | undefined)[]>
}

export function createSealQueue(): SealQueue {
  const steps: { step: SealStep; bytes: number }[] = []
  let queuedBytes = 0
  let filling: Batch = { texts: [], bytes: 0 }
  const start = (batch: Batch) => {
    if (batch === filling) filling = { texts: [], bytes: 0 }
    batch.frames ??= compressAll(batch.texts)
    return batch.frames
  }
  const startEarly = (): void => void start(filling).catch(() => {}) // its steps get the error
  const recent = { bytes: 0, atMs: performance.now() }
  const isFull = (): boolean => {
    const lookaheadBytes = LOOKAHEAD.share * Math.max(0, recent.bytes - LOOKAHEAD.burstBytes)
    return queuedBytes > Math.min(QUEUED_BYTES_MAX, lookaheadBytes) || steps.length > QUEUED_STEPS_MAX
  }
  const recordLeft = (bytes: number, nowMs: number): void => {
    recent.bytes = (recent.bytes + bytes) * Math.exp((recent.atMs - nowMs) / LOOKAHEAD.decayMs)
    recent.atMs = nowMs
  }
  async function* runWhile(isDue: () => boolean): AsyncGenerator<Block, void> {
    while (isDue()) {
      const { step, bytes } = steps.shift() as (typeof steps)[number]
      queuedBytes -= bytes
      const blocks = step()
      if (blocks !== undefined) yield* blocks
      recordLeft(bytes, performance.now())
    }
  }
  return {
    compress(bytes) {
      if (filling.bytes > 0 && filling.bytes + bytes.length > BATCH_BYTES) startEarly()
      const batch = filling
      const index = batch.texts.push(bytes) - 1
      batch.bytes += bytes.length
      if (batch.bytes >= BATCH_BYTES) startEarly()
      return async () => (await start(batch))[index]
    },
    add(step, bytes = 0) {
      steps.push({ step, bytes })
      queuedBytes += bytes
    },
    isFull,
    runExcess: () => runWhile(isFull),
    runAll: () => runWhile(() => steps.length > 0)
  }
}
