/**
 * Memory shares of concurrent uploads. A single file may keep the disks of all holders busy; several files
 * divide a fixed total, so memory does not grow with their number.
 */

const MIB = 1024 * 1024
/** Bytes of one file on their way to the holders, and of all files together. */
const ONE_BYTES_MAX = 24 * MIB
const ALL_BYTES_MAX = 64 * MIB
/** With more files than this, threads have enough to hash with one chunk of each. */
const FEW = 8
/** Chunks that wait for their hashes, of so few files together. One alone has use for sixteen at most. */
const AHEAD_MAX = 32

/** Of one file. */
export interface MemoryShare {
  /** The file is longer than one chunk. Shorter ones are many, and take no share. */
  grow(): void
  /** How many of its bytes may be on their way now. One block always may. */
  bytes(): number
  /** How many of its chunks may be hashed at once now. */
  ahead(): number
  /** The file has come, or was given up. */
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
