/** The bytes that this process hashes, observed at node:crypto and at the jobs of the hashing threads. */
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { Worker } from 'node:worker_threads'
import { endWarmUp } from '@cairn/blocks/hashing'

/** Shorter inputs are keys, records and signatures, not payloads. */
const INPUT_BYTES_MIN = 16 * 1024

interface HashJob {
  blocks?: { name: string; bytes: Uint8Array }[]
  stream?: number
  algorithms?: string[]
  bytes?: Uint8Array
}

/** By algorithm, for all nodes and clients of the process together. */
export async function bytesHashedDuring(operation: () => Promise<unknown>): Promise<Record<string, number>> {
  endWarmUp()
  const totals: Record<string, number> = {}
  const count = (name: string, input: unknown): void => {
    if (!ArrayBuffer.isView(input) || input.byteLength < INPUT_BYTES_MIN) return
    totals[name] = (totals[name] ?? 0) + input.byteLength
  }
  const { hash, createHash } = crypto
  const { postMessage } = Worker.prototype
  const streams = new Map<number | undefined, HashJob['algorithms']>()
  crypto.hash = ((...all: Parameters<typeof hash>) => {
    count(all[0], all[1])
    return hash(...all)
  }) as typeof hash
  crypto.createHash = (name, options) => {
    const running = createHash(name, options)
    const update = running.update.bind(running)
    running.update = ((...all: Parameters<typeof update>) => {
      count(name, all[0])
      return update(...all)
    }) as typeof update
    return running
  }
  Worker.prototype.postMessage = function (job: HashJob, ...rest) {
    if (job.algorithms !== undefined) streams.set(job.stream, job.algorithms)
    for (const name of streams.get(job.stream) ?? []) count(name, job.bytes)
    for (const { name, bytes } of job.blocks ?? []) count(name, bytes)
    postMessage.call(this, job, ...rest)
  }
  syncBuiltinESMExports()
  try {
    await operation()
    return totals
  } finally {
    Object.assign(crypto, { hash, createHash })
    Worker.prototype.postMessage = postMessage
    syncBuiltinESMExports()
  }
}
