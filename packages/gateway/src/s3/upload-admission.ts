/**
 * Admission of request bodies. A body needs a permit only once it has proved to be large. A full queue means
 * SlowDown, and an evicted client is disconnected; SDKs retry both.
 */
import type { ServerResponse } from 'node:http'
import { createAdmission, trackTransfer } from '../http/admission.ts'
import { disconnectSignal } from '../http/streams.ts'
import { S3Error } from './errors.ts'

/** Large bodies that this process receives at once, at a few MiB each. */
const UPLOADS_MAX = 64
/** Bytes that are read before a permit is needed. */
const FREE_BYTES = 64 * 1024
/** A client that sends nothing for this long may be evicted, ms. Above the delay of a lost packet. */
const IDLE_MS = 750

const admission = createAdmission(UPLOADS_MAX, { idleMs: IDLE_MS })

export async function* withAdmission(
  body: AsyncIterable<Uint8Array>,
  res: ServerResponse
): AsyncGenerator<Uint8Array> {
  const transfer = trackTransfer(() => res.destroy())
  const buffered: Uint8Array[] = []
  let length = 0
  let release: (() => void) | undefined
  try {
    for await (const piece of body) {
      transfer.resume()
      length += piece.length
      if (length <= FREE_BYTES) {
        buffered.push(new Uint8Array(piece))
        transfer.awaitClient()
        continue
      }
      if (release === undefined) {
        if (res.destroyed) throw new S3Error('IncompleteBody', 'The client has disconnected.')
        release = await admission.acquire(transfer, disconnectSignal(res))
        if (res.destroyed) release()
        else res.once('close', release) // the bytes take memory until they are stored
        yield* buffered.splice(0)
      }
      yield piece
      transfer.awaitClient()
    }
  } finally {
    transfer.resume()
  }
  yield* buffered
}
