/**
 * The process-wide opt-in for V8 tuning. Until it is set, Cairn changes no V8 flag and forces no garbage
 * collection, because both affect the whole host process.
 */

/** V8 of Node 26. Its flags are not a stable interface, so no other version is tuned. */
const TESTED_V8 = /^14\.6\./

let enabled = false

/** Whether this V8 is known to have the flags that Cairn sets, with the same effects. */
export function isTestedV8(): boolean {
  return TESTED_V8.test(globalThis.process?.versions?.v8 ?? '')
}

/**
 * Lets Cairn tune V8 for bulk transfers, for the rest of the process: it forces minor collections as socket
 * buffers pile up. This saves CPU time and memory in a process that mostly runs Cairn. It has no effect in
 * browsers, or on a version of V8 that Cairn was not tested with.
 */
export function enableV8Tuning(): void {
  enabled = isTestedV8()
}

/** Whether `enableV8Tuning` has been called, and took effect. */
export function isV8TuningEnabled(): boolean {
  return enabled
}
