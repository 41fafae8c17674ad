/** Node-only entry point: hashing and compression in worker threads, and shared block buffers. */
export {
  endWarmUp,
  type HashName,
  hasBlockThreads,
  hashOffThread,
  /** @deprecated Use `hashOffThread`. */
  hashOffThread as hashAside,
  OFF_THREAD_BYTES_MIN,
  /** @deprecated Use `OFF_THREAD_BYTES_MIN`. */
  OFF_THREAD_BYTES_MIN as ASIDE_BYTES_MIN,
  sha256Soon,
  zstdOffThread
} from './hashing/block-hash.ts'
export { blockBuffers, freeNow, isPaged, isShared, paged } from './hashing/buffers.ts'
export { CRCS, createSum, openSum, type RunningSum, type Sum, type SumName } from './hashing/checksums.ts'
export { type CrcKind, joinCrcs } from './hashing/crc.ts'
export { chooseLanes, createLanes, hashBeside, hasShaInstructions } from './hashing/simd-sha256.ts'
export { type LeavesOptions, leavesAhead } from './tree/leaf-pipeline.ts'
export { zstd, zstdInline } from './zstd/inline.ts'
export type { ZstdJob } from './zstd/jobs.ts'
