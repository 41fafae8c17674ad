/**
 * Write side of a bucket's deltas. Most commits write one log block. Every few commits the logs become a
 * sorted run, and that commit also does one bounded step of the current fold. A step copies a key range of
 * the oldest runs into the tree, where they still shadow it, so every root on the way shows the same objects.
 * All state is in the blocks: any node can continue a fold, and the ref's compare-and-swap orders the steps.
 */
import type { CID } from 'multiformats/cid'
import type { Block, GetBlock } from '../dag/cid.ts'
import { eachField, Fields, type Link } from '../dag/dag-pb.ts'
import { applyChanges, applyEntries, entriesOfChanges, type ObjectChange } from './change.ts'
import { type DeltaBlock, decodeDelta, encodeDelta, isDeltaBlock } from './delta-block.ts'
import { filterOf } from './key-filter.ts'
import { compareKeys } from './keys.ts'
import { type Layers, mergeDeltas, openLayers, openRuns } from './layers.ts'
import {
  fitsInLogs,
  isFoldDue,
  MERGE_LIMITS,
  type MergeLimits,
  objectsBelow,
  runsToMerge,
  stepLeavesOf,
  stepOf,
  totalOf,
  type Volume
} from './merge-plan.ts'
import { decodeTreeNode, type NodeEntry, splitByLeaf } from './node.ts'
import { hasBase, isRemoved } from './overlay.ts'

/** Encoded bytes of an entry besides its key and attributes. */
const ENTRY_BYTES = 48

export interface WriteOptions {
  /**
   * `defer` writes a delta. `fold` changes a tree in place, and does a step of a fold if the root is a delta,
   * also without changes.
   */
  readonly pace: 'defer' | 'fold'
  readonly limits?: MergeLimits
}

export interface Written {
  readonly root: CID
  /** All blocks below the new root that are not below the old one, except those of files. */
  readonly blocks: readonly Block[]
  /** True if this write completed a fold, or needed none. */
  readonly hasFolded: boolean
}

/**
 * Applies the changes to a plain bucket with or without deltas. The last change of a key wins.
 * @throws as `applyChanges` does
 */
export async function writeBucket(
  root: CID,
  changes: readonly ObjectChange[],
  getBlock: GetBlock,
  { pace: mode, limits = MERGE_LIMITS }: WriteOptions
): Promise<Written> {
  const top = { cid: root, bytes: await getBlock(root) }
  if (!isDeltaBlock(top)) {
    const node = decodeTreeNode(root, top.bytes)
    // A tree of one node costs no more than a delta. An overlay is flattened first.
    if (mode === 'fold' || node.level === 0 || hasBase(node)) {
      const changed = await applyChanges(root, changes, getBlock)
      return { root: changed.root, blocks: changed.blocks, hasFolded: true }
    }
  }
  if (mode === 'defer' && changes.length === 0) return { root, blocks: [], hasFolded: false }
  const layers = await openLayers(top, getBlock)
  const log: DeltaBlock = { kind: 'log', below: linkTo(top), entries: entriesOfChanges(changes) }
  const logs = [log, ...layers.logs]
  const volumes = logs.map(({ entries }) => volumeOf(entries))
  if (mode === 'fold' || !fitsInLogs(volumes, limits))
    return await compact({ ...layers, logs }, totalOf(volumes), getBlock, { pace: mode, limits })
  const block = encodeDelta(log)
  return { root: block.cid, blocks: [block], hasFolded: false }
}

/** Like `writeBucket`, but it reads nothing, so it works above a tree that has lost blocks. */
export function writeAbove(root: CID, changes: readonly ObjectChange[]): Pick<Written, 'root' | 'blocks'> {
  const blocks: Block[] = []
  let below: Link = { name: '', cid: root.bytes, size: 0 }
  for (const entries of splitBySize(entriesOfChanges(changes), MERGE_LIMITS.runBytes / 2)) {
    const block = encodeDelta({ kind: 'log', below, entries })
    blocks.push(block)
    below = linkTo(block)
  }
  return { root: blocks.at(-1)?.cid ?? root, blocks }
}

/** Consecutive parts, each of which exceeds the size by at most one entry. */
function splitBySize(entries: readonly NodeEntry[], bytes: number): NodeEntry[][] {
  const parts: NodeEntry[][] = []
  let filled = bytes
  for (const entry of entries) {
    if (filled >= bytes) {
      parts.push([])
      filled = 0
    }
    parts.at(-1)?.push(entry)
    filled += bytesOf(entry)
  }
  return parts
}

/** Turns the logs into a run, and continues or starts a fold. */
async function compact(
  { logs, manifest, tree }: Layers,
  added: Volume,
  getStored: GetBlock,
  { pace: mode, limits }: Required<WriteOptions>
): Promise<Written> {
  let { entries: runs = [], folding = 0, cursor = '' } = manifest ?? {}
  let created: Block[] = []
  const getBlock: GetBlock = async (cid) =>
    created.find((block) => block.cid.equals(cid))?.bytes ?? (await getStored(cid))
  if (added.count > 0) {
    const merging = runsToMerge(added, runs.slice(0, runs.length - folding).map(volumeOfRun), limits)
    const deltas = [...logs, ...(await openRuns(runs.slice(0, merging), getStored))]
    const { run, blocks } = await buildRun(
      mergeDeltas(deltas, () => false, getStored),
      limits
    )
    created = blocks
    runs = [run, ...runs.slice(merging)]
  }
  let treeTop: Block = { cid: tree, bytes: await getStored(tree) }
  const { level, entries } = decodeTreeNode(tree, treeTop.bytes)
  const objects = objectsBelow(level, entries.length)
  if (folding === 0 && (mode === 'fold' || isFoldDue(runs.map(volumeOfRun), objects, limits))) {
    folding = runs.length
    cursor = ''
  }
  let hasFolded = runs.length === 0
  if (folding > 0) {
    const oldest = runs.slice(-folding)
    const state = { added, folding: totalOf(oldest.map(volumeOfRun)), runs: runs.length, objects }
    const next = await nextEntries(oldest, cursor, stepOf(state, limits), getBlock)
    const leavesMax = (addedLeaves: number) => stepLeavesOf(addedLeaves, state, limits)
    const step = await withinLeaves(next.entries, leavesMax, { logs, tree }, getStored)
    const changed = await applyEntries(tree, step, getStored)
    hasFolded = next.isLast && step.length === next.entries.length
    cursor = step.at(-1)?.key ?? cursor
    if (hasFolded) {
      runs = runs.slice(0, -folding)
      folding = 0
    }
    created = [...(runs.length === 0 ? [] : created), ...changed.blocks]
    treeTop = { cid: changed.root, bytes: await getBlock(changed.root) }
  }
  if (runs.length === 0) return { root: treeTop.cid, blocks: created, hasFolded }
  const top = encodeDelta({ kind: 'manifest', below: linkTo(treeTop), entries: runs, folding, cursor })
  return { root: top.cid, blocks: [...created, top], hasFolded }
}

/** The entries of the runs that follow the cursor, up to a size. */
async function nextEntries(
  runs: readonly NodeEntry[],
  cursor: string,
  limit: Pick<Volume, 'count' | 'bytes'>,
  getBlock: GetBlock
): Promise<{ entries: NodeEntry[]; isLast: boolean }> {
  const entries: NodeEntry[] = []
  let bytes = 0
  const isFolded = (key: string) => compareKeys(key, cursor) <= 0
  for await (const entry of mergeDeltas(await openRuns(runs, getBlock), isFolded, getBlock)) {
    if (entries.length >= limit.count || bytes >= limit.bytes) return { entries, isLast: false }
    entries.push(entry)
    bytes += bytesOf(entry)
  }
  return { entries, isLast: true }
}

/** The leading entries that change no more leaves than the logs allow. */
async function withinLeaves(
  entries: readonly NodeEntry[],
  leavesMax: (addedLeaves: number) => number,
  { logs, tree }: Pick<Layers, 'logs' | 'tree'>,
  getBlock: GetBlock
): Promise<readonly NodeEntry[]> {
  if (entries.length <= leavesMax(0)) return entries
  const ends = await splitByLeaf(tree, entries, getBlock)
  if (ends.length <= leavesMax(0)) return entries
  const added = logs.flatMap((log) => log.entries).sort((a, b) => compareKeys(a.key, b.key))
  const addedLeaves = (await splitByLeaf(tree, added, getBlock)).length
  return entries.slice(0, ends[leavesMax(addedLeaves) - 1])
}

/** The blocks of a run, and its entry in a manifest. */
async function buildRun(
  sorted: AsyncIterable<NodeEntry>,
  { leafBytes }: MergeLimits
): Promise<{ run: NodeEntry; blocks: Block[] }> {
  const all = await Array.fromAsync(sorted)
  const leaves = splitBySize(all, leafBytes)
  const blocks: Block[] = []
  const add = (kind: DeltaBlock['kind'], entries: readonly NodeEntry[]): Link => {
    const block = encodeDelta({ kind, entries })
    blocks.push(block)
    return { name: '', cid: block.cid.bytes, size: sizeOf(entries) }
  }
  const index = leaves.map((entries): NodeEntry => {
    const keys = entries.map(({ key }) => key)
    return { key: keys[0] as string, link: add('leaf', entries), value: filterOf(keys) }
  })
  const link = index.length === 1 ? (index[0] as NodeEntry).link : add('index', index)
  const { count, bytes, removals } = totalOf(leaves.map(volumeOf))
  const totals = new Fields().varint(1, count).varint(2, bytes).varint(3, removals).end()
  return { run: { key: '', link, value: totals }, blocks }
}

function volumeOfRun({ value: totals }: NodeEntry): Volume {
  const numbers: number[] = []
  eachField(totals, (field, value) => {
    if (typeof value === 'number') numbers[field] = value
  })
  const [, count = 0, bytes = 0, removals = 0] = numbers
  return { count, bytes, removals }
}

function volumeOf(entries: readonly NodeEntry[]): Volume {
  const bytes = entries.reduce((sum, entry) => sum + bytesOf(entry), 0)
  return { count: entries.length, bytes, removals: entries.filter(isRemoved).length }
}

function bytesOf({ key, value }: NodeEntry): number {
  return ENTRY_BYTES + key.length + value.length
}

function sizeOf(entries: readonly NodeEntry[]): number {
  return entries.reduce((sum, { link }) => sum + link.size, 0)
}

/** A link to a root. Its size includes files that a delta has replaced, because they are still retained. */
function linkTo(block: Block): Link {
  const { cid, bytes } = block
  const { entries, below }: Pick<DeltaBlock, 'entries' | 'below'> = isDeltaBlock(block)
    ? decodeDelta(cid, bytes)
    : decodeTreeNode(cid, bytes)
  return { name: '', cid: cid.bytes, size: sizeOf(entries) + (below?.size ?? 0) }
}
