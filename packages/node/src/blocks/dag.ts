/** Best-effort DAG traversal: an unavailable block is reported, and the traversal continues. */
import { type Block, CODECS, dagBlocks } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Shell } from '../shell/shell.ts'

type DagDeps = Pick<Shell, 'reads'>

/** Placeholder for an unavailable block. It has no links. */
export const NOTHING = new Uint8Array()

/** A leaf holds a part of a file, and links to no other block. */
export function isLeaf(cid: CID): boolean {
  return cid.code === CODECS.raw
}

/** Each block with its verified bytes, which are undefined for an unavailable block. */
export async function* reachableBlocks(
  shell: DagDeps,
  root: CID,
  signal?: AbortSignal
): AsyncGenerator<{ cid: CID; bytes: Uint8Array | undefined }, void> {
  const { getBlock, missing } = retryingReader(shell, signal)
  for await (const { cid, bytes } of dagBlocks(root, getBlock) as AsyncIterable<Block>) {
    yield { cid, bytes: missing.has(`${cid}`) ? undefined : bytes }
  }
}

/** Records an unavailable block and returns a placeholder for it. */
function retryingReader({ reads }: DagDeps, signal: AbortSignal | undefined) {
  const missing = new Set<string>()
  const getBlock = async (cid: CID): Promise<Uint8Array> => {
    try {
      return await reads.uncached.get(cid, signal)
    } catch (error) {
      if (!CairnError.is(error, 'NO_PROVIDER') && !CairnError.is(error, 'BLOCK_CORRUPT')) throw error
      missing.add(`${cid}`)
      return NOTHING
    }
  }
  return { getBlock, missing }
}
