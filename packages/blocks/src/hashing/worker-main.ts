/**
 * The program of every hashing thread: hashes whole blocks and streams, in request order. A thread runs the
 * source text of these functions, so all their dependencies are parameters; loading a TypeScript file would
 * cost each thread 12 MB more.
 */

/** The checksums that Node computes. */
export type NodeSumName = 'md5' | 'sha1' | 'sha256' | 'sha512' | 'crc32'

export interface Sum {
  update(bytes: Uint8Array): void
  /** The result, in hex. */
  digest(): string
}

export interface BlockJob {
  name: 'sha256' | 'sha512'
  bytes: Uint8Array
}

/** The next bytes of a stream, which carries any number of contents, one after the other. */
export interface StreamJob {
  stream: number
  /** Present in the stream's first job. */
  algorithms?: readonly NodeSumName[] | undefined
  bytes: Uint8Array
  /** The offsets in `bytes` at which contents end. */
  ends: readonly number[]
  isLast?: boolean
}

/** Answered with hex digests: one per block, or one per algorithm for each content that ended. */
export type Job = { blocks: readonly BlockJob[] } | StreamJob

/** Returns a function that starts a running sum. */
export function sumFactory(
  { createHash }: Pick<typeof import('node:crypto'), 'createHash'>,
  { crc32 }: Pick<typeof import('node:zlib'), 'crc32'>
): (name: NodeSumName) => Sum {
  return (name) => {
    if (name !== 'crc32') {
      const hash = createHash(name)
      return { update: (bytes) => void hash.update(bytes), digest: () => hash.digest('hex') }
    }
    let value = 0
    return {
      update(bytes) {
        if (bytes.length > 0) value = crc32(bytes, value) // zlib resets the CRC on an unallocated buffer
      },
      digest: () => value.toString(16).padStart(8, '0')
    }
  }
}

/** Returns the function that performs a thread's jobs. */
export function jobRunner(
  { hash }: Pick<typeof import('node:crypto'), 'hash'>,
  startSum: (name: NodeSumName) => Sum
): (job: Job) => string[] {
  const streams = new Map<number, { algorithms: readonly NodeSumName[]; sums?: Sum[] | undefined }>()
  return (job) => {
    if ('blocks' in job) return job.blocks.map(({ name, bytes }) => hash(name, bytes))
    if (job.algorithms !== undefined) streams.set(job.stream, { algorithms: job.algorithms })
    const stream = streams.get(job.stream)
    if (stream === undefined) throw new Error(`stream ${job.stream} was not opened in this thread`)
    const digests: string[] = []
    let from = 0
    for (const end of job.ends) {
      const bytes = job.bytes.subarray(from, end)
      for (const [i, algorithm] of stream.algorithms.entries()) {
        // One-shot hashing takes half the time for a short content.
        const isOneShot = stream.sums === undefined && algorithm !== 'crc32'
        const sum = isOneShot ? undefined : (stream.sums?.[i] ?? startSum(algorithm))
        sum?.update(bytes)
        digests.push(sum?.digest() ?? hash(algorithm, bytes))
      }
      stream.sums = undefined
      from = end
    }
    if (from < job.bytes.length) {
      stream.sums ??= stream.algorithms.map(startSum)
      for (const sum of stream.sums) sum.update(job.bytes.subarray(from))
    }
    if (job.isLast) streams.delete(job.stream)
    return digests
  }
}
