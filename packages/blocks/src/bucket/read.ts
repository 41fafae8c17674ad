/**
 * Ordered listing of bucket objects. A page costs only what it contains: subtrees under a common prefix or
 * outside the range are skipped unread.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Block, GetBlock } from '../dag/cid.ts'
import { depthFirst } from '../dag/depth-first.ts'
import type { LeaveOut } from '../dag/names.ts'
import { cidOfLink } from '../dag/unixfs.ts'
import type { ObjectChange } from './change.ts'
import { isDeltaBlock } from './delta-block.ts'
import { compareKeys, HIDDEN } from './keys.ts'
import { deltasOf, mergeDeltas, openLayers } from './layers.ts'
import {
  canBeLost,
  decodeRange,
  hidesKeys,
  type LostRange,
  lostRangeError,
  mayHaveLostRanges,
  RANGES_PREFIX
} from './lost-ranges.ts'
import {
  childPosition,
  countBefore,
  decodeTreeNode,
  type NodeEntry,
  type NodePosition,
  nodeAt,
  type TreeNode
} from './node.ts'
import { decodeObjectAttributes, type StoredObject } from './object.ts'
import { type Base, baseOf, entriesInBase, isBaseEntry, isRemoved } from './overlay.ts'
import { isBefore, isPast, overlaps, type Range, skipUnreadable } from './range.ts'
import { isVersionsOfOneKey } from './versions.ts'

/** Nodes prefetched during a full listing. */
const READ_AHEAD = 8

export interface PageOptions {
  prefix?: string
  /** Keys that contain it after the prefix are grouped into a common prefix. */
  delimiter?: string
  /**
   * Exclusive lower bound, in UTF-8 byte order. If it is a common prefix, all keys with that prefix are
   * skipped.
   */
  after?: string
  limit: number
  /** Lists what remains in lost key ranges. By default a page ends before one, and the next page fails. */
  ignoreLost?: boolean
}

export interface Page {
  /** In byte order of UTF-8; a common prefix is `{ prefix }`. */
  entries: readonly (StoredObject | { prefix: string })[]
  /** Whether there is more after the last entry. */
  more: boolean
}

/** Sorted by their first keys. Only a recovery changes them, and it writes no deltas. */
export async function lostRangesOf(root: CID, getBlock: GetBlock): Promise<LostRange[]> {
  const top = { cid: root, bytes: await getBlock(root) }
  if (!isDeltaBlock(top)) return await rangesInTree(top, getBlock)
  const { tree } = await openLayers(top, getBlock)
  return await rangesInTree({ cid: tree, bytes: await getBlock(tree) }, getBlock)
}

async function rangesInTree({ cid, bytes }: Block, getBlock: GetBlock): Promise<LostRange[]> {
  if (!mayHaveLostRanges(decodeTreeNode(cid, bytes))) return []
  const get: GetBlock = async (one) => (one === cid ? bytes : await getBlock(one))
  const ranges: LostRange[] = []
  for await (const entry of treeEntries(cid, get, { prefix: RANGES_PREFIX }, READ_AHEAD))
    ranges.push(decodeRange(objectOf(entry)))
  return ranges.sort((a, b) => compareKeys(a.from, b.from))
}

/**
 * One page of the objects, in order. @throws as `getObject` does
 * @param pending sorted entries above the root
 */
export async function pageOf(
  root: CID,
  getBlock: GetBlock,
  options: PageOptions,
  pending: readonly NodeEntry[] = []
): Promise<Page> {
  const entries: (StoredObject | { prefix: string })[] = []
  try {
    for await (const entry of listedEntries(root, getBlock, options, pending)) {
      if (entries.length >= options.limit) return { entries, more: true }
      entries.push(entry)
    }
  } catch (error) {
    if (entries.length === 0 || !CairnError.is(error, 'DATA_LOST')) throw error
    return { entries, more: true }
  }
  return { entries, more: false }
}

interface ListOptions extends Omit<PageOptions, 'limit'>, Pick<Range, 'onUnreadable'> {}

/** Like `pageOf`, without a limit. */
export async function* listedEntries(
  root: CID,
  getBlock: GetBlock,
  { prefix = '', delimiter, after, ignoreLost = false, onUnreadable }: ListOptions,
  pending: readonly NodeEntry[] = []
): AsyncGenerator<StoredObject | { prefix: string }, void> {
  const groupOf = (key: string): string | undefined => commonPrefix(key, prefix, delimiter)
  const range: Range = {
    prefix,
    onUnreadable,
    ...(after === undefined ? {} : { after, group: groupOf(after) })
  }
  const readAhead = delimiter === undefined ? READ_AHEAD : 0
  const { tree, entries } = await entriesOf(root, getBlock, range, { readAhead, pending })
  // The rules of versioning need a key's latest version, and `getObject` reports its loss.
  const isChecked = !ignoreLost && canBeLost(prefix) && !isVersionsOfOneKey(prefix)
  const lostAhead = isChecked ? (await rangesInTree(tree, getBlock)).filter(hidesKeys).reverse() : []
  /** Handles the lost ranges that begin before this entry. A common prefix covers those inside it. */
  const reportLostRanges = (key?: string, group?: string): void => {
    for (let lost = lostAhead.at(-1); lost !== undefined; lostAhead.pop(), lost = lostAhead.at(-1)) {
      const { from, to } = lost
      if (key !== undefined && compareKeys(from, key) > 0) return
      const isCovered = group !== undefined && from.startsWith(group) && to?.startsWith(group)
      if (!isCovered && overlaps(lost, range))
        skipUnreadable(range, { from, to }, lostRangeError(lost, prefix))
    }
  }
  for await (const entry of entries) {
    const group = groupOf(entry.key)
    reportLostRanges(entry.key, group)
    yield group === undefined ? await entry.object() : { prefix: group }
    if (group !== undefined) Object.assign(range, { after: group, group })
  }
  reportLostRanges()
}

/** All objects with the prefix, in order. Includes internal keys only if the prefix selects them. */
export function walkObjects(
  root: CID,
  getBlock: GetBlock,
  options: Omit<ListOptions, 'delimiter' | 'after'> = {}
): AsyncGenerator<StoredObject, void> {
  // Without a delimiter there are no common prefixes.
  return listedEntries(root, getBlock, options) as AsyncGenerator<StoredObject, void>
}

function commonPrefix(key: string, prefix: string, delimiter: string | undefined): string | undefined {
  if (delimiter === undefined || delimiter === '' || !key.startsWith(prefix)) return undefined
  const at = key.indexOf(delimiter, prefix.length)
  return at < 0 ? undefined : key.slice(0, at + delimiter.length)
}

interface LazyEntry {
  readonly key: string
  object(): StoredObject | Promise<StoredObject>
}

/** The root of the tree, and the objects in the range, which may shrink during the iteration. */
async function entriesOf(
  root: CID,
  getBlock: GetBlock,
  range: Range,
  { readAhead, pending }: { readAhead: number; pending: readonly NodeEntry[] }
): Promise<{ tree: Block; entries: AsyncGenerator<LazyEntry, void> }> {
  const top = { cid: root, bytes: await getBlock(root) }
  if (!isDeltaBlock(top) && pending.length === 0)
    return { tree: top, entries: inTree(top, getBlock, range, readAhead) }
  const layers = await openLayers(top, getBlock)
  const [deltas, bytes] = await Promise.all([deltasOf(layers, getBlock), getBlock(layers.tree)])
  const recent = async function* (): AsyncGenerator<NodeEntry, void> {
    for await (const entry of mergeDeltas(
      [{ kind: 'log', entries: pending }, ...deltas],
      (key) => isBefore(key, range),
      getBlock
    )) {
      if (isPast(entry.key, range)) return
      yield entry
    }
  }
  const tree = { cid: layers.tree, bytes }
  return { tree, entries: mergeLayers(recent(), inTree(tree, getBlock, range, readAhead), range) }
}

async function* inTree(
  { cid: root, bytes: top }: Block,
  getBlock: GetBlock,
  range: Range,
  readAhead: number
): AsyncGenerator<LazyEntry, void> {
  const get: GetBlock = async (cid) => (cid === root ? top : await getBlock(cid))
  const own = treeEntries(root, get, range, readAhead)
  const base = range.prefix.startsWith(HIDDEN) ? undefined : await baseOf({ cid: root }, get)
  if (base === undefined) for await (const entry of own) yield lazyEntryOf(entry)
  else yield* mergeLayers(own, inBase(base, getBlock, range), range)
}

const lazyEntryOf = (entry: NodeEntry): LazyEntry => ({ key: entry.key, object: () => objectOf(entry) })

/** Merges both in key order. The entries of `own` shadow those below. */
async function* mergeLayers(
  own: AsyncGenerator<NodeEntry, void>,
  below: AsyncGenerator<LazyEntry, void>,
  range: Range
): AsyncGenerator<LazyEntry, void> {
  try {
    let upper = (await own.next()).value
    let lower = (await below.next()).value
    while (upper !== undefined || lower !== undefined) {
      const order = upper && lower ? compareKeys(upper.key, lower.key) : upper ? -1 : 1
      const found = order > 0 ? lower : upper && !isRemoved(upper) ? lazyEntryOf(upper) : undefined
      // The skipped part of the range may have grown since this entry was read.
      if (found !== undefined && !isBefore(found.key, range)) yield found
      if (order <= 0) upper = (await own.next()).value
      if (order >= 0) lower = (await below.next()).value
    }
  } finally {
    await Promise.all([own.return(), below.return()])
  }
}

/** All objects of the base, ignoring the overlay. @param leaveOut called for entries that are not objects */
export async function* objectsOfBase(
  base: Base,
  getBlock: GetBlock,
  leaveOut: LeaveOut
): AsyncGenerator<StoredObject, void> {
  for await (const entry of inBase(base, getBlock, { prefix: '' }, leaveOut)) yield await entry.object()
}

/** The overlay, as changes to the base. */
export async function* ownChanges(root: CID, getBlock: GetBlock): AsyncGenerator<ObjectChange, void> {
  for (const prefix of [HIDDEN, '']) {
    for await (const entry of treeEntries(root, getBlock, { prefix }, READ_AHEAD)) {
      if (isBaseEntry(entry)) continue
      const { key, ...object } = isRemoved(entry) ? { key: entry.key } : objectOf(entry)
      yield 'cid' in object ? { key, object } : { key }
    }
  }
}

async function* inBase(
  base: Base,
  getBlock: GetBlock,
  range: Range,
  leaveOut?: LeaveOut
): AsyncGenerator<LazyEntry, void> {
  for await (const found of entriesInBase(base, getBlock, { range, leaveOut })) {
    if ('object' in found) yield found
    else yield* inBucket(found, getBlock, range)
  }
}

/** Objects of a bucket nested in a directory. */
async function* inBucket(
  { key: folder, bucket }: { key: string; bucket: CID },
  getBlock: GetBlock,
  range: Range
): AsyncGenerator<LazyEntry, void> {
  for await (const object of walkObjects(bucket, getBlock)) {
    const key = folder + object.key
    if (isPast(key, range)) return
    if (!isBefore(key, range)) yield { key, object: () => ({ ...object, key }) }
  }
}

/** The entries of the bucket's own tree in the range. */
async function* treeEntries(
  root: CID,
  getBlock: GetBlock,
  range: Range,
  readAhead: number
): AsyncGenerator<NodeEntry, void> {
  const nodes = new Map<NodePosition, TreeNode>()
  const walk = depthFirst<NodePosition, Uint8Array | { error: unknown }>(
    { cid: root },
    {
      fetch: ({ cid }) => getBlock(cid).catch((error: unknown) => ({ error })),
      expand(position, bytes) {
        if ('error' in bytes)
          return skipUnreadable(range, { from: position.from ?? '', to: position.to }, bytes.error) ?? []
        const node = nodeAt(position, bytes)
        nodes.set(position, node)
        return childPositions(position, node).filter(({ from }) => !isPast(from as string, range))
      },
      skip: ({ to }) => to !== undefined && isBefore(to, range),
      isDistant: ({ level }) => level !== 0,
      readAhead
    }
  )
  for await (const { item } of walk) {
    const { level, entries = [] } = nodes.get(item) ?? {}
    nodes.delete(item)
    if (level !== 0) continue
    const isSkipped = (key: string) => isBefore(key, range)
    for (let i = countBefore(entries, isSkipped); i < entries.length;) {
      const entry = entries[i] as NodeEntry
      if (isPast(entry.key, range)) return
      yield entry
      i++
      if (i < entries.length && isSkipped((entries[i] as NodeEntry).key))
        i = countBefore(entries, isSkipped, i)
    }
  }
}

function childPositions(position: NodePosition, node: TreeNode): NodePosition[] {
  return node.level === 0 ? [] : node.entries.map((_, i) => childPosition(position, node, i))
}

export function objectOf({ key, link, value }: NodeEntry): StoredObject {
  return { key, cid: cidOfLink(link), size: link.size, ...decodeObjectAttributes(value) }
}
