/** Comparison of trees. A subtree that both sides link is not walked, so the cost follows the difference. */
import { CODECS, cidOfLink, isInlined, linksOf, readNode } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { type CidSet, cidSet } from '../base/cid-set.ts'
import { isLeaf } from '../blocks/dag.ts'

type GetBlock = (cid: CID) => Promise<Uint8Array>

/** Concurrent reads. A large directory has hundreds of small blocks. */
const READS_MAX = 64
/** Limit of the shared blocks that are collected, at about 40 bytes each. */
const SHARED_MAX = 1_000_000

/** An unread node of one side of a comparison. */
interface Subtree {
  readonly cid: CID
  /** The bytes below it, according to its link. If the link has none, those of its parent. */
  readonly size: number
  /**
   * The nearest ancestor that is a root or has a size of its own. If that is shared, the walk below it ends.
   * It goes on below a link without a size, by which a claim group pairs its newest trees.
   */
  readonly ancestor: Subtree | undefined
  readonly hasOwnSize: boolean
}

/**
 * Blocks of the trees `bases` at which a walk of `roots` can stop. The set may lack shared blocks, but has no
 * block that is not below a base. The largest subtrees are read first, so a shared one is recognized even if
 * its depth differs, as that of a bucket's tree does with each delta.
 */
export async function sharedBlocks(
  get: GetBlock,
  roots: readonly CID[],
  bases: readonly CID[]
): Promise<CidSet> {
  const [inBases, inRoots] = [cidSet({ byCodec: true }), cidSet({ byCodec: true })]
  /** Replaces the subtrees of at least this size by their children. */
  const expand = async (subtrees: readonly Subtree[], seen: CidSet, sizeMin: number): Promise<Subtree[]> => {
    const parents = subtrees.filter(({ size }) => size >= sizeMin)
    const next = subtrees.filter(({ size }) => size < sizeMin)
    for await (const [parent, bytes] of readNodes(get, parents)) {
      if (seen.size >= SHARED_MAX) return []
      const ancestor = parent.hasOwnSize ? parent : parent.ancestor
      for (const { cid, size = 0 } of linksOf(parent.cid, bytes)) {
        if (seen.add(cid) && !isLeaf(cid))
          next.push({ cid, size: size || parent.size, ancestor, hasOwnSize: size > 0 })
      }
    }
    return next
  }
  let older = topsOf(bases, inBases)
  // A base that is still retained must be compared with the new roots all the same.
  const added = roots.filter((cid) => !inBases.has(cid))
  let newer = topsOf(added, inRoots)
  for (;;) {
    older = older.filter((subtree) => !isWithin(subtree, inRoots))
    newer = newer.filter((subtree) => !isWithin(subtree, inBases))
    if (older.length === 0 || newer.length === 0) break
    const largest = [...older, ...newer].reduce((max, { size }) => Math.max(max, size), 0)
    older = await expand(older, inBases, largest / 2)
    newer = await expand(newer, inRoots, largest / 2)
  }
  await expand(older, inBases, 0) // a node that has grown shares the links of its smaller predecessor
  return inBases
}

function topsOf(roots: readonly CID[], seen: CidSet): Subtree[] {
  return roots
    .filter((cid) => seen.add(cid) && !isLeaf(cid))
    .map((cid) => ({ cid, size: Number.POSITIVE_INFINITY, ancestor: undefined, hasOwnSize: true }))
}

function isWithin(subtree: Subtree, blocks: CidSet): boolean {
  for (let at: Subtree | undefined = subtree; at !== undefined; at = at.ancestor)
    if (blocks.has(at.cid)) return true
  return false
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
    const nodes = [...level.values()]
    level = new Map()
    if (nodes.some(({ cid }) => cid.code !== CODECS['dag-pb'] || isInlined(cid))) return undefined
    for await (const [{ cid, weight }, block] of readNodes(get, nodes)) {
      const part = partOf(cid, block)
      if (part === undefined) return undefined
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

async function* readNodes<Node extends { cid: CID }>(
  get: GetBlock,
  nodes: readonly Node[]
): AsyncGenerator<[Node, Uint8Array], void> {
  const read = async (node: Node): Promise<[Node, Uint8Array]> => [node, await get(node.cid)]
  for (let at = 0; at < nodes.length; at += READS_MAX)
    yield* await Promise.all(nodes.slice(at, at + READS_MAX).map(read))
}
