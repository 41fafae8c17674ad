/**
 * The inventories of all nodes, in `inventories/` of the data directory: their signed batches, to pass them
 * on; their rows by slot, for lookups; and the census. Each batch changes all three in one atomic write. The
 * directory is safe to delete while the node is stopped.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  addToCensus,
  type Batch,
  type BlockId,
  blocksOfSlot,
  CairnError,
  type Census,
  type CensusEntry,
  censusEntryCodec,
  censusKeyOf,
  decode,
  encode,
  isAhead,
  isUnevenlyClaimed,
  list,
  type PeerId,
  SLEEP_NODES_MAX,
  SLOTS,
  type SlotRows,
  type Source,
  slotRowsCodec,
  sourceCodec,
  struct,
  tombstonedIdsOf,
  varint,
  withBatch
} from '@cairn/core'
import { type CheckedTable, openCheckedTable } from '@cairn/store'
import { readdirIfExists } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { batchKey, checksumsKey, HEAD_KEY, slotKey } from './inventory-keys.ts'

const VERSION = 2
/** Slots whose checksums share a row. */
const CHECKSUMS_PER_ROW = 256
/** Distinct sets of holders. Three of 64 nodes make 42,000, and stand-ins add some. */
const CENSUS_ENTRIES_MAX = 1_000_000

const headCodec = struct({
  nextSource: varint,
  ownLogBytes: varint,
  sources: list(sourceCodec, SLEEP_NODES_MAX),
  census: list(censusEntryCodec, CENSUS_ENTRIES_MAX)
})

type Changes = Map<string, Buffer | undefined>

/** Blocks, by slot. */
export type BlockSet = Map<number, Set<BlockId>>

export function addBlock(blocks: BlockSet, slot: number, id: BlockId): void {
  blocks.set(slot, (blocks.get(slot) ?? new Set<BlockId>()).add(id))
}

/** What this node records together with its own batches. */
export interface OwnProgress {
  /** The checksums of the slots that it has listed, by slot. */
  readonly checksums: ReadonlyMap<number, number>
  readonly logBytes: number
}

export interface InventoryTable {
  sources(): ReadonlyMap<PeerId, Source>
  /** The size of this node's own stored batches. */
  ownLogBytes(): number
  /** For each slot, its checksum when this node last listed it. */
  readonly checksums: Readonly<Uint32Array>
  /** Whether it was made from a table of version 1 just now. This node's own rows then name no claims. */
  readonly isUpgraded: boolean
  /** Returns false if the batch is not new, or its origin would be one too many. */
  apply(batch: Batch, signed: Uint8Array, own?: OwnProgress): Promise<boolean>
  saveProgress(own: OwnProgress): Promise<void>
  /** Voids a node's inventory. */
  remove(origin: PeerId): Promise<void>
  /** The rows of the current sources. */
  readSlots(slots: readonly number[]): Promise<SlotRows[]>
  /** Undefined if the batch has become obsolete. */
  readBatch(source: Source, sequence: number): Promise<Uint8Array | undefined>
  /** Each of these sets receives the blocks that no source has listed before. */
  readonly watchers: Set<BlockSet>
  /** Receives the slots in which a new row has seen claims end on a block that a source lists. */
  readonly disputedSlots: Set<number>
  /** Receives the slots in which a new row disagrees on a block's owners. This node may have tombstones. */
  readonly unevenSlots: Set<number>
  /** Receives the slots whose rows a batch has replaced. */
  readonly changedSlots: Set<number>
  /** Receives those among them with a block that no source has listed before. */
  readonly grownSlots: Set<number>
  census(): Census
  censusWithout(blocks: BlockSet): Promise<Census>
  close(): Promise<void>
}

interface Head {
  readonly nextSource: number
  readonly ownLogBytes: number
  readonly sources: ReadonlyMap<PeerId, Source>
  readonly census: Census
}

const EMPTY: Head = { nextSource: 1, ownLogBytes: 0, sources: new Map(), census: new Map() }

interface State {
  table: CheckedTable
  head: Head
  readonly checksums: Uint32Array
  readonly watchers: Set<BlockSet>
  readonly disputedSlots: Set<number>
  readonly unevenSlots: Set<number>
  readonly changedSlots: Set<number>
  readonly grownSlots: Set<number>
}

/** Yields the signed batches of a table of an earlier format, and nothing for any other directory. */
export type OldTableReader = (directory: string) => AsyncIterable<{ batch: Batch; signed: Uint8Array }>

/** Creates no file before the first batch. A damaged table is deleted, and peers supply it again. */
export async function openInventoryTable(
  home: string,
  warn: (text: string) => void,
  batchesOfOldTable: OldTableReader
): Promise<InventoryTable> {
  const directory = join(home, 'inventories')
  // After a power cut, the sleepers may be the only ones that could supply their inventories again.
  const openTable = () => openCheckedTable(directory, VERSION, { sync: true })
  const state: State = {
    table: openTable(),
    head: EMPTY,
    checksums: new Uint32Array(SLOTS),
    watchers: new Set(),
    disputedSlots: new Set(),
    unevenSlots: new Set(),
    changedSlots: new Set(),
    grownSlots: new Set()
  }
  const serial = serialQueue()
  let isClosed = false
  const discard = async (error: unknown): Promise<void> => {
    if (!CairnError.is(error, 'STORE_DAMAGED')) throw error
    warn(`${directory} is damaged (${error.message}), and will be fetched again`)
    // Source numbers are not reused, because callers may still hold one.
    state.head = { ...EMPTY, nextSource: state.head.nextSource }
    state.checksums.fill(0)
    await state.table.close()
    await rm(directory, { recursive: true, force: true })
    state.table = openTable()
  }
  const use = <T>(work: () => Promise<T>): Promise<T> =>
    serial(async () => {
      if (isClosed) throw new CairnError('UNREACHABLE', 'this node has stopped')
      try {
        return await work()
      } catch (error) {
        await discard(error)
        throw error
      }
    })
  let isUpgraded = false
  const upgrade = async (error: unknown): Promise<void> => {
    if (!CairnError.is(error, 'STORE_DAMAGED')) throw error
    await state.table.close()
    for await (const { batch, signed } of batchesOfOldTable(directory)) {
      isUpgraded = true
      await apply(state, { batch, signed, own: undefined })
    }
    if (!isUpgraded) throw error
  }
  if ((await readdirIfExists(directory)).length > 0) await load(state).catch(upgrade).catch(discard)
  return {
    isUpgraded,
    sources: () => state.head.sources,
    ownLogBytes: () => state.head.ownLogBytes,
    checksums: state.checksums,
    watchers: state.watchers,
    disputedSlots: state.disputedSlots,
    unevenSlots: state.unevenSlots,
    changedSlots: state.changedSlots,
    grownSlots: state.grownSlots,
    census: () => state.head.census,
    apply: (batch, signed, own) => use(() => apply(state, { batch, signed, own })),
    saveProgress: (own) => use(() => commit(state, state.head, new Map(), own)),
    remove: (origin) => use(() => remove(state, origin)),
    readSlots: (slots) =>
      use(async () => (await readSlots(state, slots)).map((rows) => ofSources(rows, state.head.sources))),
    readBatch: (source, sequence) =>
      use(async () => (await state.table.read([batchKey(source, sequence)]))[0]),
    censusWithout: (blocks) => use(() => censusWithout(state, blocks)),
    close: () =>
      serial(() => {
        isClosed = true
        return state.table.close()
      })
  }
}

async function load(state: State): Promise<void> {
  const checksumKeys = Array.from({ length: SLOTS / CHECKSUMS_PER_ROW }, (_, row) => checksumsKey(row))
  const [stored, ...checksumRows] = await state.table.read([HEAD_KEY, ...checksumKeys])
  if (stored === undefined) return
  const { sources, census, ...counters } = decode(headCodec, stored)
  state.head = {
    ...counters,
    sources: new Map(sources.map((source) => [source.origin, source])),
    census: new Map(census.map((entry) => [censusKeyOf(entry), entry]))
  }
  for (const [row, bytes] of checksumRows.entries()) {
    for (let i = 0; bytes !== undefined && i < CHECKSUMS_PER_ROW; i++)
      state.checksums[row * CHECKSUMS_PER_ROW + i] = bytes.readUInt32BE(4 * i)
  }
}

async function readSlots({ table }: State, slots: readonly number[]): Promise<SlotRows[]> {
  const stored = await table.read(slots.map(slotKey))
  return stored.map((bytes) => (bytes === undefined ? [] : decode(slotRowsCodec, bytes)))
}

function ofSources(rows: SlotRows, sources: Head['sources']): SlotRows {
  return rows.filter((row) => [...sources.values()].some(({ number }) => number === row.source))
}

async function apply(
  state: State,
  { batch, signed, own }: { batch: Batch; signed: Uint8Array; own: OwnProgress | undefined }
): Promise<boolean> {
  const { head } = state
  const known = head.sources.get(batch.origin)
  if (!isAhead(batch, known) || (known === undefined && head.sources.size >= SLEEP_NODES_MAX)) return false
  const source = withBatch(known, batch, head.nextSource)
  const sources = new Map(head.sources).set(batch.origin, source)
  const changes: Changes = new Map([[batchKey(source, batch.sequence), Buffer.from(signed)]])
  if (known !== undefined)
    dropBatches(changes, known, known.number === source.number ? source.storedSequence : undefined)

  const census = new Map(head.census)
  const disputed: number[] = []
  const uneven: number[] = []
  const grown: number[] = []
  const rows = [...new Map(batch.rows.map((row) => [row.slot, row])).values()]
  const stored = await readSlots(
    state,
    rows.map(({ slot }) => slot)
  )
  for (const [i, { slot, ...content }] of rows.entries()) {
    const before = stored[i] as SlotRows
    const after = ofSources(before, sources).filter((row) => row.source !== source.number)
    if (content.parts.length + content.unclaimed.length > 0)
      after.push({ source: source.number, sequence: batch.sequence, ...content })
    const [blocksBefore, blocksAfter] = [blocksOfSlot(before), blocksOfSlot(after)]
    addToCensus(census, blocksBefore.values(), -1)
    addToCensus(census, blocksAfter.values(), 1)
    const added = [...blocksAfter.keys()].filter((id) => !blocksBefore.has(id))
    if (added.length > 0) grown.push(slot)
    for (const watcher of state.watchers) for (const id of added) addBlock(watcher, slot, id)
    if (own === undefined && tombstonedIdsOf(content).some((id) => blocksAfter.has(id))) disputed.push(slot)
    if (own === undefined && [...blocksAfter.values()].some(isUnevenlyClaimed)) uneven.push(slot)
    changes.set(slotKey(slot), after.length === 0 ? undefined : Buffer.from(encode(slotRowsCodec, after)))
  }
  const nextSource = Math.max(head.nextSource, source.number + 1)
  await commit(state, { ...head, nextSource, sources, census }, changes, own)
  for (const slot of disputed) state.disputedSlots.add(slot)
  for (const slot of uneven) state.unevenSlots.add(slot)
  for (const { slot } of rows) state.changedSlots.add(slot)
  for (const slot of grown) state.grownSlots.add(slot)
  return true
}

/** Deletes the stored batches before a sequence, or all. */
function dropBatches(changes: Changes, source: Source, endSequence = source.sequence + 1): void {
  for (let sequence = source.storedSequence; sequence < endSequence; sequence++)
    changes.set(batchKey(source, sequence), undefined)
}

async function remove(state: State, origin: PeerId): Promise<void> {
  const sources = new Map(state.head.sources)
  const source = sources.get(origin)
  if (source === undefined) return
  sources.delete(origin)
  const changes: Changes = new Map()
  dropBatches(changes, source)
  await commit(state, { ...state.head, sources }, changes)
}

/** The state in memory changes only once the write has succeeded. */
async function commit(state: State, next: Head, changes: Changes, own?: OwnProgress): Promise<void> {
  const head = { ...next, ownLogBytes: own?.logBytes ?? next.ownLogBytes }
  const checksums = own?.checksums ?? new Map<number, number>()
  for (const row of new Set([...checksums.keys()].map((slot) => Math.floor(slot / CHECKSUMS_PER_ROW)))) {
    const bytes = Buffer.alloc(4 * CHECKSUMS_PER_ROW)
    for (let i = 0, slot = row * CHECKSUMS_PER_ROW; i < CHECKSUMS_PER_ROW; i++, slot++)
      bytes.writeUInt32BE(checksums.get(slot) ?? (state.checksums[slot] as number), 4 * i)
    changes.set(checksumsKey(row), bytes)
  }
  const listed = { ...head, sources: [...head.sources.values()], census: [...head.census.values()] }
  await state.table.write(changes.set(HEAD_KEY, Buffer.from(encode(headCodec, listed))))
  state.head = head
  for (const [slot, checksum] of checksums) state.checksums[slot] = checksum
}

async function censusWithout(state: State, blocks: BlockSet): Promise<Census> {
  const excluded = [...blocks].map(([slot, ids]) => ({ slot, ids: [...ids] }))
  const stored = await readSlots(
    state,
    excluded.map(({ slot }) => slot)
  )
  const census = new Map(state.head.census)
  for (const [i, { ids }] of excluded.entries()) {
    const ofSlot = blocksOfSlot(stored[i] as SlotRows)
    addToCensus(
      census,
      ids.flatMap((id): CensusEntry | [] => ofSlot.get(id) ?? []),
      -1
    )
  }
  return census
}
