/**
 * Adaptive commit delay, as in ext4's journal and PostgreSQL's `commit_siblings`. A few clients that each
 * send one file after the other drift apart, until every upload carries one or two files. So a small batch
 * waits for as many files as were recently in progress together. A single client never waits, and nobody
 * waits longer than the last upload took.
 */
import { CHUNK_BYTES } from '@cairn/blocks'
import { within } from '../base/within.ts'

/** A batch of this size has spread its fixed cost. Waiting for more would only leave the disks idle. */
const ENOUGH_FILES = 8
const ENOUGH_BYTES = CHUNK_BYTES
/** Limit on the delay, for the batch after an upload that stalled. */
const DELAY_MS_MAX = 100

export interface CommitDelay {
  /** A file has arrived. It is in progress until the returned function is called. */
  onQueued(bytes: number): () => void
  /** An upload takes these queued files. Call the returned function when it has ended. */
  onUpload(files: number, bytes: number): () => void
  /** Resolves when the queued files should be uploaded. Undefined if that is now. */
  wait(): Promise<void> | undefined
}

export function createCommitDelay(): CommitDelay {
  const queued = { files: 0, bytes: 0 }
  let inProgress = 0
  /** The most files that were in progress together since the last upload began. */
  let expected = 0
  let lastUploadMs = 0
  let filled: PromiseWithResolvers<void> | undefined
  const isEnough = (): boolean =>
    queued.files >= Math.min(expected, ENOUGH_FILES) || queued.bytes >= ENOUGH_BYTES

  return {
    onQueued(bytes) {
      queued.files++
      queued.bytes += bytes
      expected = Math.max(expected, ++inProgress)
      if (isEnough()) filled?.resolve()
      return () => void inProgress--
    },
    onUpload(files, bytes) {
      queued.files -= files
      queued.bytes -= bytes
      expected = inProgress
      filled?.resolve()
      filled = undefined
      const startedMs = performance.now()
      return () => {
        lastUploadMs = performance.now() - startedMs
      }
    },
    wait() {
      if (isEnough()) return undefined
      filled ??= Promise.withResolvers()
      return within(Math.min(lastUploadMs, DELAY_MS_MAX), filled.promise)
    }
  }
}
