/**
 * Compression of a put's blocks on the node where they enter the network. Holders verify and store the frames
 * as they are, so a block is compressed once however many replicas it has.
 */
import { type Compressed, compress, isWorthCompressing } from '@cairn/store'
import type { Pending } from '../shell/subsystems.ts'

/** Adds the compressed form to the blocks that are worth it. */
export async function compressAll(
  blocks: readonly Pending[]
): Promise<(Pending & { compressed?: Compressed | undefined })[]> {
  const result: (Pending & { compressed?: Compressed | undefined })[] = [...blocks]
  const compressing = blocks.flatMap((block, i) => {
    if (block.bytes === undefined || !isWorthCompressing(block.bytes)) return []
    return compress(block.bytes).then((compressed) => result.splice(i, 1, { ...block, compressed }))
  })
  await Promise.all(compressing)
  return result
}
