/**
 * Read side of a bucket's deltas, a log-structured merge tree: the logs of the last few commits, above sorted
 * runs, above the prolly tree. The newest layer that has a key decides, also if its entry is a deletion.
 */
import type { CID } from 'multiformats/cid'
import type { Block, GetBlock } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { type DeltaBlock, decodeDelta, isDeltaBlock, targetOf } from './delta-block.ts'
import { hashKey, mayContain } from './key-filter.ts'
import { compareKeys } from './keys.ts'
import { countBefore, type NodeEntry } from './node.ts'

/** Limits of a reader, far above what a writer makes. */
const LOGS_MAX = 64
const RUNS_MAX = 1_024

export interface Layers {
  /** Newest first. */
  readonly logs: readonly DeltaBlock[]
  /** Absent while the logs lie directly on the tree. */
  readonly manifest: DeltaBlock | undefined
  readonly tree: CID
}

/** Follows the logs from a root down to the tree. @throws CairnError BAD_DAG */
export async function openLayers(root: Block, getBlock: GetBlock): Promise<Layers> {
  const logs: DeltaBlock[] = []
  let at = root
  while (isDeltaBlock(at)) {
    const block = decodeDelta(at.cid, at.bytes)
    const cid = targetOf(block.below ?? badDag(`${at.cid} is a part of a bucket, not its root`))
    if (block.kind === 'manifest') {
      if (block.entries.length > RUNS_MAX) badDag(`a bucket with over ${RUNS_MAX} runs`)
      return { logs, manifest: block, tree: cid }
    }
    if (logs.push(block) > LOGS_MAX) badDag(`a bucket with over ${LOGS_MAX} logs`)
    at = { cid, bytes: await getBlock(cid) }
  }
  return { logs, manifest: undefined, tree: at.cid }
}

/** The top block of each run: an index, or the only leaf. */
export function openRuns(runs: readonly NodeEntry[], getBlock: GetBlock): Promise<DeltaBlock[]> {
  return Promise.all(
    runs.map(async ({ link }) => {
      const cid = targetOf(link)
      const block = decodeDelta(cid, await getBlock(cid))
      return block.below === undefined ? block : badDag(`${cid} is not a run`)
    })
  )
}

/** The logs and runs, newest first. */
export async function deltasOf({ logs, manifest }: Layers, getBlock: GetBlock): Promise<DeltaBlock[]> {
  return [...logs, ...(await openRuns(manifest?.entries ?? [], getBlock))]
}

async function leafAt(index: readonly NodeEntry[], i: number, getBlock: GetBlock) {
  const { key, link } = index[i] as NodeEntry
  const cid = targetOf(link)
  const { kind, entries } = decodeDelta(cid, await getBlock(cid))
  const to = index[i + 1]?.key
  const isInPosition =
    kind === 'leaf' &&
    entries[0]?.key === key &&
    (to === undefined || compareKeys((entries.at(-1) as NodeEntry).key, to) < 0)
  return isInPosition ? entries : badDag(`${cid} is in the wrong place of its run`)
}

/** The newest entry of a key. Undefined if the tree decides. */
export async function findInDeltas(
  deltas: readonly DeltaBlock[],
  key: string,
  getBlock: GetBlock
): Promise<NodeEntry | undefined> {
  const hash = hashKey(key)
  const isNotAfter = (other: string) => compareKeys(other, key) <= 0
  for (const { kind, entries } of deltas) {
    const at = countBefore(entries, isNotAfter) - 1
    let entry = entries[at]
    if (entry !== undefined && kind === 'index') {
      if (!mayContain(entry.value, hash)) continue
      const leaf = await leafAt(entries, at, getBlock)
      entry = leaf[countBefore(leaf, isNotAfter) - 1]
    }
    if (entry?.key === key) return entry
  }
  return undefined
}

/** A position in one delta. */
interface Cursor {
  /** 0 for the newest delta. */
  readonly age: number
  readonly index: readonly NodeEntry[]
  nextLeaf: number
  entries: readonly NodeEntry[]
  at: number
}

/**
 * K-way merge: the newest entry of each key, in order, deletions included. Skipped leaves are not read.
 * @param isSkipped selects the leading keys to skip. It may select more as the iteration goes on.
 */
export async function* mergeDeltas(
  deltas: readonly DeltaBlock[],
  isSkipped: (key: string) => boolean,
  getBlock: GetBlock
): AsyncGenerator<NodeEntry, void> {
  const seek = async (cursor: Cursor): Promise<void> => {
    for (;;) {
      const { index, entries, nextLeaf } = cursor
      cursor.at = countBefore(entries, isSkipped, cursor.at)
      if (cursor.at < entries.length || nextLeaf >= index.length) return
      const leaf = Math.max(nextLeaf, countBefore(index, isSkipped, nextLeaf) - 1)
      Object.assign(cursor, { entries: await leafAt(index, leaf, getBlock), at: 0, nextLeaf: leaf + 1 })
    }
  }
  const cursors = deltas.map(({ kind, entries }, age): Cursor => {
    const isIndex = kind === 'index'
    return { age, index: isIndex ? entries : [], nextLeaf: 0, entries: isIndex ? [] : entries, at: 0 }
  })
  await Promise.all(cursors.map(seek))
  const queue: Cursor[] = []
  for (const cursor of cursors) enqueue(queue, cursor)
  let last: string | undefined
  for (let cursor = queue.pop(); cursor !== undefined; cursor = queue.pop()) {
    const entry = cursor.entries[cursor.at++] as NodeEntry
    if (entry.key !== last && !isSkipped(entry.key)) yield entry
    last = entry.key
    const next = cursor.entries[cursor.at]
    if (next === undefined || isSkipped(next.key)) await seek(cursor)
    enqueue(queue, cursor)
  }
}

/** Keeps the queue sorted so that the lowest key, and of that the newest entry, comes last. */
function enqueue(queue: Cursor[], cursor: Cursor): void {
  const key = cursor.entries[cursor.at]?.key
  if (key === undefined) return
  let low = 0
  for (let high = queue.length; low < high;) {
    const middle = (low + high) >>> 1
    const { entries, at, age } = queue[middle] as Cursor
    if ((compareKeys((entries[at] as NodeEntry).key, key) || age - cursor.age) > 0) low = middle + 1
    else high = middle
  }
  queue.splice(low, 0, cursor)
}
