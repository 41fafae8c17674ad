/** Peak resident memory of a process, from /proc. */
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { currentBundle, ensureBundle } from '../../scripts/cli-bundle.mjs'

/** Memory limit of a node, regardless of how much data passes through it. */
export const PEAK_BYTES_MAX = 300e6

/** The same limit without mapped files, of which Node's binary takes at least 60 MB. */
export const ANONYMOUS_BYTES_MAX = 240e6
const SAMPLE_MS = 20

const bytesIn = (status: string, field: 'VmHWM' | 'RssAnon'): number =>
  1_024 * Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1])

export async function peakBytes(pid: number | 'self'): Promise<number> {
  return bytesIn(await readFile(`/proc/${pid}/status`, 'utf8'), 'VmHWM')
}

/**
 * The peak without mapped files during `work`, sampled because Linux does not record it. LevelDB maps the
 * tables of the index, twice over while it compacts them, and the kernel can drop those pages at any time.
 */
export async function anonymousPeakBytes(pid: number, work: () => Promise<unknown>): Promise<number> {
  let peak = 0
  const sample = (): void => {
    peak = Math.max(peak, bytesIn(readFileSync(`/proc/${pid}/status`, 'utf8'), 'RssAnon'))
  }
  const timer = setInterval(sample, SAMPLE_MS)
  await work().finally(() => clearInterval(timer))
  sample()
  return peak
}

/** The CLI in the format of the package. A clone's single script starts sooner, but takes more memory. */
export function publishedProgram(): string[] {
  ensureBundle(process.execPath, process.execArgv, 'modules')
  const entry = currentBundle('modules')
  if (entry === undefined) throw new Error('the CLI could not be bundled')
  return [process.execPath, entry]
}
