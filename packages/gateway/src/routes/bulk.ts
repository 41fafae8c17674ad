/** Limits of the block upload and download routes, on concurrent requests and on their total memory. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { CairnError } from '@cairn/core'
import { createSemaphore, type Semaphore } from '@cairn/node'
import { IDLE_MS, SYSTEM_CLOCK, type TrackedTransfer, trackTransfer } from '../http/admission.ts'
import { createRetryQueue } from '../http/retry-queue.ts'
import { sendError } from '../http/streams.ts'
import { createUploadMemory, type UploadMemory } from '../http/upload-memory.ts'

/** Limit on concurrent bulk requests; further ones get BUSY. A client has three in flight. */
export const BULK_MAX = 64
/** Limit on upload bytes that are received but not yet durable, over all requests. */
const SENDING_BYTES = 32 * 1024 * 1024
/** Limit on response bytes in memory, over all requests. */
export const ANSWERING_BYTES = 24 * 1024 * 1024

export interface Bulk {
  uploadMemory: UploadMemory
  downloadMemory: Semaphore
  /** Runs a transfer. `clientId` identifies it across retries. @throws CairnError BUSY */
  admit(
    clientId: string,
    request: { req: IncomingMessage; res: ServerResponse },
    work: (transfer: TrackedTransfer) => Promise<void>
  ): Promise<void>
}

export function createBulk(): Bulk {
  const enter = createRetryQueue(BULK_MAX, SYSTEM_CLOCK)
  return {
    uploadMemory: createUploadMemory(SENDING_BYTES, SYSTEM_CLOCK),
    downloadMemory: createSemaphore(ANSWERING_BYTES),
    async admit(clientId, { req, res }, work) {
      const transfer = trackTransfer(() => evict(req, res))
      const release = enter(clientId, transfer)
      await work(transfer).finally(release)
    }
  }
}

/** The error is BUSY because clients retry that. On a full line, a working client can be idle too. */
function evict(req: IncomingMessage, res: ServerResponse): void {
  const error = new CairnError('BUSY', `the transfer was idle for ${IDLE_MS / 1_000} s while others waited`, {
    hint: 'retry; acknowledged blocks need not be sent again'
  })
  if (res.headersSent) return void req.destroy(error)
  res.setHeader('connection', 'close')
  res.once('finish', () => req.destroy(error)) // the client gets the error first
  sendError(res, error)
}
