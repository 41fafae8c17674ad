/**
 * Depth-first walk of trees of any size. The visited nodes are in a scratch set, so memory depends only on
 * the depth and width of the nodes. Leaves are not read, and the walk continues past a node that it cannot
 * read.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises'
import { isInlined, keyOf, linksOf } from '@cairn/blocks'
import { type BlockKey, type CairnError, isUnreadable } from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { CidSet } from '../base/cid-set.ts'
import { asCairnError } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import { isLeaf } from './dag.ts'

export type TreeWalkDeps = Pick<Shell, 'reads'>

/** Nodes that one walk reads at a time. Each has at most 2 MiB. */
const READS_AT_ONCE = 16

export interface FoundBlock {
  readonly cid: CID
  /** Bytes. Undefined for an unreadable block, and for a leaf whose link has no size. */
  readonly size?: number | undefined
  /** Why no node has delivered it. What is below it is left out. */
  readonly readError?: CairnError
  /** Why its links could not be decoded. No reader can follow them either. */
  readonly decodeError?: CairnError
}

export type VisitedSet = Pick<ScratchSet, 'add' | 'has'>

export interface TreeWalk {
  readonly visited: VisitedSet
  /** Prefix of this walk's entries in `visited`. Walks with the same prefix skip each other's nodes. */
  readonly prefix: string
  readonly signal?: AbortSignal | undefined
  /** Failed reads are slow. Walks that share this map do not repeat each other's. */
  readonly readErrors?: Map<BlockKey, CairnError>
  /** Blocks that are left out, with all below them. */
  readonly skipped?: Pick<CidSet, 'has'> | undefined
}

interface ReadNode {
  readonly block: FoundBlock
  readonly links: FoundBlock[]
}

/** Yields each node once, and a leaf once per link to it. */
export async function* walkTrees(
  shell: TreeWalkDeps,
  roots: readonly CID[],
  walk: TreeWalk
): AsyncGenerator<FoundBlock[], void> {
  const { skipped } = walk
  const stack: CID[] = []
  let nodes: FoundBlock[] = []
  let links = roots.flatMap((cid): FoundBlock[] =>
    isInlined(cid) ? linksOf(cid, cid.multihash.digest) : [{ cid }]
  )
  for (;;) {
    walk.signal?.throwIfAborted()
    if (skipped !== undefined) links = links.filter(({ cid }) => !skipped.has(cid))
    yield [...nodes, ...links.filter(({ cid }) => isLeaf(cid))]
    const inner = links.map(({ cid }) => cid).filter((cid) => !isLeaf(cid))
    for (const cid of await addNew(walk.visited, inner, (one) => walk.prefix + nodeEntry(one)))
      stack.push(cid)
    if (stack.length === 0) return
    await yieldToEventLoop() // local reads and a set in memory would not
    const read = await Promise.all(stack.splice(-READS_AT_ONCE).map((cid) => readNode(shell, cid, walk)))
    nodes = read.map(({ block }) => block)
    links = read.flatMap((node) => node.links)
  }
}

/** Reads a leaf whose link has no size. */
export async function withSize(shell: TreeWalkDeps, block: FoundBlock, walk: TreeWalk): Promise<FoundBlock> {
  if (block.size !== undefined || block.readError !== undefined) return block
  return (await readNode(shell, block.cid, walk)).block
}

/** Adds an entry for each item, and returns the items whose entry is new. */
export async function addNew<T>(set: VisitedSet, items: readonly T[], entryOf: (item: T) => string) {
  if (items.length === 0) return []
  const distinct = [...new Map(items.map((item) => [entryOf(item), item]))]
  const isKnown = await set.has(distinct.map(([entry]) => entry))
  const fresh = distinct.filter((_, i) => !isKnown[i])
  await set.add(fresh.map(([entry]) => entry))
  return fresh.map(([, item]) => item)
}

export function hex(value: number, digits = 2): string {
  return value.toString(16).padStart(digits, '0')
}

/** Includes the codec, because the same bytes have other links under another one. */
function nodeEntry(cid: CID): string {
  return hex(cid.code, 14) + keyOf(cid)
}

async function readNode({ reads }: TreeWalkDeps, cid: CID, walk: TreeWalk): Promise<ReadNode> {
  const readError = walk.readErrors?.get(keyOf(cid))
  if (readError !== undefined) return { block: { cid, readError }, links: [] }
  try {
    return decodeNode(cid, await reads.get(cid, walk.signal))
  } catch (error) {
    if (!isUnreadable(error)) throw error
    walk.readErrors?.set(keyOf(cid), error)
    return { block: { cid, readError: error }, links: [] }
  }
}

function decodeNode(cid: CID, bytes: Uint8Array): ReadNode {
  const size = bytes.length
  try {
    return { block: { cid, size }, links: linksOf(cid, bytes) }
  } catch (error) {
    return { block: { cid, size, decodeError: asCairnError(error) }, links: [] }
  }
}
