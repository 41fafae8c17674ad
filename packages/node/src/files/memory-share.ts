/**
 * Memory shares of concurrent uploads. A single file may keep the disks of all holders busy; several files
 * divide a fixed total, so memory does not grow with their number.
 */

const MIB = 1024 * 1024
/** Bytes in flight to the holders, per file and in total. */
const ONE_BYTES_MAX = 24 * MIB
const ALL_BYTES_MAX = 64 * MIB
/** With more files than this, one chunk per file keeps the hashing threads busy. */
const FEW = 8
/** Chunks being hashed, in total for up to `FEW` files. A single file uses at most 16. */
const AHEAD_MAX = 32

/** The share of one file. */
export interface MemoryShare {
  /** Marks the file as longer than one chunk. Shorter files take no share. */
  grow(): void
  /** The current limit on its bytes in flight. One block is always allowed. */
  bytes(): number
  /** The current limit on its chunks being hashed. */
  ahead(): number
  /** Returns the share, after success or failure. */
  leave(): void
}

let long = 0

export function takeMemoryShare(): MemoryShare {
  let own = 0
  return {
    grow() {
      long += 1 - own
      own = 1
    },
    bytes: () => Math.min(ONE_BYTES_MAX, ALL_BYTES_MAX / Math.max(1, long)),
    ahead: () => (long > FEW ? 1 : Math.floor(AHEAD_MAX / Math.max(1, long))),
    leave() {
      long -= own
      own = 0
    }
  }
}
