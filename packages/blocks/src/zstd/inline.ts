/** The Zstandard codec of the event loop. */
// No named imports: on a Node without zstd they would fail before the version check can explain.
import zlib from 'node:zlib'
import { BLOCK_BYTES_MAX } from '@cairn/core'
import { isTestedV8 } from '../memory/v8-opt-in.ts'
import { isSingleFrame, zstdCodec } from './codec.ts'
import { zstdRunner } from './jobs.ts'

/** Deno and Bun imitate Node's version numbers, but not its handles. */
export const USES_HANDLES = isTestedV8() && !('deno' in process.versions || 'bun' in process.versions)

export const zstd = zstdCodec(zlib, isSingleFrame, USES_HANDLES)
export const zstdInline = zstdRunner(zstd, BLOCK_BYTES_MAX)
