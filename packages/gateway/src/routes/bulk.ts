/** Limits of the block upload and download routes, on concurrent requests and on their total memory. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createSemaphore, type Semaphore } from '@cairn/node'
import { createTransferAdmission, type TransferSlot } from '../http/admission.ts'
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
    transfer: (permit: TransferSlot) => Promise<void>
  ): Promise<void>
}

export function createBulk(nowMs: () => number): Bulk {
  const admission = createTransferAdmission(BULK_MAX, nowMs)
  return {
    uploadMemory: createUploadMemory(SENDING_BYTES, nowMs, admission.dropIdle),
    downloadMemory: createSemaphore(ANSWERING_BYTES),
    async admit(clientId, { req, res }, transfer) {
      const permit = admission.enter(clientId, (error) => {
        const disconnect = (): void => void req.destroy(error)
        if (res.headersSent) return disconnect()
        res.setHeader('connection', 'close')
        res.once('finish', disconnect) // the client gets the error first
        sendError(res, error)
      })
      try {
        await transfer(permit)
      } finally {
        permit.leave()
      }
    }
  }
}
