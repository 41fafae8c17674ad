/** The probe that predicts whether a block compresses: the collision entropy of a sample of its bytes. */
import { BLOCK_BYTES_MAX } from '@cairn/core'

/** A smaller block cannot save more than its own index row takes. */
const COMPRESS_BYTES_MIN = 512
/** The sample: 1 KiB, in runs that are spread over the block. */
const SAMPLE_RUNS = 32
const SAMPLE_RUN_BYTES = 32
/** Shifts each run within its stride. Evenly spaced runs would all hit the headers of a file's pages. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2
/** Media files and archives are near 1.1, base64 is at 4, and text above 10. */
export const REDUNDANCY_MIN = 1.3

const counts = new Uint16Array(256)

/**
 * Equal bytes in the sample, as a multiple of those in random data; 0 for a block that is never compressed.
 * It takes a few microseconds, and misses blocks that repeat long runs of random bytes.
 */
export function redundancyOf(bytes: Uint8Array): number {
  if (bytes.length < COMPRESS_BYTES_MIN || bytes.length > BLOCK_BYTES_MAX) return 0
  const runs = Math.min(SAMPLE_RUNS, Math.floor(bytes.length / SAMPLE_RUN_BYTES))
  const stride = Math.floor(bytes.length / runs)
  counts.fill(0)
  let collisions = 0
  for (let run = 0; run < runs; run++) {
    const from = run * stride + Math.floor((((run + 1) * GOLDEN_RATIO) % 1) * (stride - SAMPLE_RUN_BYTES))
    for (let i = from; i < from + SAMPLE_RUN_BYTES; i++) {
      const byte = bytes[i] as number
      const count = counts[byte] as number
      collisions += count
      counts[byte] = count + 1
    }
  }
  const sampled = runs * SAMPLE_RUN_BYTES
  return (2 * counts.length * collisions) / (sampled * (sampled - 1))
}
