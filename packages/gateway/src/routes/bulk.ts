/**
 * Admission control for the block upload and download routes. Both concurrent requests and their total memory
 * are bounded.
 */

import type { CairnNode } from '@cairn/node'
import { createSemaphore } from '@cairn/node'
import { createTransferAdmission, type TransferSlot } from '../http/admission.ts'
import {
  acceptsNdjson,
  bodyReceived,
  type HeartbeatOptions,
  sendWithHeartbeat,
  type Work
} from '../http/heartbeat.ts'
import { sendError } from '../http/streams.ts'
import { createUploadMemory } from '../http/upload-memory.ts'
import { answer } from './block-download.ts'
import { receive } from './block-upload.ts'
import type { BulkRequest } from './table.ts'

/** Limit on concurrent bulk requests; further ones get BUSY. A client has three in flight. */
export const BULK_MAX = 64
/** Limit on upload bytes that are received but not yet durable, over all requests. */
const SENDING_BYTES = 32 * 1024 * 1024
/** Limit on response bytes in memory, over all requests. */
export const ANSWERING_BYTES = 24 * 1024 * 1024

export interface Bulk {
  send(request: BulkRequest): Promise<void>
  blocks(request: BulkRequest): Promise<void>
  /** Bytes currently reserved by uploads and responses. */
  held(): { sending: number; answering: number }
}

export function createBulk(node: CairnNode, late: Pick<HeartbeatOptions, 'heartbeat' | 'onBug'>): Bulk {
  const nowMs = (): number => performance.now()
  const admission = createTransferAdmission(BULK_MAX, nowMs)
  const sending = createUploadMemory(SENDING_BYTES, nowMs, admission.dropIdle)
  const answering = createSemaphore(ANSWERING_BYTES)

  const bounded = async (
    who: string,
    { req, res }: BulkRequest,
    work: (permit: TransferSlot) => Promise<void>
  ): Promise<void> => {
    const permit = admission.enter(who, (error) => {
      const cut = (): void => void req.destroy(error)
      if (res.headersSent) return cut()
      res.setHeader('connection', 'close')
      res.once('finish', cut) // the client gets the error first
      sendError(res, error)
    })
    try {
      await work(permit)
    } finally {
      permit.leave()
    }
  }
  return {
    send: (request) =>
      bounded(request.params.id ?? '', request, (permit) => {
        const { req, res } = request
        const work = ({ signal }: Work) => receive(node, request, { sending, permit, signal })
        return sendWithHeartbeat(res, work, { ...late, lines: acceptsNdjson(req), after: bodyReceived(req) })
      }),
    blocks: (request) =>
      bounded(readerOf(request), request, (permit) => answer(node, request, { answering, permit })),
    held: () => ({ sending: sending.used(), answering: answering.used })
  }
}

/** Readers are identified by their connection, which usually stays open across retries. */
function readerOf({ req: { socket } }: BulkRequest): string {
  return `${socket.remoteAddress} ${socket.remotePort}`
}
