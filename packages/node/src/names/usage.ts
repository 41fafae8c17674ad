/**
 * Storage usage per name and pin, found by walking what each retains. A block that several retain counts
 * towards each, and is exclusive to none. Leaves are not read: their parents have their sizes.
 *
 * The records are listed page by page, and only those that may get a row of their own are kept. All names
 * and backup states are walked, but only a bounded number of other pins. The rest of those is only counted.
 */
import { keyOf, trashEntryOf } from '@cairn/blocks'
import { LISTING_KEYS, listingKeysOf, type RefRecord } from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { NameUsage, UsageReport, WorkOptions } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import { hex, walkTrees, withSize } from '../blocks/tree-walk.ts'
import { pinOf } from '../claims/pin-record.ts'
import { rootsOfView } from '../claims/trees.ts'
import { FULL_DISK_ENTRIES_MAX, withScratchSet } from '../home/scratch.ts'
import type { Shell } from '../shell/shell.ts'
import { sorted } from './listing.ts'
import { createLogicalSize, leafSizeOf } from './logical-size.ts'
import { listOwnRecords, type OwnRecordsDeps } from './own-refs.ts'
import { recordView } from './ref-views.ts'

type UsageDeps = OwnRecordsDeps & Pick<Shell, 'home' | 'reads' | 'store' | 'summariesDelivered'>

/** Prefixes of entries in the scratch set. That of a block continues with its key, a name and its size. */
const [BLOCK, VISITED] = ['01', '02']
/** Hexadecimal digits of a name's number, and of a size. */
const [NAME_DIGITS, SIZE_DIGITS] = [8, 14]

/** The most rows of single names and pins. */
const ROWS_MAX = 10_000
/** The listing of other pins ends with the page that reaches this number. */
const PINS_MAX = 20_000

interface UsageOptions extends WorkOptions {
  rows?: number | undefined
  pinsMax?: number
}

interface Count {
  readonly shell: UsageDeps
  readonly set: ScratchSet
  readonly signal: AbortSignal | undefined
  /** The rows so far. Entries in the set refer to them by position. */
  readonly names: NameUsage[]
  /** The positions of the rows that sum up the rest, by owner and kind. */
  readonly sums: Map<string, number>
}

export async function usageOf(
  shell: UsageDeps,
  { onProgress, signal, rows = ROWS_MAX, pinsMax = PINS_MAX }: UsageOptions = {}
): Promise<Omit<UsageReport, 'stored'>> {
  const names: NameUsage[] = []
  const logical = createLogicalSize(shell, signal)
  const progress = { names: 0, of: 0 }
  let skippedPins = 0
  const countAll = async (set: ScratchSet) => {
    const count: Count = { shell, set, signal, names, sums: new Map() }
    const add = async (ref: RefRecordView, row: number): Promise<void> => {
      onProgress?.({ ...progress })
      await addRef(count, ref, row)
      progress.names++
    }
    let largest: RankedRef[] = []
    for await (const { refs, remaining } of listRefs(shell, pinsMax, signal)) {
      progress.of += refs.length
      skippedPins = remaining
      await logical.add(refs)
      largest = [...largest, ...refs.map(ranked)].sort((a, b) => b.bytes - a.bytes)
      for (const { ref } of largest.splice(Math.min(rows, ROWS_MAX))) await add(ref, summedRow(count, ref))
    }
    for (const ref of sorted(largest.map(({ ref }) => ref))) await add(ref, names.push(newUsage(ref)) - 1)
    return await sumUp(set, names, signal)
  }
  const total = await withScratchSet(shell.home.path, countAll, FULL_DISK_ENTRIES_MAX)
  const logicalBytes = Math.max(total.bytes, await logical.total())
  await shell.summariesDelivered()
  const { single = [], summed = [] } = Object.groupBy(names, (row) => (row.summed ? 'summed' : 'single'))
  return {
    names: [...single, ...summed],
    ...total,
    logicalBytes,
    ...(skippedPins > 0 && { skippedPins }),
    garbage: shell.store.endedTotal()
  }
}

const isState = (record: RefRecord): boolean => listingKeysOf(record).includes(LISTING_KEYS.groupedPins)

/** The names, the backup states, and then other pins. `remaining` estimates the rest of the current kind. */
async function* listRefs(shell: UsageDeps, pinsMax: number, signal: AbortSignal | undefined) {
  for (const key of [LISTING_KEYS.names, LISTING_KEYS.groupedPins, LISTING_KEYS.pins]) {
    const isOtherPins = key === LISTING_KEYS.pins
    let listed = 0
    for await (const { names, next } of listOwnRecords(shell, { keys: [key], signal })) {
      const refs = names.flatMap(({ kind, record }) =>
        kind === 'claim-group' || (isOtherPins && isState(record)) ? [] : recordView(shell, record)
      )
      listed += refs.length
      // Ids are hashes, so the cursor advances evenly. After 20,000 the standard error is below 1 %.
      const coverage = next === undefined ? 1 : (Number.parseInt(next.slice(0, 8), 16) + 1) / 2 ** 32
      yield { refs: sorted(refs), remaining: Math.ceil(listed / coverage) - listed }
      if (isOtherPins && listed >= pinsMax) return
    }
  }
}

interface RankedRef {
  readonly ref: RefRecordView
  readonly bytes: number
}

/** Names come first, and then the largest pins. */
function ranked(ref: RefRecordView): RankedRef {
  return { ref, bytes: pinOf(ref)?.bytes ?? Number.MAX_SAFE_INTEGER }
}

/** Adds a ref to the row that the rest of its owner and kind share, and returns the position of that row. */
function summedRow({ names, sums }: Count, ref: RefRecordView): number {
  const { root: _root, trash: _trash, ...usage } = newUsage(ref)
  const name = usage.kind === 'pin' ? 'other pins' : 'other names'
  const addRow = () => names.push({ ...usage, name, summed: 0, sequence: 0 }) - 1
  const position = sums.getOrInsertComputed(`${ref.owner} ${name}`, addRow)
  const row = names[position] as NameUsage
  row.summed = (row.summed ?? 0) + 1
  row.replicas = Math.max(row.replicas, ref.replicas)
  return position
}

async function addRef(count: Count, ref: RefRecordView, number: number): Promise<void> {
  const { shell, set, signal, names } = count
  const usage = names[number] as NameUsage
  // A row of its own shows whether a block can be read. Among millions of pins that would take hours.
  const size = usage.summed === undefined ? undefined : leafSizeOf(ref)
  for (const root of rootsOfView(ref)) {
    usage.roots++
    if (size !== undefined) await set.add([blockEntry(root, number, size)])
    else if (!(await addTree(shell, set, { number, root, signal }))) usage.unread++
  }
}

function blockEntry(cid: CID, number: number, size: number): string {
  return BLOCK + keyOf(cid) + hex(number, NAME_DIGITS) + hex(size, SIZE_DIGITS)
}

function newUsage(ref: RefRecordView): NameUsage {
  const pin = pinOf(ref)
  const { owner, name, sequence, replicas, root } = ref
  const title = pin === undefined ? name : (pin.name ?? '-')
  const none = { roots: 0, blocks: 0, bytes: 0, own: { blocks: 0, bytes: 0 }, unread: 0 }
  const item = { owner, name: title, kind: pin === undefined ? 'ref' : 'pin', sequence, replicas } as const
  const entry = trashEntryOf(ref)
  return {
    ...item,
    ...(root && { root }),
    ...(entry && { trash: { id: entry.id, name: entry.name } }),
    ...none
  }
}

/** Enters the blocks below a root of a name. Returns false if some could not be read. */
async function addTree(
  shell: UsageDeps,
  set: ScratchSet,
  { number, root, signal }: { number: number; root: CID; signal: AbortSignal | undefined }
): Promise<boolean> {
  let isComplete = true
  const walk = { visited: set, prefix: VISITED + hex(number, NAME_DIGITS), signal }
  for await (const found of walkTrees(shell, [root], walk)) {
    const entries: string[] = []
    for (const block of found) {
      const { cid, size = 0, readError, decodeError } = await withSize(shell, block, walk)
      if ((readError ?? decodeError) !== undefined) isComplete = false
      entries.push(blockEntry(cid, number, size))
    }
    await set.add(entries)
  }
  return isComplete
}

/** Adds each block to the names that retain it, and returns the total of all distinct blocks. */
async function sumUp(set: ScratchSet, names: readonly NameUsage[], signal: AbortSignal | undefined) {
  const total = { blocks: 0, bytes: 0 }
  const add = (to: typeof total, blocks: number, size: number): void => {
    to.blocks += blocks
    to.bytes += blocks * size
  }
  let block: { key: string; size: number; last: NameUsage; isShared: boolean } | undefined
  for await (const entries of set.scan(BLOCK)) {
    signal?.throwIfAborted()
    for (const entry of entries) {
      const key = entry.slice(0, -NAME_DIGITS - SIZE_DIGITS)
      const name = names[Number.parseInt(entry.slice(key.length, -SIZE_DIGITS), 16)] as NameUsage
      if (block?.key !== key) {
        block = { key, size: Number.parseInt(entry.slice(-SIZE_DIGITS), 16), last: name, isShared: false }
        for (const counts of [total, name, name.own]) add(counts, 1, block.size)
      } else if (block.last !== name) {
        if (!block.isShared) add(block.last.own, -1, block.size)
        add(name, 1, block.size)
        block = { ...block, last: name, isShared: true }
      }
    }
  }
  return total
}
