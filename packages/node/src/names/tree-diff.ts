/**
 * Comparison of trees, level by level. A subtree that both sides link at the same depth is never read, so the
 * cost follows the difference. A subtree that has moved to another depth is read like a new one.
 */
import { CODECS, cidOfLink, isInlined, linksOf, readNode } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { type CidSet, cidSet } from '../base/cid-set.ts'
import { isLeaf } from '../blocks/dag.ts'

type GetBlock = (cid: CID) => Promise<Uint8Array>

/** Concurrent reads. A large directory has hundreds of small blocks. */
const READS_MAX = 64
/** Limit of the shared blocks that are collected, at about 40 bytes each. */
const SHARED_MAX = 1_000_000

/**
 * Blocks of the trees `bases` at which a walk of `roots` can stop. The set may lack shared blocks, but has no
 * block that is not below a base.
 */
export async function sharedBlocks(
  get: GetBlock,
  roots: readonly CID[],
  bases: readonly CID[]
): Promise<CidSet> {
  const [inBases, inRoots] = [cidSet({ byCodec: true }), cidSet({ byCodec: true })]
  const nextLevel = async (level: readonly CID[], seen: CidSet): Promise<CID[]> => {
    const next: CID[] = []
    for await (const [cid, bytes] of readNodes(get, level)) {
      if (seen.size >= SHARED_MAX) break
      for (const { cid: child } of linksOf(cid, bytes)) if (seen.add(child)) next.push(child)
    }
    return next
  }
  let older = bases.filter((cid) => inBases.add(cid))
  let newer = roots.filter((cid) => !inBases.has(cid) && inRoots.add(cid))
  for (;;) {
    older = older.filter((cid) => !isLeaf(cid) && !inRoots.has(cid))
    newer = newer.filter((cid) => !inBases.has(cid))
    if (older.length === 0 || newer.length === 0) return inBases
    older = await nextLevel(older, inBases)
    newer = await nextLevel(newer, inRoots)
  }
}

/** Content that occurs twice counts twice, as in the result of a put. */
export interface TreeSize {
  readonly blocks: number
  /** The bytes of its files. */
  readonly bytes: number
}

/**
 * The size of a UnixFS tree, as the size of `base` plus the difference. Undefined for other content, such as
 * a bucket.
 */
export async function treeSize(
  get: GetBlock,
  root: CID,
  base?: { tree: CID; size: TreeSize }
): Promise<TreeSize | undefined> {
  if (isLeaf(root)) return { blocks: 1, bytes: (await get(root)).length }
  /** For each node of a level, its occurrences below `root` minus those below the base. */
  let level = new Map<string, { cid: CID; weight: number }>()
  const count = (cid: CID, weight: number): void => {
    const sum = weight + (level.get(`${cid}`)?.weight ?? 0)
    if (sum === 0) level.delete(`${cid}`)
    else level.set(`${cid}`, { cid, weight: sum })
  }
  let [blocks, bytes] = [0, 0]
  count(root, 1)
  if (base !== undefined && !isLeaf(base.tree)) {
    count(base.tree, -1)
    ;({ blocks, bytes } = base.size)
  }
  while (level.size > 0) {
    const parents = level
    level = new Map()
    const cids = Array.from(parents.values(), ({ cid }) => cid)
    if (cids.some((cid) => cid.code !== CODECS['dag-pb'] || isInlined(cid))) return undefined
    for await (const [cid, block] of readNodes(get, cids)) {
      const part = partOf(cid, block)
      if (part === undefined) return undefined
      const weight = parents.get(`${cid}`)?.weight ?? 0
      blocks += weight * part.blocks
      bytes += weight * part.bytes
      for (const child of part.nodes) count(child, weight)
    }
  }
  return Number.isSafeInteger(blocks + bytes) ? { blocks, bytes } : undefined
}

/** The size of a node and its leaves, and its other children. */
function partOf(cid: CID, block: Uint8Array): (TreeSize & { nodes: CID[] }) | undefined {
  const node = readNode(cid, block)
  if (node.type === 'bucket') return undefined
  const part = { blocks: 1, bytes: node.type === 'file' ? node.size : 0, nodes: [] as CID[] }
  for (const [i, link] of node.type === 'symlink' ? [] : node.links.entries()) {
    const child = cidOfLink(link)
    if (isLeaf(child)) part.blocks++
    else part.nodes.push(child)
    if (node.type !== 'file') part.bytes += isLeaf(child) ? link.size : 0
    else if (!isLeaf(child)) part.bytes -= node.sizes[i] ?? 0
  }
  return part
}

async function* readNodes(get: GetBlock, level: readonly CID[]): AsyncGenerator<[CID, Uint8Array], void> {
  const nodes = level.filter((cid) => !isLeaf(cid))
  const read = async (cid: CID): Promise<[CID, Uint8Array]> => [cid, await get(cid)]
  for (let at = 0; at < nodes.length; at += READS_MAX)
    yield* await Promise.all(nodes.slice(at, at + READS_MAX).map(read))
}
