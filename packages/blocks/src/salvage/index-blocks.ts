/**
 * Rebuilding of a bucket's index without its lost blocks: the tree is pruned, orphans are adopted, and the
 * deltas are folded.
 */
import type { CID } from 'multiformats/cid'
import type { ObjectChange } from '../bucket/change.ts'
import { type DeltaBlock, decodeDelta, isDeltaBlock, targetOf } from '../bucket/delta-block.ts'
import { HIDDEN } from '../bucket/keys.ts'
import { mergeDeltas } from '../bucket/layers.ts'
import { deletionRecords, type LostRange, RANGES_PREFIX } from '../bucket/lost-ranges.ts'
import { childPosition, entryFor, type NodeEntry, type NodePosition, nodeAt } from '../bucket/node.ts'
import { isRemoved } from '../bucket/overlay.ts'
import { contains } from '../bucket/range.ts'
import { objectOf } from '../bucket/read.ts'
import type { Remains } from './damage.ts'
import type { Draft } from './draft.ts'
import { objectsOfOrphans } from './orphans.ts'

export interface BucketRemains extends Remains {
  /** The latest readable root that the bucket had before this lost one, with its lost blocks known. */
  rootBefore(lost: CID): Promise<CID | undefined>
  /** The stored nodes of this bucket that its root no longer reaches, with their lost blocks known. */
  orphans(): Promise<readonly CID[]>
  /** The earlier roots that the bucket still retains, newest first, with their lost blocks known. */
  retainedRoots(): AsyncIterable<CID>
}

export interface FoundRange extends LostRange {
  /** The earlier root that has taken the place of the lost block. */
  readonly replacedBy?: CID | undefined
}

export interface Rebuilt {
  /** A tree whose nodes are all readable. */
  readonly tree: CID
  readonly ranges: readonly FoundRange[]
}

export async function rebuildIndex(root: CID, surviving: BucketRemains, draft: Draft): Promise<Rebuilt> {
  const ranges: FoundRange[] = []
  const headless: LostRange[] = []
  const { deltas, tree } = await readableLayers(root, surviving, ranges)
  if (tree === undefined) headless.push(...ranges.filter(({ outdated }) => !outdated))
  const pruned = tree && (await prune({ cid: tree }, { surviving, draft, ranges, headless }))
  const orphans =
    headless.length === 0 ? [] : await objectsOfOrphans(await surviving.orphans(), surviving.getBlock)
  const adopted = orphans.filter(({ key }) => headless.some((range) => contains(range, key)))
  const changes = async function* (): AsyncGenerator<ObjectChange, void> {
    for await (const entry of mergeDeltas(deltas, () => false, surviving.getBlock)) {
      const { key } = entry
      if (isRemoved(entry)) yield* [{ key }, ...deletionRecords(ranges, [key])]
      else yield { key, object: objectOf(entry) }
    }
  }
  const start = pruned?.cid ?? (await draft.addNode({ level: 0, entries: [] }))
  const adopting = adopted.map((object) => ({ key: object.key, object }))
  const rebuilt = await draft.apply(await draft.apply(start, adopting), changes())
  const hasOrphans = (range: LostRange) => adopted.some(({ key }) => contains(range, key))
  // The same objects give the same nodes. If a lost node was built again, none of its keys is missing.
  const lost = ranges.filter(({ cid }) => !draft.nodes.has(`${cid}`))
  return {
    tree: rebuilt,
    ranges: lost.map((range) =>
      headless.includes(range) ? { ...range, outdated: hasOrphans(range) } : range
    )
  }
}

/**
 * The deltas that remain, newest first, and the tree below them. A lost log or manifest also loses the link
 * to the layers below it. Each was a root once, so an earlier root leads to them.
 */
async function readableLayers(
  root: CID,
  surviving: BucketRemains,
  ranges: FoundRange[]
): Promise<{ deltas: DeltaBlock[]; tree: CID | undefined }> {
  const deltas: DeltaBlock[] = []
  for (let cid: CID | undefined = root; cid !== undefined;) {
    if (surviving.isLost(cid)) {
      const earlier: CID | undefined = await surviving.rootBefore(cid)
      ranges.push({ from: '', cid, outdated: earlier !== undefined, replacedBy: earlier })
      cid = earlier
      continue
    }
    const bytes = await surviving.getBlock(cid)
    if (!isDeltaBlock({ cid, bytes })) return { deltas, tree: cid }
    const block = decodeDelta(cid, bytes)
    if (block.kind !== 'manifest') deltas.push(...(await readableRun(cid, surviving, ranges)))
    else
      for (const { link } of block.entries)
        deltas.push(...(await readableRun(targetOf(link), surviving, ranges)))
    cid = block.below && targetOf(block.below)
  }
  return { deltas, tree: undefined }
}

/** A run without its lost leaves. A log counts as a run of one leaf. */
async function readableRun(cid: CID, surviving: Remains, ranges: LostRange[]): Promise<DeltaBlock[]> {
  if (surviving.isLost(cid)) {
    ranges.push({ from: '', cid, outdated: true })
    return []
  }
  const run = decodeDelta(cid, await surviving.getBlock(cid))
  if (run.kind !== 'index') return [run]
  const entries = run.entries.filter(({ key, link }, i) => {
    const leaf = targetOf(link)
    if (!surviving.isLost(leaf)) return true
    ranges.push({ from: key, to: run.entries[i + 1]?.key, cid: leaf, outdated: true })
    return false
  })
  return [{ ...run, entries }]
}

interface Pruning {
  readonly surviving: Remains
  readonly draft: Draft
  readonly ranges: LostRange[]
  /** Those of the ranges whose lost node may have left orphans. */
  readonly headless: LostRange[]
}

/**
 * The subtree without its lost nodes, and its new entry if it has changed. Undefined if nothing remains. Only
 * the ancestors of lost nodes are written again, with their old boundaries.
 */
async function prune(
  position: NodePosition,
  pruning: Pruning
): Promise<{ cid: CID; entry?: NodeEntry } | undefined> {
  const { surviving, draft, ranges, headless } = pruning
  const { cid, from = '', to } = position
  if (surviving.isLost(cid)) {
    // The entries of a base and of earlier ranges concern keys anywhere in the bucket.
    const isAll = from === HIDDEN || from.startsWith(RANGES_PREFIX)
    const range = { ...(isAll ? { from: '' } : { from, to }), cid, outdated: false }
    ranges.push(range)
    if (position.level !== 0) headless.push(range)
    return undefined
  }
  if (position.level === 0) return { cid }
  const node = nodeAt(position, await surviving.getBlock(cid))
  if (node.level === 0) return { cid }
  const before = ranges.length
  const entries: NodeEntry[] = []
  for (const [i, entry] of node.entries.entries()) {
    const child = await prune(childPosition(position, node, i), pruning)
    if (child !== undefined) entries.push(child.entry ?? entry)
  }
  if (ranges.length === before) return { cid }
  if (entries[0] === undefined) return undefined
  const pruned = await draft.addNode({ level: node.level, entries })
  const size = entries.reduce((sum, { link }) => sum + link.size, 0)
  return { cid: pruned, entry: entryFor(entries[0].key, pruned, size) }
}
