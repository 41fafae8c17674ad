/**
 * Lookup and ordered listing of bucket objects. A page costs only what it contains: subtrees under a common
 * prefix or outside the range are skipped unread.
 */
import type { CID } from 'multiformats/cid'
import type { Block, GetBlock } from '../dag/cid.ts'
import { depthFirst } from '../dag/depth-first.ts'
import type { LeaveOut } from '../dag/names.ts'
import { cidOfLink } from '../dag/unixfs.ts'
import type { ObjectChange } from './change.ts'
import { isDeltaBlock } from './delta-block.ts'
import { compareKeys, HIDDEN } from './keys.ts'
import { deltasOf, findInDeltas, mergeDeltas, openLayers } from './layers.ts'
import {
  childPosition,
  countBefore,
  type NodeEntry,
  type NodePosition,
  nodeAt,
  type TreeNode
} from './node.ts'
import { decodeFacts, type StoredObject } from './object.ts'
import { type Base, baseOf, entriesInBase, findInBase, hasBase, isBaseEntry, isRemoved } from './overlay.ts'
import { isBefore, isPast, type Range } from './range.ts'
import { isLeafWithout } from './scan.ts'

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
}

export interface Page {
  /** In byte order of UTF-8; a common prefix is `{ prefix }`. */
  entries: readonly (StoredObject | { prefix: string })[]
  /** Whether there is more after the last entry. */
  more: boolean
}

/** @throws CairnError BAD_DAG if `root` is not a bucket; any error of `getBlock` */
export async function getObject(
  root: CID,
  key: string,
  getBlock: GetBlock
): Promise<StoredObject | undefined> {
  const top = { cid: root, bytes: await getBlock(root) }
  if (!isDeltaBlock(top)) return await getFromTree(top, key, getBlock)
  const layers = await openLayers(top, getBlock)
  const entry = await findInDeltas(await deltasOf(layers, getBlock), key, getBlock)
  if (entry !== undefined) return isRemoved(entry) ? undefined : objectOf(entry)
  return await getFromTree({ cid: layers.tree, bytes: await getBlock(layers.tree) }, key, getBlock)
}

async function getFromTree(
  { cid: root, bytes }: Block,
  key: string,
  getBlock: GetBlock
): Promise<StoredObject | undefined> {
  let place: NodePosition = { cid: root }
  let mayBeBelow = false
  for (;;) {
    const block = place.level === undefined ? bytes : await getBlock(place.cid)
    if (place.level === 0 && !mayBeBelow && isLeafWithout(block, key, place.from as string)) return undefined
    const node = nodeAt(place, block)
    if (place.level === undefined) mayBeBelow = hasBase(node) && !key.startsWith(HIDDEN)
    const found = countBefore(node.entries, (other) => compareKeys(other, key) <= 0) - 1
    const entry = node.entries[found]
    if (entry !== undefined && node.level > 0) {
      place = childPosition(place, node, found)
      continue
    }
    if (entry?.key === key) return isRemoved(entry) ? undefined : objectOf(entry)
    return mayBeBelow ? await getFromBase(root, key, getBlock) : undefined
  }
}

async function getFromBase(root: CID, key: string, getBlock: GetBlock): Promise<StoredObject | undefined> {
  const base = await baseOf({ cid: root }, getBlock)
  const found = base && (await findInBase(base, key, getBlock))
  if (found === undefined) return undefined
  if ('object' in found) return await found.object()
  const object = await getObject(found.bucket, key.slice(found.key.length), getBlock)
  return object && { ...object, key }
}

/** One page of the objects, in order. @throws as `getObject` does */
export async function pageOf(root: CID, getBlock: GetBlock, options: PageOptions): Promise<Page> {
  const entries: (StoredObject | { prefix: string })[] = []
  for await (const entry of listedEntries(root, getBlock, options)) {
    if (entries.length >= options.limit) return { entries, more: true }
    entries.push(entry)
  }
  return { entries, more: false }
}

/** Like `pageOf`, without a limit. */
export async function* listedEntries(
  root: CID,
  getBlock: GetBlock,
  { prefix = '', delimiter, after }: Omit<PageOptions, 'limit'>
): AsyncGenerator<StoredObject | { prefix: string }, void> {
  const groupOf = (key: string): string | undefined => commonPrefix(key, prefix, delimiter)
  const range: Range = { prefix, ...(after === undefined ? {} : { after, group: groupOf(after) }) }
  for await (const entry of entriesOf(root, getBlock, range, delimiter === undefined ? READ_AHEAD : 0)) {
    const group = groupOf(entry.key)
    yield group === undefined ? await entry.object() : { prefix: group }
    if (group !== undefined) Object.assign(range, { after: group, group })
  }
}

/** All objects with the prefix, in order. Includes internal keys only if the prefix selects them. */
export async function* walkObjects(
  root: CID,
  getBlock: GetBlock,
  { prefix = '' }: { prefix?: string } = {}
): AsyncGenerator<StoredObject, void> {
  for await (const entry of entriesOf(root, getBlock, { prefix }, READ_AHEAD)) yield await entry.object()
}

function commonPrefix(key: string, prefix: string, delimiter: string | undefined): string | undefined {
  if (delimiter === undefined || delimiter === '' || !key.startsWith(prefix)) return undefined
  const at = key.indexOf(delimiter, prefix.length)
  return at < 0 ? undefined : key.slice(0, at + delimiter.length)
}

interface Found {
  readonly key: string
  object(): StoredObject | Promise<StoredObject>
}

/** The objects in the range, which may shrink during the iteration. */
async function* entriesOf(
  root: CID,
  getBlock: GetBlock,
  range: Range,
  readAhead: number
): AsyncGenerator<Found, void> {
  const top = await getBlock(root)
  if (!isDeltaBlock({ cid: root, bytes: top }))
    return yield* inTree({ cid: root, bytes: top }, getBlock, range, readAhead)
  const layers = await openLayers({ cid: root, bytes: top }, getBlock)
  const [deltas, bytes] = await Promise.all([deltasOf(layers, getBlock), getBlock(layers.tree)])
  const recent = async function* (): AsyncGenerator<NodeEntry, void> {
    for await (const entry of mergeDeltas(deltas, (key) => isBefore(key, range), getBlock)) {
      if (isPast(entry.key, range)) return
      yield entry
    }
  }
  yield* laidOver(recent(), inTree({ cid: layers.tree, bytes }, getBlock, range, readAhead), range)
}

async function* inTree(
  { cid: root, bytes: top }: Block,
  getBlock: GetBlock,
  range: Range,
  readAhead: number
): AsyncGenerator<Found, void> {
  const get: GetBlock = async (cid) => (cid === root ? top : await getBlock(cid))
  const own = ownEntries(root, get, range, readAhead)
  const base = range.prefix.startsWith(HIDDEN) ? undefined : await baseOf({ cid: root }, get)
  if (base === undefined) for await (const entry of own) yield foundOf(entry)
  else yield* laidOver(own, inBase(base, getBlock, range), range)
}

const foundOf = (entry: NodeEntry): Found => ({ key: entry.key, object: () => objectOf(entry) })

/** Merges both in key order. The entries of `own` shadow those below. */
async function* laidOver(
  own: AsyncGenerator<NodeEntry, void>,
  below: AsyncGenerator<Found, void>,
  range: Range
): AsyncGenerator<Found, void> {
  try {
    let upper = (await own.next()).value
    let lower = (await below.next()).value
    while (upper !== undefined || lower !== undefined) {
      const order = upper && lower ? compareKeys(upper.key, lower.key) : upper ? -1 : 1
      const found = order > 0 ? lower : upper && !isRemoved(upper) ? foundOf(upper) : undefined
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
    for await (const entry of ownEntries(root, getBlock, { prefix }, READ_AHEAD)) {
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
): AsyncGenerator<Found, void> {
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
): AsyncGenerator<Found, void> {
  for await (const object of walkObjects(bucket, getBlock)) {
    const key = folder + object.key
    if (isPast(key, range)) return
    if (!isBefore(key, range)) yield { key, object: () => ({ ...object, key }) }
  }
}

/** The entries of the bucket's own tree in the range. */
async function* ownEntries(
  root: CID,
  getBlock: GetBlock,
  range: Range,
  readAhead: number
): AsyncGenerator<NodeEntry, void> {
  const nodes = new Map<NodePosition, TreeNode>()
  const walk = depthFirst<NodePosition, Uint8Array>(
    { cid: root },
    {
      fetch: ({ cid }) => getBlock(cid),
      expand(place, bytes) {
        const node = nodeAt(place, bytes)
        nodes.set(place, node)
        return placesBelow(place, node).filter(({ from }) => !isPast(from as string, range))
      },
      skip: ({ to }) => to !== undefined && isBefore(to, range),
      readAhead
    }
  )
  for await (const { item } of walk) {
    const { level, entries } = nodes.get(item) as TreeNode
    nodes.delete(item)
    if (level > 0) continue
    const passed = (key: string) => isBefore(key, range)
    for (let i = countBefore(entries, passed); i < entries.length; ) {
      const entry = entries[i] as NodeEntry
      if (isPast(entry.key, range)) return
      yield entry
      i++
      if (i < entries.length && passed((entries[i] as NodeEntry).key)) i = countBefore(entries, passed, i)
    }
  }
}

function placesBelow(place: NodePosition, node: TreeNode): NodePosition[] {
  return node.level === 0 ? [] : node.entries.map((_, i) => childPosition(place, node, i))
}

function objectOf({ key, link, facts }: NodeEntry): StoredObject {
  return { key, cid: cidOfLink(link), size: link.size, ...decodeFacts(facts) }
}
