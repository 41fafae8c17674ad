/** Recent disk usage and request counts of this node, sampled in memory for the web UI's graphs. */
import type { CairnNode } from '@cairn/node'

const SAMPLE_MS = 60_000
/** One day. */
const SAMPLES_MAX = 1_440

export interface Sample {
  /** The end of the sample's interval, as time before now. */
  agoMs: number
  diskBytes: number
  /** Requests during the interval. */
  requests: number
}

export interface History {
  /** Oldest first. The last sample is the interval that is still running. */
  samples(): Sample[]
  close(): void
}

/** @param requests the total number of requests so far */
export function recordHistory(node: Pick<CairnNode, 'stored'>, requests: () => number): History {
  const read = () => ({ atMs: performance.now(), diskBytes: node.stored().diskBytes, total: requests() })
  const readings = [read()]
  const timer = setInterval(() => {
    if (readings.push(read()) > SAMPLES_MAX) readings.shift()
  }, SAMPLE_MS).unref()
  return {
    samples() {
      const now = read()
      return [...readings, now].map(({ atMs, diskBytes, total }, i) => ({
        agoMs: Math.round(now.atMs - atMs),
        diskBytes,
        requests: total - (readings[i - 1]?.total ?? total)
      }))
    },
    close: () => clearInterval(timer)
  }
}
