/** How soon V8 makes fast code of what a node runs. */
import { setFlagsFromString } from 'node:v8'

/**
 * Calls of a function before it is optimized: four times what V8 waits for. The first put of thousands of
 * small blocks runs most of a node's code some thousand times. To optimize all of that took two fifths of
 * the processor's time, and the put was over before it paid.
 */
const CALLS_LEAST = 12_000
/** Versions of V8 that know the option. Others would complain. */
const KNOWN = /^1[23]\./

/** For a process that is a node and nothing else. */
export function optimizeLater(): void {
  if (KNOWN.test(process.versions.v8)) setFlagsFromString(`--invocation-count-for-turbofan=${CALLS_LEAST}`)
}
