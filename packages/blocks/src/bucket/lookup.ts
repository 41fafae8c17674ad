/** Lookup of one key in a bucket: in its deltas, then in its tree, then in the directory that it overlays. */
import type { CID } from 'multiformats/cid'
import type { Block, GetBlock } from '../dag/cid.ts'
import { type DeltaBlock, isDeltaBlock } from './delta-block.ts'
import { compareKeys, HIDDEN } from './keys.ts'
import { deltasOf, findInDeltas, openLayers } from './layers.ts'
import { canBeLost, DELETED_PREFIX, hidesKeys, lostKeyError, mayHaveLostRanges } from './lost-ranges.ts'
import { childPosition, countBefore, isDecodedLeaf, type NodePosition, nodeAt } from './node.ts'
import type { StoredObject } from './object.ts'
import { baseOf, findInBase, hasBase, isRemoved } from './overlay.ts'
import { contains } from './range.ts'
import { lostRangesOf, objectOf } from './read.ts'
import { isLeafWithout } from './scan.ts'

/** The result of a lookup that found no entry in a bucket that may have lost key ranges. */
const MAYBE_LOST = 'doubtful'
type Lookup = StoredObject | undefined | typeof MAYBE_LOST

export interface ObjectReader {
  /** @throws CairnError BAD_DAG if the root is not a bucket, DATA_LOST; any error of `getBlock` */
  get(key: string): Promise<StoredObject | undefined>
  /** Like `get`, but undefined for a key that may have been lost. */
  find(key: string): Promise<StoredObject | undefined>
}

/** Looks up keys below one root, and opens its deltas only once. */
export function objectReader(root: CID, getBlock: GetBlock): ObjectReader {
  let opened: { deltas: readonly DeltaBlock[]; tree: CID } | undefined
  const lookUp = async (key: string): Promise<Lookup> => {
    if (opened === undefined) {
      const top = { cid: root, bytes: await getBlock(root) }
      if (!isDeltaBlock(top)) return await getFromTree(top, key, getBlock)
      const layers = await openLayers(top, getBlock)
      opened = { deltas: await deltasOf(layers, getBlock), tree: layers.tree }
    }
    const { deltas, tree } = opened
    const entry = await findInDeltas(deltas, key, getBlock)
    if (entry !== undefined) return isRemoved(entry) ? undefined : objectOf(entry)
    return await getFromTree({ cid: tree, bytes: await getBlock(tree) }, key, getBlock)
  }
  const find: ObjectReader['find'] = async (key) => {
    const found = await lookUp(key)
    return found === MAYBE_LOST ? undefined : found
  }
  return {
    find,
    async get(key) {
      const found = await lookUp(key)
      if (found !== MAYBE_LOST) return found
      const ranges = canBeLost(key) ? await lostRangesOf(root, getBlock) : []
      if (!ranges.some((range) => hidesKeys(range) && contains(range, key))) return undefined
      if ((await find(DELETED_PREFIX + key)) !== undefined) return undefined
      throw lostKeyError(key)
    }
  }
}

/** @throws as `ObjectReader.get` does */
export function getObject(root: CID, key: string, getBlock: GetBlock): Promise<StoredObject | undefined> {
  return objectReader(root, getBlock).get(key)
}

/** @see ObjectReader.find */
export function findObject(root: CID, key: string, getBlock: GetBlock): Promise<StoredObject | undefined> {
  return objectReader(root, getBlock).find(key)
}

async function getFromTree({ cid: root, bytes }: Block, key: string, getBlock: GetBlock): Promise<Lookup> {
  let position: NodePosition = { cid: root }
  let absent: Lookup
  let mayBeInBase = false
  for (;;) {
    const block = position.level === undefined ? bytes : await getBlock(position.cid)
    const mayScan = position.level === 0 && !mayBeInBase && !isDecodedLeaf(block)
    if (mayScan && isLeafWithout(block, key, position.from as string)) return absent
    const node = nodeAt(position, block)
    if (position.level === undefined) {
      mayBeInBase = hasBase(node) && !key.startsWith(HIDDEN)
      if (mayHaveLostRanges(node)) absent = MAYBE_LOST
    }
    const found = countBefore(node.entries, (other) => compareKeys(other, key) <= 0) - 1
    const entry = node.entries[found]
    if (entry !== undefined && node.level > 0) {
      position = childPosition(position, node, found)
      continue
    }
    if (entry?.key === key) return isRemoved(entry) ? undefined : objectOf(entry)
    return (mayBeInBase ? await getFromBase(root, key, getBlock) : undefined) ?? absent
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
