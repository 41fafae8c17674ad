/** Compression and file system calls, which browsers cannot load. */

export { type Compressor, createCompressor } from './compression/compressor.ts'
export { type Compressed, compress, uncompressed, unpooled } from './compression/frames.ts'
export { homePath } from './disk/home-path.ts'
export { pathBelow } from './disk/path-below.ts'
export { renameWithRetry } from './disk/rename.ts'
export { replaceFile } from './disk/replace-file.ts'
export { diskSpace } from './disk/space.ts'
export { syncDirectory } from './disk/sync-directory.ts'
export { syncPaths } from './disk/syncs.ts'
export { ifExists, readText } from './disk/text-file.ts'
export { isSingleFrame } from './zstd/codec.ts'
