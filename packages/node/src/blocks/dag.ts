/** Best-effort DAG traversal: an unavailable block is reported, and the traversal continues. */
import { type Block, CODECS, dagBlocks, type Folder, isInlined, linksOf, walkObjects } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { cidSet } from '../base/cid-set.ts'
import type { Shell } from '../shell/shell.ts'

type DagDeps = Pick<Shell, 'reads'>

/** Placeholder for an unavailable block. It has no links. */
export const NOTHING = new Uint8Array()

/** A leaf holds a part of a file, and links to no other block. */
export function isLeaf(cid: CID): boolean {
  return cid.code === CODECS.raw
}

export interface Reached {
  cid: CID
  /** Bytes. Undefined if the block is unavailable, in which case its children were not visited. */
  size: number | undefined
}

/** Limit on leaf sizes cached from links. Further leaves are read. */
const SIZES_MAX = 100_000

/** Skips reading leaves whose size is in their link, so a status check transfers no file contents. */
export async function* reachable(
  shell: DagDeps,
  root: CID,
  signal?: AbortSignal
): AsyncGenerator<Reached, void> {
  const reader = retryingReader(shell, signal)
  const sizes = new Map<string, number>()
  const getBlock = async (cid: CID): Promise<Uint8Array> => {
    const bytes = await reader.getBlock(cid)
    for (const { cid: below, size } of linksOf(cid, bytes)) {
      if (isLeaf(below) && size !== undefined && sizes.size < SIZES_MAX) sizes.set(`${below}`, size)
    }
    return bytes
  }
  for await (const { cid, bytes } of dagBlocks(root, getBlock, { unread: true })) {
    const knownSize = isLeaf(cid) ? sizes.get(`${cid}`) : bytes.length
    sizes.delete(`${cid}`)
    const size = knownSize ?? (await reader.getBlock(cid)).length
    yield { cid, size: reader.missing.has(`${cid}`) ? undefined : size }
  }
}

/** The same for a bucket's objects whose keys begin with a prefix. Each block comes once. */
export async function* reachableIn(
  shell: DagDeps,
  { bucket, prefix }: Folder,
  signal?: AbortSignal
): AsyncGenerator<Reached, void> {
  const visited = cidSet()
  for await (const object of walkObjects(bucket, (cid) => shell.reads.get(cid, signal), { prefix })) {
    if (isInlined(object.cid)) continue // an empty folder of a directory takes no block
    for await (const reached of reachable(shell, object.cid, signal)) {
      if (visited.has(reached.cid)) continue
      visited.add(reached.cid)
      yield reached
    }
  }
}

/** The same with verified bytes, which are undefined for an unavailable block. */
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
      return await reads.get(cid, signal)
    } catch (error) {
      if (!CairnError.is(error, 'NO_PROVIDER') && !CairnError.is(error, 'BLOCK_CORRUPT')) throw error
      missing.add(`${cid}`)
      return NOTHING
    }
  }
  return { getBlock, missing }
}
