/**
 * Comparison by path of a name's earlier states with its latest: which of their files were deleted, and which
 * were replaced. Subtrees that the latest state shares are skipped, so the cost follows the difference.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { decodeDelta, isDeltaBlock, targetOf } from '../bucket/delta-block.ts'
import { type ObjectReader, objectReader } from '../bucket/lookup.ts'
import { RANGES_PREFIX } from '../bucket/lost-ranges.ts'
import { decodeTreeNode, type NodeEntry } from '../bucket/node.ts'
import { isBaseEntry, isRemoved } from '../bucket/overlay.ts'
import { CODECS, type GetBlock, isInlined } from '../dag/cid.ts'
import { directoryEntries } from '../dag/listing.ts'
import { NESTING_MAX } from '../dag/names.ts'
import { readNode } from '../dag/unixfs.ts'
import { keptAs } from '../encryption/decrypt-tree.ts'
import { encryptedRoot } from '../encryption/root.ts'

export interface StateComparison {
  /** Decrypts the nodes of an encrypted bucket. */
  readonly getBlock: GetBlock
  /** Whether the latest state has this block and all below it. @param cid as stored */
  isShared(cid: CID): boolean
}

export interface DroppedFile {
  /** As stored. */
  readonly cid: CID
  /** False if the latest state has other content at its path, or if that cannot be told. */
  readonly isDeleted: boolean
}

interface Walk extends StateComparison {
  /** The folders and index blocks that were read, each with its path. Earlier states share most of them. */
  readonly visited: Set<string>
}

/** A file, or a tree whose paths cannot be read. */
interface Content {
  readonly path: string
  readonly cid: CID
}

/**
 * A file comes once for each path that it had. Yields nothing unless the latest state is a bucket.
 * @throws CairnError WRONG_SECRET, or as `getBlock` does
 */
export async function* droppedFiles(
  { earlier, latest }: { earlier: readonly CID[]; latest: CID },
  comparison: StateComparison
): AsyncGenerator<DroppedFile, void> {
  const { getBlock } = comparison
  // Only a bucket has keys that can be deleted. A put replaces all that a name had.
  if (!['bucket', 'delta'].includes(await kindOf(latest, getBlock))) return
  const objects = objectReader(latest, getBlock)
  const walk = { ...comparison, visited: new Set<string>() }
  for (const root of earlier) {
    for await (const { path, cid } of contentBelow(walk, { path: '', cid: root }, 0)) {
      if (!isInlined(cid)) yield { cid: keptAs(cid), isDeleted: path !== '' && (await lacks(objects, path)) }
    }
  }
}

async function lacks(objects: ObjectReader, key: string): Promise<boolean> {
  try {
    return (await objects.get(key)) === undefined
  } catch (error) {
    if (CairnError.is(error, 'DATA_LOST')) return false // the key is in a lost range
    throw error
  }
}

/** The entries of an encrypted tree are named by their hashes, so it counts as a single piece of content. */
async function kindOf(cid: CID, getBlock: GetBlock): Promise<'content' | 'directory' | 'bucket' | 'delta'> {
  if (cid.code !== CODECS['dag-pb'] || isInlined(cid) || keptAs(cid).code === CODECS.raw) return 'content'
  const bytes = await getBlock(cid)
  if (isDeltaBlock({ cid, bytes })) return 'delta'
  const { type } = readNode(cid, bytes)
  if (type === 'bucket') return 'bucket'
  const isDirectory = type === 'directory' || type === 'shard'
  return isDirectory && encryptedRoot(cid, bytes) === undefined ? 'directory' : 'content'
}

async function* contentBelow(
  walk: Walk,
  { path, cid }: Content,
  depth: number
): AsyncGenerator<Content, void> {
  const { getBlock, isShared, visited } = walk
  if (isShared(keptAs(cid)) || visited.has(`${cid} ${path}`)) return
  const kind = depth > NESTING_MAX ? 'content' : await kindOf(cid, getBlock)
  if (kind === 'content') return yield { path, cid }
  visited.add(`${cid} ${path}`)
  const below = (name: string) => (path === '' ? name : `${path}/${name}`)
  if (kind === 'directory') {
    for await (const entry of directoryEntries(cid, getBlock, { leaveOut() {} }))
      yield* contentBelow(walk, { path: below(entry.name), cid: entry.cid }, depth + 1)
    return
  }
  const { parts, objects } = (kind === 'delta' ? partsOfDelta : partsOfNode)(cid, await getBlock(cid))
  for (const { key, link } of objects) {
    const file = targetOf(link)
    if (!isShared(keptAs(file))) yield { path: below(key), cid: file }
  }
  for (const part of parts) yield* contentBelow(walk, { path, cid: part }, depth + 1)
}

/** The links of an index block: to further blocks with the same keys, and to the files of objects. */
interface IndexLinks {
  readonly parts: readonly CID[]
  readonly objects: readonly NodeEntry[]
}

function partsOfDelta(cid: CID, bytes: Uint8Array): IndexLinks {
  const { kind, below, entries } = decodeDelta(cid, bytes)
  const layers = below === undefined ? [] : [targetOf(below)]
  if (kind === 'log' || kind === 'leaf') return { parts: layers, objects: entries.filter(isObject) }
  return { parts: [...entries.map(({ link }) => targetOf(link)), ...layers], objects: [] }
}

function partsOfNode(cid: CID, bytes: Uint8Array): IndexLinks {
  const { level, entries } = decodeTreeNode(cid, bytes)
  const parts = (level > 0 ? entries : entries.filter(isBaseEntry)).map(({ link }) => targetOf(link))
  return { parts, objects: level > 0 ? [] : entries.filter(isObject) }
}

function isObject(entry: NodeEntry): boolean {
  return !isRemoved(entry) && !isBaseEntry(entry) && !entry.key.startsWith(RANGES_PREFIX)
}
