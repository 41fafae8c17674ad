/** Opt-in V8 tuning for a process that is dedicated to a node. Nothing here runs unless the host asks. */
import { setFlagsFromString } from 'node:v8'
import { enableV8Tuning, isTestedV8 } from '@cairn/blocks'

/**
 * Calls before Turbofan optimizes a function: four times V8's default. The first put of thousands of small
 * blocks runs most of the node's code a few thousand times, and ends before optimizing all of it pays off.
 */
const CALLS_BEFORE_OPTIMIZING = 12_000

/**
 * Raises V8's optimization threshold for the whole process, unless V8 lacks its mid-tier compiler (Maglev),
 * as on some CPUs. There the code would stay unoptimized meanwhile, which costs a server a fifth of its rate.
 */
export function optimizeLater(): void {
  const build: Record<string, unknown> = process.config.variables
  if (!isTestedV8() || build.v8_enable_maglev !== 1) return
  setFlagsFromString(`--invocation-count-for-turbofan=${CALLS_BEFORE_OPTIMIZING}`)
}

/** Implements `NodeOptions.tuneV8`. */
export function tuneV8(): void {
  enableV8Tuning()
  optimizeLater()
}
