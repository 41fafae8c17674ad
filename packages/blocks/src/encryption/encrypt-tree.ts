/**
 * Streaming encryption of a tree, children before parents, followed by the block set and root. Empty padding
 * blocks hide the lengths of uncompressed files. A node has the highest version of its children.
 */

import { concat, toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { compress } from '#zstd'
import { type Block, CODECS } from '../dag/cid.ts'
import { decodeNode, type Link } from '../dag/dag-pb.ts'
import { idOfCid } from '../dag/default-cid.ts'
import { CHUNK_BYTES, type Root } from '../tree/file.ts'
import { HASH_BYTES, inlineNode, isPacked, isVersion1, storedBytesOf, uint32, withLength } from './access.ts'
import {
  ciphertextLength,
  encryptBlock,
  FORMS,
  newScratch,
  type Plaintext,
  paddedLength,
  roundedUp
} from './block.ts'
import { bytesIn, hashIn, newBlockSet, setBlocks, splitSetBlocks } from './block-set.ts'
import { compressedText } from './compressed-leaf.ts'
import { compressedNodeText } from './compressed-node.ts'
import { headBlock, versionOf } from './head.ts'
import { keyFor } from './keys.ts'
import { createPackedLinks } from './packed-links.ts'
import { rootBlock } from './root.ts'
import type { PendingFrame } from './seal-queue.ts'
import { blocksIn, bytesOfText, type StoredNode } from './stored-nodes.ts'

/** Up to this size, a file's length is hidden by padding its last block; above it, by whole blocks. */
const SHORT_FILE_BYTES = 64 * 1024 * 1024
/** A directory with this many entries below it is an index block. Smaller ones look like files. */
const INDEX_ENTRIES_MIN = 64
const NO_BYTES: Uint8Array = new Uint8Array(0)
/** The key derivation input of a padding block, in place of a plaintext CID. */
const EMPTY = Uint8Array.of(0)

export interface Sealer {
  /**
   * Yields the encrypted form of a block, unless it is inlined. Its bytes are valid until the next.
   * @param block `beside` marks one of the digest record
   * @param frame that of a leaf, if its compression has begun
   */
  seal(block: Block & { readonly beside?: boolean }, frame?: PendingFrame): AsyncGenerator<Block, void>
  /** For a leaf that is already stored in a block of its own: yields only its padding block, if any. */
  keep(leaf: KeptLeaf): AsyncGenerator<Block, void>
  /**
   * For a directory that is already stored with all below it, in place of its nodes.
   * @param supplied the CIDs of those entries that have been supplied for it
   */
  reuseDirectory(cid: CID, stored: StoredNode, supplied: readonly Uint8Array[]): void
  /** Encrypts a page. Its bytes are valid until the next block. */
  sealPage(text: Plaintext): Promise<{ block: Block; access: Uint8Array }>
  /** Supplies a packed file for the directory whose nodes come next. Its page must hold no other's files. */
  addPacked(cid: Uint8Array, access: Uint8Array): void
  /** The links of a node whose blocks have not been supplied. They must be before it is encrypted. */
  missing(node: Uint8Array): readonly Link[]
  /** Call after the last block. Yields the remaining blocks, the root last. */
  end(
    root: Pick<Root, 'cid' | 'size'>,
    digests?: CID,
    hasUnpackedFiles?: boolean
  ): AsyncGenerator<Block, Root>
}

export interface KeptLeaf {
  cid: CID
  access: Uint8Array
  /** Its offset in the file, and its length. */
  start: number
  bytes: number
  /** Marks a leaf of the digest record. */
  beside?: boolean
}

export interface SealerOptions {
  /** The key for the head, if it differs from the owner's, as for a share link. */
  headSecret?: Uint8Array
  endsMs?: number
  /** Selects the leaves to write in version 2, which compresses them. By default, none. */
  compresses?: ((leaf: CID) => Promise<boolean>) | undefined
}

export function createSealer(
  secret: Uint8Array,
  { headSecret = secret, endsMs = 0, compresses }: SealerOptions = {}
): Sealer {
  const key = keyFor(secret, 'blocks')
  const scratch = newScratch()
  const set = newBlockSet()
  /**
   * Blocks awaiting a parent. Equal blocks can have different accesses, such as a small file and the end of
   * a larger one. Each CID therefore has a stack, whose top belongs to the next parent.
   */
  const unlinked = new Map<string, { access: Uint8Array; entries: number }[]>()
  /** The hashes of the large directories and of the digest record's blocks. */
  const index = new Set<string>()
  const packed = createPackedLinks(set)
  /** The stored nodes whose blocks are in the set, with the number of entries below each. */
  const reused = new Map<StoredNode, number>()
  let hasReusedPages = false
  let hasVersion1Leaves = false

  const record = (cid: CID, access: Uint8Array, entries = 0): void => {
    const id = idOfCid(cid.bytes)
    const stack = unlinked.get(id)
    if (stack === undefined) unlinked.set(id, [{ access, entries }])
    else stack.push({ access, entries })
  }
  const claimChild = (cid: Uint8Array): Uint8Array => {
    const id = idOfCid(cid)
    const stack = unlinked.get(id) ?? []
    const found = stack.pop()
    if (found === undefined) throw new RangeError('a block links to a block that was not supplied before it')
    if (stack.length === 0) unlinked.delete(id)
    return found.access
  }
  /** Only an entry of a directory may lie in a page. A chunk with the same bytes has its own block. */
  const claimLink = ({ name, cid }: Link): Uint8Array =>
    (name === '' ? undefined : packed.take(idOfCid(cid))) ?? claimChild(cid)
  /** The files and directories below a node. The links within a file have no name. */
  const entriesBelow = (links: readonly Link[]): number =>
    links.reduce(
      (sum, { name, cid }) =>
        sum + (name === '' ? 0 : 1 + (unlinked.get(idOfCid(cid))?.at(-1)?.entries ?? 0)),
      0
    )
  /** Returns the number of entries below the node. */
  const reuseNode = (node: StoredNode): number => {
    const known = reused.get(node)
    if (known !== undefined) return known
    for (const { hash, bytes } of blocksIn(node)) set.add(hash, bytes)
    hasReusedPages ||= node.hasPages
    const entries = node.children.reduce((sum, child) => sum + reuseNode(child), node.namedLinks)
    reused.set(node, entries)
    if (node.storedBytes === undefined) return entries
    const hash = bytesOfText(node.access.slice(0, HASH_BYTES))
    set.add(hash, node.storedBytes)
    if (entries >= INDEX_ENTRIES_MIN) index.add(toHex(hash))
    return entries
  }
  const encryptAndAdd = async (text: Plaintext) => {
    const encrypted = await encryptBlock(key, text, scratch)
    set.add(encrypted.block.cid.multihash.digest, encrypted.block.bytes.length)
    return encrypted
  }
  const encryptLinked = async (
    { cid, beside, entries = 0 }: { cid: CID; beside?: boolean; entries?: number },
    text: Plaintext,
    version: 1 | 2
  ): Promise<Block> => {
    const { block, access } = await encryptAndAdd(text)
    record(cid, version === 1 ? access : sizedAccess(access, block), entries)
    if (beside === true || entries >= INDEX_ENTRIES_MIN) index.add(toHex(block.cid.multihash.digest))
    return block
  }
  const encryptPadding = async (length: number, ...keyInfo: readonly Uint8Array[]): Promise<Block> =>
    (await encryptAndAdd({ keyInfo: [EMPTY, ...keyInfo], bytes: NO_BYTES, accesses: NO_BYTES, length })).block

  return {
    async *seal({ cid, bytes, start = 0, beside = false }, pendingFrame) {
      if (cid.code !== CODECS.raw) {
        const { links } = decodeNode(bytes)
        const entries = entriesBelow(links)
        const children = links.map(claimLink)
        const inlined = inlineNode(bytes, children)
        if (inlined !== undefined) return record(cid, inlined, entries)
        const version = children.every(isVersion1) ? 1 : 2
        return yield encryptLinked(
          { cid, beside, entries },
          nodeText({ cid, bytes }, children, version),
          version
        )
      }
      if (pendingFrame !== undefined || (await compresses?.(cid))) {
        const frame = pendingFrame === undefined ? compress(bytes) : await pendingFrame()
        return yield encryptLinked({ cid, beside }, compressedText(bytes, cid.bytes, frame), 2)
      }
      hasVersion1Leaves = true
      const { length, extraPadding } = leafLength(start, bytes.length)
      yield encryptLinked({ cid, beside }, { keyInfo: [cid.bytes], bytes, accesses: NO_BYTES, length }, 1)
      if (extraPadding > 0) yield encryptPadding(paddedLength(extraPadding), cid.bytes)
    },
    async *keep({ cid, access, start, bytes, beside }) {
      if (isPacked(access)) throw new RangeError('a packed leaf would give access to its neighbours')
      record(cid, access)
      const hash = access.subarray(0, HASH_BYTES)
      if (beside === true) index.add(toHex(hash))
      if (!isVersion1(access)) return set.add(hash, storedBytesOf(access))
      hasVersion1Leaves = true
      const { length, extraPadding } = leafLength(start, bytes)
      set.add(hash, ciphertextLength(length))
      if (extraPadding > 0) yield encryptPadding(paddedLength(extraPadding), cid.bytes)
    },
    reuseDirectory(cid, stored, supplied) {
      for (const child of supplied) claimChild(child)
      record(cid, bytesOfText(stored.access), reuseNode(stored))
    },
    async sealPage(text) {
      const { block, access } = await encryptBlock(key, text, scratch)
      return { block, access: sizedAccess(access, block) }
    },
    addPacked: packed.add,
    missing(node) {
      const wanted = new Map<string, number>()
      return decodeNode(node).links.filter(({ cid }) => {
        const id = idOfCid(cid)
        const links = (wanted.get(id) ?? 0) + 1
        wanted.set(id, links)
        return links > packed.count(id) + (unlinked.get(id)?.length ?? 0)
      })
    },
    async *end({ cid, size }, digests, hasUnpackedFiles = false) {
      const locations = {
        root: { cid, access: claimChild(cid.bytes) },
        digests: digests === undefined ? undefined : { cid: digests, access: claimChild(digests.bytes) }
      }
      const fullChunks = set.entries().filter((entry) => bytesIn(entry) >= CHUNK_BYTES)
      // derive the padding from a block that most updates leave unchanged, so that it deduplicates too
      const name = fullChunks[0] === undefined ? NO_BYTES : hashIn(fullChunks[0])
      for (let i = fullChunks.length; i < roundedUp(fullChunks.length); i++) {
        yield encryptPadding(CHUNK_BYTES, name, uint32(i - fullChunks.length))
      }
      const text = {
        ...locations,
        size,
        endsMs,
        hasVersion1Leaves,
        hasUnpackedFiles,
        hasPages: hasReusedPages || packed.hasPages()
      }
      const version = versionOf(text)
      const head = await headBlock(headSecret, text, version)
      const all = yield* version === 1 ? setBlocks(set.entries()) : splitSetBlocks(set.entries(), index)
      yield head
      const { block, root } = rootBlock(all, head, version)
      yield block
      return root
    }
  }
}

const sizedAccess = (access: Uint8Array, { bytes }: Block): Uint8Array =>
  concat([access, uint32(bytes.length)])

function nodeText({ cid, bytes }: Block, children: Uint8Array[], version: 1 | 2): Plaintext {
  const compressed = children.some(isPacked) ? compressedNodeText(bytes, children) : undefined
  if (compressed !== undefined) return compressed
  const accesses = concat(version === 1 ? children : children.map(withLength))
  const text = { bytes, accesses, length: paddedLength(bytes.length + accesses.length) }
  if (version === 1) return { ...text, keyInfo: [cid.bytes] }
  const trailer = { form: FORMS.node, count: accesses.length }
  return { ...text, keyInfo: [Uint8Array.of(FORMS.node), cid.bytes], trailer }
}

/**
 * Pads a file to a rounded-up length: the last leaf's padded length, and that of an extra empty block, if
 * needed.
 */
export function leafLength(start: number, bytes: number): { length: number; extraPadding: number } {
  if (start === 0) return { length: paddedLength(bytes), extraPadding: 0 }
  const end = start + bytes
  if (end > SHORT_FILE_BYTES) return { length: CHUNK_BYTES, extraPadding: 0 }
  const remaining = roundedUp(end) - start
  return { length: Math.min(CHUNK_BYTES, remaining), extraPadding: Math.max(0, remaining - CHUNK_BYTES) }
}
