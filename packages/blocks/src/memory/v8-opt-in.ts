/**
 * The process-wide opt-in for V8 tuning. Until it is set, Cairn changes no V8 flag and forces no garbage
 * collection, because both affect the whole host process.
 */

let enabled = false

/**
 * Lets Cairn tune V8 for bulk transfers, for the rest of the process: it forces minor collections as socket
 * buffers pile up, and sets compiler flags for its SIMD SHA-256. This saves CPU time and memory in a process
 * that mostly runs Cairn. Call it before the first block is hashed. It has no effect in browsers.
 */
export function enableV8Tuning(): void {
  enabled = true
}

/** Whether `enableV8Tuning` has been called. */
export function isV8TuningEnabled(): boolean {
  return enabled
}
