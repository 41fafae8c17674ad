/**
 * Comparison of two states of a bucket. Subtrees and deltas that both have are not read, so the cost follows
 * the difference.
 */
import { equalBytes } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { GetBlock } from '../dag/cid.ts'
import { readNode } from '../dag/unixfs.ts'
import { isDeltaBlock, targetOf } from './delta-block.ts'
import { compareKeys } from './keys.ts'
import { type Layers, mergeDeltas, openLayers, openRuns } from './layers.ts'
import { childPosition, type NodeEntry, type NodePosition, nodeAt } from './node.ts'
import { isOverBase } from './overlay.ts'
import { isBefore, isPast, overlaps, type Range } from './range.ts'

/** Nodes that are read concurrently from each tree. */
const READS_MAX = 16

type Pair<T> = readonly [T, T]

/**
 * The keys with the prefix that may differ, in order. All others are the same in both states. Some of them
 * have only moved between layers, so the caller looks each up. Undefined if a root is a directory, or
 * overlays one. @throws as `getBlock` does
 */
export async function differingKeys(
  [before, after]: Pair<CID>,
  prefix: string,
  getBlock: GetBlock
): Promise<string[] | undefined> {
  const [old, current] = await Promise.all([layersOf(before, getBlock), layersOf(after, getBlock)])
  if (old === undefined || current === undefined) return undefined
  const range = { prefix }
  const keys = new Set(await keysOfTrees([old.tree, current.tree], range, getBlock))
  const deltas = await unsharedDeltas([old, current], getBlock)
  for await (const { key } of mergeDeltas(deltas, (key) => isBefore(key, range), getBlock)) {
    if (isPast(key, range)) break
    keys.add(key)
  }
  return [...keys].sort(compareKeys)
}

async function layersOf(cid: CID, getBlock: GetBlock): Promise<Layers | undefined> {
  const root = { cid, bytes: await getBlock(cid) }
  const isBucket = isDeltaBlock(root) || (readNode(cid, root.bytes).type === 'bucket' && !isOverBase(root))
  return isBucket ? await openLayers(root, getBlock) : undefined
}

/** Only the oldest runs count as shared: higher up, an equal run may lie above other layers than before. */
async function unsharedDeltas([a, b]: Pair<Layers>, getBlock: GetBlock) {
  const [runsOfA, runsOfB] = [[...(a.manifest?.entries ?? [])], [...(b.manifest?.entries ?? [])]]
  const isSameRun = (x?: NodeEntry, y?: NodeEntry) => x && y && targetOf(x.link).equals(targetOf(y.link))
  while (isSameRun(runsOfA.at(-1), runsOfB.at(-1))) {
    runsOfA.pop()
    runsOfB.pop()
  }
  return [...a.logs, ...b.logs, ...(await openRuns([...runsOfA, ...runsOfB], getBlock))]
}

/** Descends both trees level by level, and drops the nodes that both have. */
async function keysOfTrees(roots: Pair<CID>, range: Range, getBlock: GetBlock): Promise<string[]> {
  const [a, b] = [sideOf(roots[0]), sideOf(roots[1])]
  while (a.unread.length + b.unread.length > 0) {
    const [ofA, ofB] = [idsOf(a), idsOf(b)]
    a.unread = a.unread.filter(({ cid }) => !ofB.has(`${cid}`))
    b.unread = b.unread.filter(({ cid }) => !ofA.has(`${cid}`))
    const top = Math.max(levelOf(a), levelOf(b))
    const highest = [a, b].filter((side) => levelOf(side) === top)
    await Promise.all(highest.map((side) => descend(side, range, getBlock)))
  }
  const keys = [...a.entries.keys(), ...b.entries.keys()]
  return keys.filter((key) => !isSameEntry(a.entries.get(key), b.entries.get(key)))
}

/** The part of one tree that the other may lack. */
interface Side {
  /** Nodes of one level. */
  unread: NodePosition[]
  /** The entries of the leaves that were read. */
  readonly entries: Map<string, NodeEntry>
}

const sideOf = (root: CID): Side => ({ unread: [{ cid: root }], entries: new Map() })
const idsOf = ({ unread }: Side) => new Set(unread.map(({ cid }) => `${cid}`))

/** The level of a root is known only once it is read, so roots come first. */
function levelOf({ unread: [first] }: Side): number {
  return first === undefined ? -1 : (first.level ?? Number.POSITIVE_INFINITY)
}

async function descend(side: Side, range: Range, getBlock: GetBlock): Promise<void> {
  const positions = side.unread.splice(0)
  const read = async (position: NodePosition): Promise<void> => {
    const node = nodeAt(position, await getBlock(position.cid))
    for (const [i, entry] of node.entries.entries()) {
      const { key } = entry
      if (node.level > 0) {
        const child = childPosition(position, node, i)
        if (overlaps({ from: key, to: child.to }, range)) side.unread.push(child)
      } else if (!isBefore(key, range) && !isPast(key, range)) side.entries.set(key, entry)
    }
  }
  for (let at = 0; at < positions.length; at += READS_MAX)
    await Promise.all(positions.slice(at, at + READS_MAX).map(read))
}

function isSameEntry(a: NodeEntry | undefined, b: NodeEntry | undefined): boolean {
  if (a === undefined || b === undefined) return false
  return equalBytes(a.link.cid, b.link.cid) && equalBytes(a.value, b.value)
}
