/** Browser stub of `compression.node.ts`: without a zstd encoder, blocks travel uncompressed. */
import type { Compression } from './nodes.ts'

export function compressionFor(_url: string): Compression | undefined {
  return undefined
}
