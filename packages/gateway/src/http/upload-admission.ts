/**
 * Admission of uploaded files. A body needs a permit only once it has proved to be large. A silent client may
 * be stalled, or its TCP may be waiting to retransmit on a full line, and the node cannot tell which. So
 * while others wait, a silent upload is suspended: it gives up its permit, stays connected, and queues again
 * when its next bytes arrive. Only an upload for whose suspension there is no memory can be evicted.
 */
import type { ServerResponse } from 'node:http'
import { createSemaphore, type Release } from '@cairn/node'
import { type Clock, createAdmission, SYSTEM_CLOCK, trackTransfer } from './admission.ts'
import { disconnectSignal } from './streams.ts'

const MIB = 1024 * 1024
/** Large bodies that this process receives at once, at a few MiB each. */
export const UPLOADS_MAX = 64
/** Bytes that are read before a permit is needed. */
const FREE_BYTES = 64 * 1024
/** An upload that is silent for this long may be suspended, ms. Above the delay of one lost packet. */
const SUSPEND_MS = 750
/**
 * A suspended upload counts with the bytes received, up to this: a partial chunk, and a batch not yet sent.
 */
export const HELD_BYTES_MAX = 2 * MIB
/** Memory of all suspended uploads: as much as the admitted ones hold. */
const SUSPENDED_BYTES_MAX = UPLOADS_MAX * HELD_BYTES_MAX
/** An upload that cannot be suspended may be evicted after this silence, ms: the AWS CLI's own timeout. */
export const EVICT_MS = 60_000

export function createUploadAdmission(clock: Clock) {
  const admission = createAdmission(UPLOADS_MAX, { idleMs: EVICT_MS, clock })
  const suspendedMemory = createSemaphore(SUSPENDED_BYTES_MAX)

  return async function* (body: AsyncIterable<Uint8Array>, res: ServerResponse): AsyncGenerator<Uint8Array> {
    const transfer = trackTransfer(() => res.destroy(), clock)
    const buffered: Uint8Array[] = []
    let length = 0
    let isAdmitted = false
    let signal: AbortSignal | undefined
    /** Releases the permit, or the memory of the suspension. */
    let release: Release | undefined
    const hold = (next: Release | undefined): void => {
      release?.()
      release = next
    }
    transfer.onContention = (idleMs) => {
      const memory = idleMs >= SUSPEND_MS && suspendedMemory.tryAcquire(Math.min(length, HELD_BYTES_MAX))
      if (!memory) return
      isAdmitted = false
      hold(memory)
    }
    const admit = async (): Promise<void> => {
      if (signal === undefined) res.once('close', () => hold(undefined)) // the bytes take memory until stored
      signal ??= disconnectSignal(res)
      hold(await admission.acquire(transfer, signal))
      isAdmitted = true
      if (res.destroyed) hold(undefined)
    }
    try {
      for await (const piece of body) {
        transfer.resume()
        length += piece.length
        if (length <= FREE_BYTES) buffered.push(new Uint8Array(piece))
        else {
          if (!isAdmitted) await admit()
          if (buffered.length > 0) yield* buffered.splice(0)
          yield piece
        }
        transfer.awaitClient()
      }
    } finally {
      transfer.resume()
    }
    yield* buffered
  }
}

/** Passes the body on while its upload is admitted. @throws CairnError BUSY if the queue is full */
export const withAdmission = createUploadAdmission(SYSTEM_CLOCK)
