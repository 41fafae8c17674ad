/** Stages of a streaming upload, for `pipe`. The client and a node's file API share them. */
import type { UploadWindow } from './window.ts'

export interface Batching<Item, Batch> {
  open(item: Item): Batch | Promise<Batch>
  add(batch: Batch, item: Item): void
  isFull(batch: Batch): boolean
  /** Items with different keys never share a batch. */
  keyOf?(item: Item): unknown
}

/** Groups items. Each is added before the next is requested, so the source may reuse its buffer. */
export function inBatches<Item, Batch>({ open, add, isFull, keyOf }: Batching<Item, Batch>) {
  return async function* (items: AsyncIterable<Item>): AsyncGenerator<Batch, void> {
    const filling = new Map<unknown, Batch>()
    for await (const item of items) {
      const key = keyOf?.(item)
      const batch = filling.get(key) ?? (await open(item))
      filling.set(key, batch)
      add(batch, item)
      if (!isFull(batch)) continue
      filling.delete(key)
      yield batch
    }
    yield* filling.values()
  }
}

/** With fewer batches in flight, the line would idle during each acknowledgement. */
const BATCHES_MIN = 2

export interface Sending<Batch> {
  send(batch: Batch): Promise<unknown>
  window: UploadWindow
  /** Whether memory allows another batch besides those in flight. */
  hasMemory(inFlight: { batches: number; bytes: number }): boolean
  /** Aborted with the first error. */
  failed?: AbortController
  /** Ends the upload. It must follow `failed`. */
  signal?: AbortSignal
}

/**
 * The sink: sends batches concurrently, and requests the next only while the window has space. After a
 * failure it awaits the batches in flight, but not the source, which may be stalled.
 */
export function sendWindowed<Batch extends { bytes: number }>(options: Sending<Batch>) {
  const { send, window, hasMemory, failed = new AbortController(), signal = failed.signal } = options
  const inFlight = new Set<Promise<void>>()
  let bytes = 0
  let confirmedBytes = 0
  const sendOne = async (batch: Batch): Promise<void> => {
    const [startedMs, confirmedBefore] = [performance.now(), confirmedBytes]
    bytes += batch.bytes
    await send(batch)
    bytes -= batch.bytes
    confirmedBytes += batch.bytes
    window.record(confirmedBytes - confirmedBefore, performance.now() - startedMs)
  }
  const hasSpace = (): boolean =>
    (inFlight.size < BATCHES_MIN || bytes < window.bytes()) && hasMemory({ batches: inFlight.size, bytes })
  const sendAll = async (batches: AsyncIterable<Batch>): Promise<void> => {
    for await (const batch of batches) {
      signal.throwIfAborted()
      const sending: Promise<void> = sendOne(batch)
        .catch((error) => failed.abort(error))
        .finally(() => inFlight.delete(sending))
      inFlight.add(sending)
      while (inFlight.size > 0 && !hasSpace()) await Promise.race(inFlight)
      signal.throwIfAborted()
    }
  }
  return async (batches: AsyncIterable<Batch>): Promise<void> => {
    signal.throwIfAborted()
    const stopped = Promise.withResolvers<unknown>()
    signal.addEventListener('abort', stopped.resolve)
    await Promise.race([sendAll(batches), stopped.promise]).catch((error) => failed.abort(error))
    signal.removeEventListener('abort', stopped.resolve)
    await Promise.all(inFlight)
    signal.throwIfAborted()
  }
}
