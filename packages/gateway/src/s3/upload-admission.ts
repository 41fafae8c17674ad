/**
 * Admission control for request bodies. A body takes a slot only once it has proved to be large, and while
 * others wait for a slot, a body whose client has stopped sending is cut off. SDKs retry that.
 */
import type { ServerResponse } from 'node:http'
import { createSemaphore } from '@cairn/node'
import { disconnectSignal } from '../http/streams.ts'
import { S3Error } from './errors.ts'

/** Large bodies that this process receives at once, at a few MiB each. */
const UPLOADS_MAX = 64
/** Further ones get SlowDown. */
const WAITING_MAX = 1_024
/** Bytes that are read before a slot is needed. */
const FREE_BYTES = 64 * 1024
/** A client that sends nothing for this long loses a slot that others wait for, ms. Above a lost packet. */
const IDLE_MS = 750
const CHECK_MS = 100

const slots = createSemaphore(UPLOADS_MAX, { waitingMax: WAITING_MAX })

export async function* admitted(
  body: AsyncIterable<Uint8Array>,
  res: ServerResponse
): AsyncGenerator<Uint8Array> {
  const first: Uint8Array[] = []
  let length = 0
  let release: (() => void) | undefined
  let timer: NodeJS.Timeout | undefined
  /** Counted in checks, not in time, so that a busy event loop does not make a client look idle. */
  let idleChecks: number | undefined
  try {
    for await (const piece of body) {
      length += piece.length
      if (length <= FREE_BYTES) {
        first.push(new Uint8Array(piece))
        continue
      }
      idleChecks = undefined
      if (release === undefined) {
        if (res.destroyed) throw new S3Error('IncompleteBody', 'The client has disconnected.')
        const held = await slots.acquire(1, disconnectSignal(res))
        release = () => held()
        if (res.destroyed) release()
        else res.once('close', release) // the bytes take memory until they are stored
        timer = setInterval(() => {
          if (idleChecks !== undefined && ++idleChecks * CHECK_MS >= IDLE_MS && slots.waiting > 0)
            res.destroy()
        }, CHECK_MS)
        yield* first.splice(0)
      }
      yield piece
      idleChecks = 0
    }
  } finally {
    clearInterval(timer)
  }
  yield* first
}
