/** Peak resident memory of a process (VmHWM in /proc). */
import { readFile } from 'node:fs/promises'
import { currentBundle, ensureBundle } from '../../scripts/cli-bundle.mjs'

/** Memory limit of a node, regardless of how much data passes through it. */
export const PEAK_BYTES_MAX = 300e6

export async function peakBytes(pid: number | 'self'): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8')
  return 1_024 * Number(/VmHWM:\s+(\d+) kB/.exec(status)?.[1])
}

/** The CLI in the format of the package. A clone's single script starts sooner, but takes more memory. */
export function publishedProgram(): string[] {
  ensureBundle(process.execPath, process.execArgv, 'modules')
  const entry = currentBundle('modules')
  if (entry === undefined) throw new Error('the CLI could not be bundled')
  return [process.execPath, entry]
}
