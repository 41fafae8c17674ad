/** Parser for a CAR held in memory. Every block is verified against its CID. */
import { type Block, readCar } from '@cairn/blocks'

/** @throws CairnError BAD_CAR, BLOCK_CORRUPT, BAD_CID */
export async function blocksIn(car: Uint8Array): Promise<(Block & { readonly verified: true })[]> {
  const blocks: (Block & { readonly verified: true })[] = []
  for await (const block of (await readCar([car])).blocks) blocks.push({ ...block, verified: true })
  return blocks
}
