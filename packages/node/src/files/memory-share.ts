/**
 * Memory shares of concurrent uploads. A single file may keep the disks of all holders busy; several files
 * divide a fixed total, so memory does not grow with their number.
 */

const MIB = 1024 * 1024
/** Bytes in flight to the holders, per file and in total. */
const FILE_BYTES_MAX = 24 * MIB
const TOTAL_BYTES_MAX = 64 * MIB
/** With more files than this, one chunk per file keeps the hashing threads busy. */
const FEW_FILES = 8
/** Chunks being hashed, in total for up to `FEW_FILES` files. A single file uses at most 16. */
const HASHING_MAX = 32

export interface MemoryShare {
  /** Marks the file as longer than one chunk. Shorter files take no share. */
  grow(): void
  /** The current limit on its bytes in flight. One block is always allowed. */
  bytes(): number
  /** The current limit on its chunks being hashed. */
  maxHashing(): number
  /** Returns the share, after success or failure. */
  release(): void
}

let largeFiles = 0

export function acquireMemoryShare(): MemoryShare {
  let own = 0
  return {
    grow() {
      largeFiles += 1 - own
      own = 1
    },
    bytes: () => Math.min(FILE_BYTES_MAX, TOTAL_BYTES_MAX / Math.max(1, largeFiles)),
    maxHashing: () => (largeFiles > FEW_FILES ? 1 : Math.floor(HASHING_MAX / Math.max(1, largeFiles))),
    release() {
      largeFiles -= own
      own = 0
    }
  }
}
