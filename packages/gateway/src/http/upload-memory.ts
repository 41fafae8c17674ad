/**
 * Memory reservations for block uploads. Each reserves its announced size so that blocks are stored in large
 * batches. While others wait, a slow upload releases the unused part and continues block by block.
 */
import { type Clock, createAdmission, type Transfer } from './admission.ts'

/** Memory reserved for a block that has not arrived yet, bytes: one chunk, even if the block is larger. */
export const NEXT_BLOCK_BYTES = 1024 * 1024
/** A client is slow once it has been sending one batch for this long, ms: 6 MiB at 12 MB/s. */
const SLOW_MS = 500

export interface MemoryLease {
  /** Accounts for received bytes. Returns false if they must be stored before more are read. */
  add(bytes: number): boolean
  /** Marks the received bytes as being stored; that time does not count against the client. */
  pause(): void
  /** Marks them as stored; the client may send more. */
  resume(): void
  release(): void
}

export interface UploadMemory {
  reserve(transfer: Transfer, signal: AbortSignal, announcedBytes: number): Promise<MemoryLease>
  used(): number
}

export function createUploadMemory(capacity: number, clock: Clock): UploadMemory {
  const admission = createAdmission(capacity, { clock })
  return {
    used: admission.used,
    async reserve(transfer, signal, announcedBytes) {
      let reserved = Math.min(announcedBytes, capacity)
      let received = 0
      let batchStartMs: number | undefined
      let isSlow = false
      const shrink = (): void => {
        const unused = Math.max(0, reserved - received - NEXT_BLOCK_BYTES)
        reserved -= unused
        release(unused)
      }
      const onContention = (): void => {
        if (batchStartMs === undefined || clock.nowMs() - batchStartMs < SLOW_MS) return
        isSlow = true
        shrink()
      }
      const release = await admission.acquire({ ...transfer, onContention }, signal, reserved)
      batchStartMs = clock.nowMs()
      return {
        add(bytes) {
          received += bytes
          return !isSlow
        },
        pause() {
          batchStartMs = undefined
        },
        resume() {
          received = 0
          batchStartMs = clock.nowMs()
          if (isSlow) shrink()
        },
        release
      }
    }
  }
}
