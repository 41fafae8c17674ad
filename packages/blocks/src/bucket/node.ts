/**
 * Node of a bucket's prolly tree: objects by key, or child nodes by their first key. Chunk boundaries depend
 * only on the entries, so the same objects give the same tree in any insertion order, and a change rewrites
 * one path. `docs/internals/bucket-format.md` specifies the encoding.
 */
import { CairnError, concat, createLru } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type Block, cidOf, type GetBlock } from '../dag/cid.ts'
import { badDag, eachField, Fields, fieldOf, type Link } from '../dag/dag-pb.ts'
import { cidOfLink, encodeBucketPart, readNode } from '../dag/unixfs.ts'
import { compareKeys, keyOfName, nameOfKey } from './keys.ts'

/** Minimum entries per node, except for the last node of a level. */
const ENTRIES_MIN = 16
/** Maximum entries per node. */
export const ENTRIES_MAX = 128
/** Between these limits, one key in this many is a chunk boundary. */
const BOUNDARY_ONE_IN = 32
/**
 * A node is closed once its keys and metadata reach this size. A typical node has 7 KB, and a put into
 * 100,000 objects writes four nodes (18 KB); with twice the entries it would write three (30 KB).
 */
const FULL_BYTES = 64 * 1024
/** Maximum tree height. Even at 16 entries per node, no real bucket reaches it. */
export const LEVEL_MAX = 10

/** The field that replaces all others in an encrypted node. `encryption/node.ts` reads it. */
export const ENCRYPTED_FIELD = 3

const NO_BYTES = new Uint8Array(0)

export interface NodeEntry {
  readonly key: string
  /**
   * Link to an object's file or to a child node. Its size is that of the file, or of all files below the
   * child.
   */
  readonly link: Link
  /** The object's metadata, for `decodeObjectAttributes`. Empty for a child node. */
  readonly value: Uint8Array
}

export function entryFor(key: string, cid: CID, size: number, attributes: Uint8Array = NO_BYTES): NodeEntry {
  return { key, link: { name: nameOfKey(key), cid: cid.bytes, size }, value: attributes }
}

export interface TreeNode {
  /** Height above the leaves. Nodes of level 0 hold objects. */
  readonly level: number
  /** Sorted by key. */
  readonly entries: readonly NodeEntry[]
}

/** The entries in dag-pb link order, in which `%2F` sorts differently from `/`. */
export function inOrderOfLinks(entries: readonly NodeEntry[]): NodeEntry[] {
  return [...entries].sort((a, b) => compareKeys(a.link.name, b.link.name))
}

export function nodeBlock({ level, entries }: TreeNode): Block {
  const named = inOrderOfLinks(entries)
  const extension = [new Fields().varint(1, level).end()]
  if (level === 0) for (const { value } of named) extension.push(fieldOf(2, value.length), value)
  const links = named.map(({ link }) => link)
  const bytes = encodeBucketPart(links, concat(extension))
  return { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
}

/**
 * Caches of decoded nodes by their bytes, at about 20 KB each. Inner nodes have their own, which listings and
 * folds do not flush, and which holds those of a million objects.
 */
const leaves = createLru<Uint8Array, TreeNode>({ max: 128 })
const inner = createLru<Uint8Array, TreeNode>({ max: 768 })
/** Larger nodes are rare and are not cached. */
const CACHED_NODE_BYTES_MAX = 32 * 1024

export function isDecodedLeaf(bytes: Uint8Array): boolean {
  return leaves.peek(bytes) !== undefined
}

/** @throws CairnError BAD_DAG */
export function decodeTreeNode(cid: CID, bytes: Uint8Array): TreeNode {
  const cached = inner.get(bytes) ?? leaves.get(bytes)
  if (cached !== undefined) return cached
  const part = readNode(cid, bytes)
  if (part.type !== 'bucket') return badDag(`${cid} is a ${part.type}, not a bucket node`)
  const node = treeNodeOf(part)
  if (bytes.length <= CACHED_NODE_BYTES_MAX) (node.level === 0 ? leaves : inner).set(bytes, node)
  return node
}

/** @throws CairnError BAD_DAG */
function treeNodeOf({ links, about: extension }: { links: readonly Link[]; about: Uint8Array }): TreeNode {
  let level = -1
  const attributes: Uint8Array[] = []
  eachField(extension, (field, value) => {
    if (field === 1 && typeof value === 'number') level = value
    else if (field === 2 && typeof value !== 'number') attributes.push(value)
    else if (field === ENCRYPTED_FIELD) throw noKey()
  })
  if (level < 0 || level > LEVEL_MAX) badDag(`a bucket node with invalid level ${level}`)
  if (attributes.length !== (level === 0 ? links.length : 0))
    badDag('a bucket node whose objects and metadata do not match')
  if (level > 0 && links.length === 0) badDag('an empty inner node of a bucket')
  const entries = links.map((link, i): NodeEntry => {
    return { key: keyOfName(link.name), link, value: attributes[i] ?? NO_BYTES }
  })
  return { level, entries: entries.sort((a, b) => compareKeys(a.key, b.key)) }
}

export function noKey(): CairnError {
  return new CairnError('WRONG_SECRET', 'this bucket is encrypted, and no available key decrypts it', {
    hint: "on the machine that should read it, enter the owner's recovery phrase: cairn key recover"
  })
}

/** Position of a node, according to its ancestors. */
export interface NodePosition {
  readonly cid: CID
  /** Absent for the root, whose level is not known. */
  readonly level?: number
  /** The node's first key. */
  readonly from?: string
  /** The first key after the node. Absent for the last node of its level. */
  readonly to?: string | undefined
}

/**
 * Decodes a node and checks its position: a misplaced object would be listed but not found. @throws BAD_DAG
 */
export function nodeAt({ cid, level, from, to }: NodePosition, bytes: Uint8Array): TreeNode {
  const node = decodeTreeNode(cid, bytes)
  if (level === undefined) return node
  const last = node.entries.at(-1)?.key ?? ''
  const isInPosition =
    node.level === level && node.entries[0]?.key === from && (to === undefined || compareKeys(last, to) < 0)
  return isInPosition ? node : badDag(`${cid} is in the wrong place of its bucket`)
}

export function childPosition({ to }: NodePosition, { level, entries }: TreeNode, i: number): NodePosition {
  const { key, link } = entries[i] as NodeEntry
  return { cid: cidOfLink(link), level: level - 1, from: key, to: entries[i + 1]?.key ?? to }
}

/** For each leaf that some of the sorted entries belong to, the index after its last one. Reads no leaf. */
export async function splitByLeaf(root: CID, sorted: readonly NodeEntry[], getBlock: GetBlock) {
  const ends: number[] = []
  const visit = async (position: NodePosition, start: number): Promise<number> => {
    const { cid, level, to } = position
    const end = countBefore(sorted, (key) => to === undefined || compareKeys(key, to) < 0, start)
    const node = level === 0 ? undefined : nodeAt(position, await getBlock(cid))
    if (node === undefined || node.level === 0) ends.push(end)
    else {
      for (let at = start; at < end;) {
        const { key } = sorted[at] as NodeEntry
        const child = countBefore(node.entries, (first) => compareKeys(first, key) <= 0) - 1
        at = await visit(childPosition(position, node, Math.max(0, child)), at)
      }
    }
    return end
  }
  await visit({ cid: root }, 0)
  return ends
}

/** Binary search: the first index from `start` on at which `isBefore` is false. */
export function countBefore(
  entries: readonly NodeEntry[],
  isBefore: (key: string) => boolean,
  start = 0
): number {
  let low = start
  let high = entries.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore((entries[middle] as NodeEntry).key)) low = middle + 1
    else high = middle
  }
  return low
}

/** Content-defined chunking of a level's entries into nodes. Input must start at a node boundary. */
export class NodeChunker {
  readonly #level: number
  #entries: NodeEntry[] = []
  #bytes = 0

  constructor(level: number) {
    this.#level = level
  }

  /** True if the next key starts a new node. */
  startsNode(key: string): boolean {
    const { length } = this.#entries
    if (length < ENTRIES_MIN && this.#bytes < FULL_BYTES) return length === 0
    return length >= ENTRIES_MAX || this.#bytes >= FULL_BYTES || isBoundary(this.#level, key)
  }

  /** Adds an entry. Returns the node that it closed, if any. */
  add(entry: NodeEntry): TreeNode | undefined {
    const done = this.startsNode(entry.key) ? this.end() : undefined
    this.#entries.push(entry)
    this.#bytes += 2 * entry.key.length + entry.value.length
    return done
  }

  /** Returns the last node, or undefined if it would be empty. */
  end(): TreeNode | undefined {
    const entries = this.#entries
    this.#entries = []
    this.#bytes = 0
    return entries.length === 0 ? undefined : { level: this.#level, entries }
  }
}

/**
 * FNV-1a over the level and the key's UTF-16 code units, with the murmur3 finalizer. Using code units avoids
 * encoding every key of a changed node as UTF-8.
 */
function isBoundary(level: number, key: string): boolean {
  let hash = Math.imul(0x811c9dc5 ^ level, 0x01000193)
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return ((hash ^ (hash >>> 16)) >>> 0) % BOUNDARY_ONE_IN === 0
}
