/** Node-only entry point: hashing and compression in worker threads, and shared block buffers. */
export { endWarmUp, hashOffThread, OFF_THREAD_BYTES_MIN, sha256Soon } from './hashing/block-hash.ts'
export { blockBuffers, freeNow, isPaged, isShared, paged } from './hashing/buffers.ts'
export { CRCS, loadSum, openSum, type RunningSum, type Sum } from './hashing/checksums.ts'
export { joinCrcs } from './hashing/crc.ts'
export { leavesAhead } from './tree/leaf-pipeline.ts'
export { zstd, zstdInline } from './zstd/inline.ts'
export type { ZstdJob } from './zstd/jobs.ts'
