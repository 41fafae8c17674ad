/**
 * Merkle trees as in RFC 6962 section 2.1, for signing many items at once. Leaves and inner nodes are hashed
 * with different prefixes, so neither can pose as the other. A claim on ten thousand blocks costs one Ed25519
 * operation plus a short inclusion proof per block.
 */
import { equalBytes } from './bytes.ts'
import { SHA256_BYTES } from './crypto.ts'
import { leafHash, nodeHash, type Sha256 } from './merkle-hashes.ts'

/** Maximum path length: 2^20 leaves, far more than a batch may hold. */
export const PATH_STEPS_MAX = 20

/** All levels of a tree: the hashes of the leaves first, the root last. A tree has at least one leaf. */
export type MerkleTree = readonly (readonly Uint8Array[])[]

export function merkleTree(leaves: readonly Uint8Array[], sha256: Sha256): MerkleTree {
  if (leaves.length === 0) throw new RangeError('a Merkle tree needs a leaf')
  let level = leaves.map((leaf) => leafHash(leaf, sha256))
  const levels = [level]
  while (level.length > 1) {
    const above: Uint8Array[] = []
    for (let i = 0; i < level.length; i += 2) {
      const left = level[i] as Uint8Array
      const right = level[i + 1]
      // An odd last node moves up unchanged. That gives the tree of RFC 6962, which splits at a power of two.
      above.push(right === undefined ? left : nodeHash(left, right, sha256))
    }
    level = above
    levels.push(level)
  }
  return levels
}

export function merkleRoot(tree: MerkleTree): Uint8Array {
  return tree[tree.length - 1]?.[0] as Uint8Array
}

/** The hashes that lead from leaf `index` to the root, lowest first. */
export function merklePath(tree: MerkleTree, index: number): Uint8Array[] {
  const path: Uint8Array[] = []
  let at = index
  for (const level of tree.slice(0, -1)) {
    const sibling = level[at ^ 1]
    if (sibling !== undefined) path.push(sibling)
    at >>= 1
  }
  return path
}

/** Cache of verified nodes of one tree, in pages of adjacent nodes. The caller bounds its size. */
export type KnownNodes = Map<number, Uint8Array>

const LEVEL_NODES = 2 ** PATH_STEPS_MAX
/** Nodes per page. A page holds their hashes, then one flag byte for each. */
const PAGE_NODES = 16
const FLAGS_AT = PAGE_NODES * SHA256_BYTES

function nodeAt(level: number, index: number): number {
  return level * LEVEL_NODES + index
}

/** Whether the node's cached hash equals the one in `bytes` at `from`. */
function isKnownAs(known: KnownNodes | undefined, node: number, bytes: Uint8Array, from: number): boolean {
  const position = node % PAGE_NODES
  const page = known?.get(node - position)
  if (page?.[FLAGS_AT + position] !== 1) return false
  for (let i = 0; i < SHA256_BYTES; i++)
    if (page[position * SHA256_BYTES + i] !== bytes[from + i]) return false
  return true
}

function learn(known: KnownNodes, { node, hash }: Seen): void {
  const position = node % PAGE_NODES
  const page = known.get(node - position) ?? new Uint8Array(FLAGS_AT + PAGE_NODES)
  known.set(node - position, page)
  page.set(hash, position * SHA256_BYTES)
  page[FLAGS_AT + position] = 1
}

interface Seen {
  node: number
  hash: Uint8Array
}

interface Proof {
  leaf: Uint8Array
  index: number
  count: number
  /** Its hashes are concatenated, as on the wire. */
  path: Uint8Array
  root: Uint8Array
}

/**
 * Whether `leaf` is number `index` of `count` leaves under `root`. Never throws, whatever a peer sent.
 * With `known`, hashing stops at the first cached node, so n leaves cost 2n hashes instead of n log n. The
 * rest of the path is still compared with the cache, because it is forwarded to other members.
 */
export function verifyPacked(proof: Proof, sha256: Sha256, known?: KnownNodes): boolean {
  const { leaf, index, count, path, root } = proof
  // The shifts below work on 32 bits, which larger counts would exceed.
  if (index >= count || count > LEVEL_NODES) return false
  const seen: Seen[] = []
  let hash = leafHash(leaf, sha256)
  let isKnown = false
  let at = index
  let last = count - 1
  let from = 0
  for (let level = 0; last > 0; level++, at >>= 1, last >>= 1) {
    const node = nodeAt(level, at)
    isKnown ||= isKnownAs(known, node, hash, 0)
    if (at % 2 === 0 && at === last) continue // an odd last node has no sibling
    const end = from + SHA256_BYTES
    if (end > path.length) return false
    if (isKnown) {
      if (!isKnownAs(known, node ^ 1, path, from)) return verifyPacked(proof, sha256)
    } else {
      const other = path.subarray(from, end)
      seen.push({ node, hash }, { node: node ^ 1, hash: other })
      hash = at % 2 === 1 ? nodeHash(other, hash, sha256) : nodeHash(hash, other, sha256)
    }
    from = end
  }
  if (from !== path.length || !(isKnown || equalBytes(hash, root))) return false
  if (known !== undefined) for (const one of seen) learn(known, one)
  return true
}
