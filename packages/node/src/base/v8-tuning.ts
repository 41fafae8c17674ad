/** Opt-in V8 tuning for a process that is dedicated to a node. Nothing here runs unless the host asks. */
import { setFlagsFromString } from 'node:v8'
import { enableV8Tuning, isTestedV8 } from '@cairn/blocks'

/**
 * Calls before V8 optimizes a function: four times its default. The first put of thousands of small blocks
 * runs most of the node's code a few thousand times. Optimizing all of it took 40% of the CPU time, and the
 * put ended before that paid off.
 */
const CALLS_BEFORE_OPTIMIZING = 12_000

/** Raises V8's optimization threshold for the whole process. */
export function optimizeLater(): void {
  if (!isTestedV8()) return
  setFlagsFromString(`--invocation-count-for-turbofan=${CALLS_BEFORE_OPTIMIZING}`)
}

/** Implements `NodeOptions.tuneV8`. */
export function tuneV8(): void {
  enableV8Tuning()
  optimizeLater()
}
