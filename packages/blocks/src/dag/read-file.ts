/**
 * Streaming range reads of UnixFS files. Input is untrusted: declared sizes are checked, depth is bounded,
 * and no block outside the range is fetched.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { CODECS, type GetBlock, isInlined } from './cid.ts'
import { badDag, type Link, wrongType } from './dag-pb.ts'
import { depthFirst } from './depth-first.ts'
import { checkReadable, cidOfLink, type FileNode, readNode, TYPE_NAMES } from './unixfs.ts'

/** Depth limit of a file's DAG. The profile needs 4 levels for a petabyte. */
export const FILE_DEPTH_MAX = 64

export interface ReadOptions {
  /** The offset of the first byte that is wanted. */
  offset?: number
  /** The most bytes to read. By default, all. */
  length?: number
  /** Read-ahead in blocks. */
  readAhead?: number
  /**
   * Called with each leaf's chunk once the next is requested, so that its buffer can be reused. Not called
   * for nodes with both data and links, whose child CIDs are views of the block.
   */
  done?: ((bytes: Uint8Array) => void) | undefined
  /** The caller decrypts the leaves of an object that has a key of its own. Otherwise it is refused. */
  isDecrypted?: boolean
}

/**
 * A block of a file: the offset of its first byte, and the bytes in and below it (not known for the root).
 */
export interface FilePart {
  readonly cid: CID
  readonly start: number
  readonly size: number | undefined
  readonly depth: number
}

/** Like `GetBlock`, with the block's position in the file. Undefined skips it, and all below it. */
export type GetPart = (part: FilePart) => Promise<Uint8Array | undefined>

/**
 * Yields a byte range of a file in order. Buffers `readAhead` blocks, and briefly twice as many.
 * @throws CairnError BAD_DAG, also if `cid` is a directory; errors of `getBlock`
 */
export async function* readFile(
  cid: CID,
  getBlock: GetBlock,
  options: ReadOptions = {}
): AsyncGenerator<Uint8Array, void> {
  for await (const { bytes } of readParts(cid, ({ cid }) => getBlock(cid), options)) yield bytes
}

/** Like `readFile`, with the offset of each chunk. */
export async function* readParts(
  cid: CID,
  getPart: GetPart,
  { offset = 0, length = Number.POSITIVE_INFINITY, readAhead, done, isDecrypted }: ReadOptions = {}
): AsyncGenerator<{ start: number; bytes: Uint8Array; part: FilePart }, void> {
  if (!(offset >= 0 && length >= 0))
    throw new RangeError(`invalid byte range: offset ${offset}, length ${length}`)
  const end = offset + length
  const nodes = new Map<FilePart, FileNode>()
  const walk = depthFirst<FilePart, Uint8Array | undefined>(
    { cid: checkReadable(cid), start: 0, size: undefined, depth: 0 },
    {
      fetch: async (part) => (isInlined(part.cid) ? part.cid.multihash.digest : getPart(part)),
      expand(part, bytes) {
        if (bytes === undefined) return []
        const node = fileNodeOf(part, bytes)
        if (node.hasEncryptedLeaves && !isDecrypted) throw encryptedByS3('the file')
        nodes.set(part, node)
        return partsWithin(part, node, offset, end)
      },
      readAhead
    }
  )
  for await (const { item: part, value } of walk) {
    if (value === undefined) continue
    const { data } = nodes.get(part) as FileNode
    nodes.delete(part)
    const from = Math.max(0, offset - part.start)
    const bytes = data.subarray(from, Math.max(from, end - part.start))
    if (bytes.length === 0) continue
    yield { start: part.start + from, bytes, part }
    if (part.cid.code === CODECS.raw && !isInlined(part.cid)) done?.(bytes)
  }
}

export function encryptedByS3(what: string): CairnError {
  return new CairnError('WRONG_SECRET', `${what} has S3 server-side encryption, which only S3 decrypts`, {
    hint: 'download it with an S3 client, and give that client the key if the object uses SSE-C'
  })
}

function fileNodeOf(part: FilePart, bytes: Uint8Array): FileNode {
  const node = readNode(part.cid, bytes)
  if (node.type !== 'file') {
    const refuse = part.depth === 0 ? wrongType : badDag
    return refuse(`${part.cid} is a ${TYPE_NAMES[node.type]}, not a file`)
  }
  if (part.size !== undefined && part.size !== node.size) {
    badDag(`a file declares ${part.size} bytes for a block that has ${node.size}`)
  }
  return node
}

function partsWithin(part: FilePart, node: FileNode, offset: number, end: number): FilePart[] {
  const parts: FilePart[] = []
  let start = part.start + node.data.length
  for (let i = 0; i < node.links.length && start < end; i++) {
    const size = node.sizes[i] as number
    // Never fetch an empty part, or a few crafted blocks could keep a reader busy forever.
    if (Math.min(start + size, end) > Math.max(start, offset)) {
      if (part.depth === FILE_DEPTH_MAX) badDag(`a file is more than ${FILE_DEPTH_MAX} levels deep`)
      parts.push({ cid: cidOfLink(node.links[i] as Link), start, size, depth: part.depth + 1 })
    }
    start += size
  }
  return parts
}
