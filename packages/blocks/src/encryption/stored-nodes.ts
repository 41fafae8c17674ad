/**
 * The nodes of an encrypted tree, each with the blocks that it links to. With them, an update takes over an
 * unchanged directory as a whole, without packing or encrypting anything in it. Nodes are identified by their
 * accesses, so `blocks` and `children` lead to exactly the blocks that a reader of the node needs.
 * A node takes about 400 bytes, and each of its pages and leaves 35 more.
 */
import { equalBytes } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { idOfCid } from '../dag/default-cid.ts'
import type { UnixfsNode } from '../dag/unixfs.ts'
import { ACCESS_BYTES, HASH_BYTES, inlinedNodeIn, isPacked, isVersion1, storedBytesOf } from './access.ts'
import { ciphertextLength, paddedLength } from './block.ts'
import { accessTo } from './decrypt-tree.ts'

/** Bytes are held as strings, because a small buffer would take three times their memory. */
export interface StoredNode {
  readonly access: string
  /** The size of its own block. Undefined if it is inlined. */
  storedBytes: number | undefined
  /** Its links with a name: the entries of a directory, or its shards. */
  namedLinks: number
  hasPages: boolean
  /** The hash and the size of each page and leaf that it links to. Undefined until it is added. */
  blocks: string | undefined
  children: readonly StoredNode[]
}

/** The directories of a tree, by their plain CIDs. */
export interface StoredDirectories {
  find(directory: CID): StoredNode | undefined
}

export interface StoredNodes extends StoredDirectories {
  /**
   * Call it for every node of a tree without leaves of version 1, before `find`.
   * @param read the size of its plain block, and what its links point to
   */
  add(cid: CID, node: UnixfsNode, read: { plainBytes: number; targets: readonly LinkTarget[] }): void
}

export interface LinkTarget {
  readonly cid: CID
  /** The answer of `isLeafFile`. Such a file needs no `add`. */
  readonly isLeafFile: boolean
}

const NO_CHILDREN: readonly StoredNode[] = []
/** A hash, and a size in three bytes. */
const BLOCK_CHARS = HASH_BYTES + 3

export function createStoredNodes(): StoredNodes {
  const byAccess = new Map<string, StoredNode>()
  const directories = new Map<string, StoredNode>()
  const nodeAt = (bytes: Uint8Array): StoredNode => {
    const access = idOfCid(bytes)
    const empty = {
      storedBytes: undefined,
      namedLinks: 0,
      hasPages: false,
      blocks: undefined,
      children: NO_CHILDREN
    }
    const node = byAccess.get(access) ?? { access, ...empty }
    byAccess.set(access, node)
    return node
  }
  return {
    find: (directory) => directories.get(idOfCid(directory.bytes)),
    add(cid, node, { plainBytes, targets }) {
      const own = accessTo(cid) as Uint8Array
      const stored = nodeAt(own)
      // A range may equal a directory, but its pages also hold the files of the next range.
      const linksToEntries = node.type === 'directory' || (node.type === 'shard' && node.bits > 0)
      const [blocks, children]: [string[], StoredNode[]] = [[], []]
      let previous: Uint8Array | undefined
      for (const { cid: child, isLeafFile } of targets) {
        const access = accessTo(child) as Uint8Array
        if (!isLeafFile) {
          const below = nodeAt(access)
          children.push(below)
          if (linksToEntries) directories.set(idOfCid(child.bytes), below)
          continue
        }
        stored.hasPages ||= isPacked(access)
        const hash = access.subarray(0, HASH_BYTES)
        if (previous === undefined || !equalBytes(hash, previous)) blocks.push(blockText(hash, access))
        previous = hash
      }
      stored.blocks = blocks.join('')
      if (children.length > 0) stored.children = children
      if (node.type !== 'file') stored.namedLinks = targets.length
      if (isVersion1(own))
        stored.storedBytes = ciphertextLength(paddedLength(plainBytes + targets.length * ACCESS_BYTES))
      else if (inlinedNodeIn(own) === undefined) stored.storedBytes = storedBytesOf(own)
    }
  }
}

function blockText(hash: Uint8Array, access: Uint8Array): string {
  const bytes = storedBytesOf(access)
  return idOfCid(hash) + String.fromCharCode(bytes >> 16, (bytes >> 8) & 255, bytes & 255)
}

/** The pages and leaves that a node links to. */
export function* blocksIn({ blocks }: StoredNode): Generator<{ hash: Uint8Array; bytes: number }, void> {
  if (blocks === undefined) throw new RangeError('a node of the previous tree was not read')
  for (let at = 0; at < blocks.length; at += BLOCK_CHARS) {
    const [high = 0, middle = 0, low = 0] = bytesOfText(blocks.slice(at + HASH_BYTES, at + BLOCK_CHARS))
    yield { hash: bytesOfText(blocks.slice(at, at + HASH_BYTES)), bytes: (high << 16) | (middle << 8) | low }
  }
}

export function bytesOfText(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}
