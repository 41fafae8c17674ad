/** Node-only entry point: hashing in worker threads, and shared block buffers. */
export { ASIDE_BYTES_MIN, type HashName, hashAside, sha256Soon } from './hashing/block-hash.ts'
export { blockBuffers, freeNow, isPaged, isShared, paged } from './hashing/buffers.ts'
export { CRCS, createSum, openSum, type RunningSum, type Sum, type SumName } from './hashing/checksums.ts'
export { type CrcKind, joinCrcs } from './hashing/crc.ts'
export { chooseLanes, createLanes, hashBeside, hasShaInstructions } from './hashing/simd-sha256.ts'
export { type LeavesOptions, leavesAhead } from './tree/leaf-pipeline.ts'
