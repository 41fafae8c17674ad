/**
 * Copy-on-write update of a bucket's prolly tree. Nodes with changed keys are re-chunked level by level up to
 * the root, so the cost depends on the number of changes, not of objects.
 */
import { CID } from 'multiformats/cid'
import type { Block, GetBlock } from '../dag/cid.ts'
import { checkKey, compareKeys, HIDDEN, nameOfKey } from './keys.ts'
import {
  childPosition,
  countBefore,
  decodeTreeNode,
  entryFor,
  LEVEL_MAX,
  NodeChunker,
  type NodeEntry,
  type NodePosition,
  nodeAt,
  nodeBlock,
  type TreeNode
} from './node.ts'
import { encodeObjectAttributes, type StoredObject } from './object.ts'
import { hasBase, isRemoved, removedEntry } from './overlay.ts'

/** A write to one key. Without an object, it deletes the key if that exists. */
export interface ObjectChange {
  readonly key: string
  readonly object?: Omit<StoredObject, 'key'> | undefined
}

export interface Changed {
  readonly root: CID
  /** The new nodes, children before parents. */
  readonly blocks: readonly Block[]
  /** The decoded contents of `blocks`. */
  readonly nodes: readonly TreeNode[]
  /** Nodes of the old tree that are not in the new one. */
  readonly gone: readonly CID[]
}

const EMPTY = nodeBlock({ level: 0, entries: [] })

/** A bucket without objects. */
export function emptyBucket(): Block {
  return EMPTY
}

/**
 * Applies the changes. The last change of a key wins.
 * @throws CairnError BAD_NAME for an invalid key, TOO_LARGE for oversized metadata; what `getBlock` throws
 */
export async function applyChanges(
  root: CID,
  changes: readonly ObjectChange[],
  getBlock: GetBlock
): Promise<Changed> {
  const tree = openTree(root, getBlock)
  const { node: top } = await locate(tree, LEVEL_MAX, () => true)
  return await applyEdits(tree, top, editsOf(changes, hasBase(top)))
}

/** Like `applyChanges`, for sorted entries of deltas and a tree without a base. */
export async function applyEntries(
  root: CID,
  entries: readonly NodeEntry[],
  getBlock: GetBlock
): Promise<Changed> {
  const tree = openTree(root, getBlock)
  const { node: top } = await locate(tree, LEVEL_MAX, () => true)
  const edits = entries.map((entry): Edit => {
    const { key, link, value } = entry
    const named = { name: nameOfKey(key), cid: link.cid, size: link.size }
    return { key, entry: isRemoved(entry) ? undefined : { key, link: named, value } }
  })
  return await applyEdits(tree, top, edits)
}

/** The changes as sorted entries of a delta. @throws as `applyChanges` does */
export function entriesOfChanges(changes: readonly ObjectChange[]): NodeEntry[] {
  return editsOf(changes, false).map(({ key, entry }) => entry ?? removedEntry(key))
}

async function applyEdits(tree: Tree, top: TreeNode, first: readonly Edit[]): Promise<Changed> {
  const root = tree.root.cid
  let edits = first
  for (let level = 0; level <= top.level && edits.length > 0; level++) {
    edits = await editLevel(tree, level, edits)
  }
  if (edits.length === 0) return { root, blocks: [], nodes: [], gone: [] }
  const heads = mergeEdits([entryFor(top.entries[0]?.key ?? '', root, 0)], edits)
  const newRoot = await collapseRoot(tree, addLevels(tree, heads, top.level + 1))
  if (newRoot.equals(root)) return { root, blocks: [], nodes: [], gone: [] }
  const created = [...tree.created.values()]
  const blocks = created.map(({ block }) => block)
  return { root: newRoot, blocks, nodes: created.map(({ node }) => node), gone: [...tree.removed.values()] }
}

/** Replaces or deletes the entry of a key. */
interface Edit {
  readonly key: string
  readonly entry: NodeEntry | undefined
}

/** @param isOverlay the bucket has a base, so a deleted object needs a tombstone */
function editsOf(changes: readonly ObjectChange[], isOverlay: boolean): Edit[] {
  const edits = new Map<string, Edit>()
  for (const { key, object } of changes) {
    checkKey(key)
    const tombstone = isOverlay && !key.startsWith(HIDDEN) ? removedEntry(key) : undefined
    const entry = object ? entryFor(key, object.cid, object.size, encodeObjectAttributes(object)) : tombstone
    edits.set(key, { key, entry })
  }
  return sortEdits(edits.values())
}

function sortEdits(edits: Iterable<Edit>): Edit[] {
  return [...edits].sort((a, b) => compareKeys(a.key, b.key))
}

/** Working state of an update. */
interface Tree {
  readonly root: NodePosition
  readonly getBlock: GetBlock
  /** The last node read at each depth. The next lookup is usually nearby. */
  readonly lastRead: { cid: CID; node: TreeNode }[]
  /** The new nodes, by their CIDs. */
  readonly created: Map<string, { block: Block; node: TreeNode }>
  readonly removed: Map<string, CID>
}

function openTree(root: CID, getBlock: GetBlock): Tree {
  return { root: { cid: root }, getBlock, lastRead: [], created: new Map(), removed: new Map() }
}

interface Located {
  readonly position: NodePosition
  readonly node: TreeNode
}

/**
 * The last node of a level whose first key satisfies `isNotAfter`, or else the first node. Returns the root
 * if the level is above it.
 */
async function locate(tree: Tree, level: number, isNotAfter: (key: string) => boolean): Promise<Located> {
  let position = tree.root
  for (let depth = 0; ; depth++) {
    const node = await readAt(tree, position, depth)
    if (node.level <= level) return { position, node }
    position = childPosition(position, node, Math.max(0, countBefore(node.entries, isNotAfter) - 1))
  }
}

async function readAt(
  { lastRead, getBlock }: Tree,
  position: NodePosition,
  depth: number
): Promise<TreeNode> {
  const known = lastRead[depth]
  if (known?.cid.equals(position.cid) === true) return known.node
  const node = nodeAt(position, await getBlock(position.cid))
  lastRead[depth] = { cid: position.cid, node }
  return node
}

/** Applies the edits to one level. @returns the resulting edits for the level above */
async function editLevel(tree: Tree, level: number, edits: readonly Edit[]): Promise<Edit[]> {
  const above = new Map<string, Edit>()
  for (let done = 0; done < edits.length;) {
    const { key } = edits[done] as Edit
    let at = await locate(tree, level, (first) => compareKeys(first, key) <= 0)
    // If its first entry is deleted, a node may merge into its predecessor.
    if (removes(edits[done], at.node.entries[0]?.key)) {
      at = await locate(tree, level, (first) => compareKeys(first, key) < 0)
    }
    done = await rechunk(tree, at, { edits, done, above })
  }
  return sortEdits(above.values())
}

function removes(edit: Edit | undefined, key: string | undefined): boolean {
  return edit !== undefined && edit.key === key && edit.entry === undefined
}

/**
 * Re-chunks a node with its edits, and its successors until a boundary is unchanged.
 * @returns the number of edits applied
 */
async function rechunk(
  tree: Tree,
  start: Located,
  { edits, done: from, above }: { edits: readonly Edit[]; done: number; above: Map<string, Edit> }
): Promise<number> {
  const chunker = new NodeChunker(start.node.level)
  const collect = (node: TreeNode | undefined): void => {
    if (node === undefined) return
    const entry = entryOf(tree, node)
    above.set(entry.key, { key: entry.key, entry })
    const cid = `${CID.decode(entry.link.cid)}`
    if (!tree.removed.delete(cid)) return
    tree.created.delete(cid) // unchanged
    above.delete(entry.key)
  }
  let done = from
  for (let { position, node } = start; ;) {
    const { to } = position
    const first = node.entries[0]?.key ?? ''
    above.set(first, { key: first, entry: undefined })
    tree.removed.set(`${position.cid}`, position.cid)
    const next = to === undefined ? edits.length : countEdits(edits, to, done)
    for (const entry of mergeEdits(node.entries, edits.slice(done, next))) collect(chunker.add(entry))
    done = next
    if (to === undefined || (chunker.startsNode(to) && !removes(edits[done], to))) break
    ;({ position, node } = await locate(tree, node.level, (key) => compareKeys(key, to) <= 0))
  }
  collect(chunker.end())
  return done
}

/** The index of the first edit at or after `start` whose key is not before `to`. */
function countEdits(edits: readonly Edit[], to: string, start: number): number {
  let at = start
  while (at < edits.length && compareKeys((edits[at] as Edit).key, to) < 0) at++
  return at
}

/** Merges entries and edits, both sorted by key. */
function mergeEdits(entries: readonly NodeEntry[], edits: readonly Edit[]): NodeEntry[] {
  if (edits.length === 0) return [...entries]
  const out: NodeEntry[] = []
  let at = 0
  for (const { key, entry } of edits) {
    const to = countBefore(entries, (other) => compareKeys(other, key) < 0, at)
    for (; at < to; at++) out.push(entries[at] as NodeEntry)
    if (entries[at]?.key === key) at++
    if (entry !== undefined) out.push(entry)
  }
  for (; at < entries.length; at++) out.push(entries[at] as NodeEntry)
  return out
}

/** The entry for a new node in the level above it. */
function entryOf(tree: Tree, node: TreeNode): NodeEntry {
  const block = nodeBlock(node)
  tree.created.set(`${block.cid}`, { block, node })
  const size = node.entries.reduce((sum, { link }) => sum + link.size, 0)
  return entryFor(node.entries[0]?.key ?? '', block.cid, size)
}

/** Adds levels until a single root remains. */
function addLevels(tree: Tree, nodes: readonly NodeEntry[], firstLevel: number): CID {
  let heads = nodes
  for (let level = firstLevel; heads.length > 1; level++) {
    const chunker = new NodeChunker(level)
    const done = heads.flatMap((head) => chunker.add(head) ?? [])
    heads = [...done, chunker.end() as TreeNode].map((node) => entryOf(tree, node))
  }
  return CID.decode((heads[0] ?? entryOf(tree, { level: 0, entries: [] })).link.cid)
}

/** Collapses a root that has a single child. */
async function collapseRoot(tree: Tree, top: CID): Promise<CID> {
  for (let root = top; ;) {
    const { level, entries } =
      tree.created.get(`${root}`)?.node ?? decodeTreeNode(root, await tree.getBlock(root))
    if (level === 0 || entries.length > 1) return root
    if (!tree.created.delete(`${root}`)) tree.removed.set(`${root}`, root)
    root = CID.decode((entries[0] as NodeEntry).link.cid)
  }
}
