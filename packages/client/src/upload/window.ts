/**
 * Upload window: an upload has as many bytes in flight as were lately confirmed in a few seconds. On a slow
 * line batches are therefore small, so that progress is frequent and a failure loses little.
 */

const MIB = 1024 * 1024
/** Target time from sending a batch to its confirmation, ms. Several round trips of a satellite link. */
const TARGET_MS = 8_000
const BATCHES_PER_WINDOW = 3
/** One chunk per batch. On a fast line, the first confirmation opens the window fully. */
const INITIAL_BYTES = BATCHES_PER_WINDOW * MIB
/** With less, the requests' own overhead would count. With more, a stopping node could not wait for them. */
const BYTES_MIN = MIB / 8

export interface UploadWindow {
  bytes(): number
  /** The size at which a batch is sent, unless memory limits it further. */
  batchBytes(): number
  /** Records a batch's duration, and the bytes of its upload that were confirmed in that time. */
  record(confirmedBytes: number, elapsedMs: number): void
}

/** Uploads over the same line share the estimate, and each may have that many bytes in flight. */
export function createUploadWindow(initialBytes = INITIAL_BYTES): UploadWindow {
  let bytes = initialBytes
  return {
    bytes: () => bytes,
    batchBytes: () => bytes / BATCHES_PER_WINDOW,
    record(confirmedBytes, elapsedMs) {
      // A quick batch may simply have been small, so it never shrinks the window.
      const floor = elapsedMs < TARGET_MS ? bytes : BYTES_MIN
      bytes = Math.max(floor, (confirmedBytes * TARGET_MS) / Math.max(1, elapsedMs))
    }
  }
}
