/**
 * Publication of this node's inventory. It lists the slots that have changed, and signs a batch with the rows
 * that differ. After a clean stop it continues its log. Otherwise peers may have batches that this node has
 * lost, so it begins a new generation.
 */
import {
  type Announcement,
  announcementCodec,
  BATCH_BYTES,
  type Batch,
  type BlockKey,
  changedRow,
  encode,
  logBytesMax,
  ownerTagOf,
  ROW_BLOCKS_MAX,
  type Row,
  readBatch,
  rowCodec,
  SLOTS,
  type SlotRows,
  type Source,
  signBatch,
  slotChecksumOf,
  slotOf
} from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { createOwnerLookup } from '../blocks/owners.ts'
import type { Shell } from '../shell/shell.ts'
import type { InventoryTable } from './inventory-table.ts'

export type PublisherDeps = Pick<
  Shell,
  'id' | 'core' | 'store' | 'crypto' | 'network' | 'claimer' | 'eventsProcessed' | 'summariesDelivered'
>

/** Slots per read of the store. */
const LISTED_SLOTS = 256
/** Old batches that one publication makes obsolete, at most. */
const COMPACTED_BATCHES_MAX = 1_024

export interface Publisher {
  /** Publishes what has changed. Resolves with whether there are new batches. */
  publish(): Promise<boolean>
  flagChanged(slots: Iterable<number>): void
  /** Has the rows name the tombstones of these blocks, which the store may no longer list. */
  flagCollected(keys: readonly BlockKey[]): void
  /** Lets the next publication begin a generation above this one. */
  renew(generation?: number): void
}

interface State {
  readonly shell: PublisherDeps
  readonly table: InventoryTable
  announce(): Announcement
  readonly changed: Set<number>
  readonly collected: Map<number, Set<BlockKey>>
  readonly lookUpOwners: ReturnType<typeof createOwnerLookup>
  /** The size of the log after it was last rewritten in full, and still too large. */
  compactedBytes: number
  /** Set if a new generation is due: the highest that is known to exist. */
  renewAbove: number | undefined
  /** Whether `changed` includes the changes from before this run. */
  hasCompared: boolean
}

export function createPublisher(
  shell: PublisherDeps,
  table: InventoryTable,
  { announce, continuesLog }: { announce(): Announcement; continuesLog: boolean }
): Publisher {
  const state: State = {
    shell,
    table,
    announce,
    changed: new Set(),
    collected: new Map(),
    lookUpOwners: createOwnerLookup(shell),
    compactedBytes: 0,
    renewAbove: continuesLog && !table.isUpgraded ? undefined : 0,
    hasCompared: false
  }
  const publish = coalesce(async () => {
    const before = ownSource(state)
    await publishChanges(state)
    return ownSource(state) !== before
  })
  return {
    publish: () => publish(''),
    flagChanged(slots) {
      for (const slot of slots) state.changed.add(slot)
    },
    flagCollected(keys) {
      for (const key of keys) {
        const slot = slotOf(key)
        state.collected.set(slot, (state.collected.get(slot) ?? new Set<BlockKey>()).add(key))
        state.changed.add(slot)
      }
    },
    renew(generation = 0) {
      state.renewAbove = Math.max(state.renewAbove ?? 0, generation)
    }
  }
}

const ownSource = ({ shell, table }: State): Source | undefined => table.sources().get(shell.id)

async function publishChanges(state: State): Promise<void> {
  const { shell, table, changed } = state
  if (!state.hasCompared) await shell.summariesDelivered()
  await shell.eventsProcessed()
  if (state.renewAbove !== undefined || ownSource(state) === undefined) await beginGeneration(state)
  if (!state.hasCompared) flagStaleSlots(state)
  const slots = [...new Set([...changed, ...table.unevenSlots])].sort((a, b) => a - b)
  changed.clear()
  table.unevenSlots.clear()
  try {
    await publishSlots(state, slots)
  } catch (error) {
    for (const slot of slots) changed.add(slot)
    throw error
  }
  await compactLog(state)
}

/** The first batch has no rows, so that peers drop the earlier generation at once. */
async function beginGeneration(state: State): Promise<void> {
  const { table, renewAbove = 0 } = state
  const highest = Math.max(renewAbove, ownSource(state)?.generation ?? 0)
  // The time keeps generations ascending if the table is lost.
  const generation = Math.max(highest + 1, Math.floor(Date.now() / 1_000))
  const checksums = new Map<number, number>()
  for (const [slot, checksum] of table.checksums.entries()) if (checksum !== 0) checksums.set(slot, 0)
  const first = { generation, sequence: 1, firstSequence: 1, isComplete: false, rows: [] }
  await append(state, first, { checksums, logBytes: 0 })
  if (state.renewAbove === renewAbove) state.renewAbove = undefined
  state.hasCompared = false
}

function flagStaleSlots(state: State): void {
  const { shell, table, changed } = state
  for (let slot = 0; slot < SLOTS; slot++)
    if (slotChecksumOf(shell.core.reconciler, slot) !== table.checksums[slot]) changed.add(slot)
  state.hasCompared = true
}

async function append(
  { shell, table, announce }: State,
  content: Omit<Batch, 'origin' | 'announcement'>,
  {
    checksums = new Map(),
    logBytes = table.ownLogBytes()
  }: { checksums?: Map<number, number>; logBytes?: number }
): Promise<void> {
  const batch = { ...content, origin: shell.id, announcement: announce() }
  const signed = signBatch(batch, shell.network.id, shell.crypto)
  await table.apply(batch, signed, { checksums, logBytes: logBytes + signed.length })
}

/** The fields of the batch that follows the latest. */
function nextOf({ generation, sequence, firstSequence, isComplete }: Source) {
  return { generation, sequence: sequence + 1, firstSequence, isComplete }
}

async function publishSlots(state: State, slots: readonly number[]): Promise<void> {
  const { table } = state
  let pending = { rows: [] as Row[], checksums: new Map<number, number>(), bytes: 0 }
  const flush = async (isLast: boolean): Promise<void> => {
    const own = ownSource(state)
    if (own === undefined) return // the table was damaged, and the next publication begins again
    const { rows, checksums } = pending
    pending = { rows: [], checksums: new Map(), bytes: 0 }
    const isComplete = own.isComplete || isLast
    if (rows.length > 0 || isComplete !== own.isComplete || !isAnnounced(state, own))
      await append(state, { ...nextOf(own), isComplete, rows }, { checksums })
    else if (checksums.size > 0) await table.saveProgress({ checksums, logBytes: table.ownLogBytes() })
  }
  for (let at = 0; at < slots.length; at += LISTED_SLOTS) {
    for (const { slot, checksum, row } of await listSlots(state, slots.slice(at, at + LISTED_SLOTS))) {
      if (checksum !== table.checksums[slot]) pending.checksums.set(slot, checksum)
      if (row === undefined) continue
      pending.rows.push(row)
      pending.bytes += encode(rowCodec, row).length
      if (pending.bytes >= BATCH_BYTES) await flush(false)
    }
  }
  await flush(true)
}

function isAnnounced({ announce }: State, { announcement }: Source): boolean {
  return Buffer.compare(encode(announcementCodec, announce()), encode(announcementCodec, announcement)) === 0
}

/** A checksum is taken before its slot is listed, so it is never newer than the row. */
async function listSlots(state: State, slots: readonly number[]) {
  const { shell, table } = state
  const checksums = slots.map((slot) => slotChecksumOf(shell.core.reconciler, slot))
  const keys = slots.flatMap((slot) => [...(state.collected.get(slot) ?? [])])
  for (const slot of slots) state.collected.delete(slot)
  const known = keys.length === 0 ? [] : await shell.store.knownHeads(keys)
  const collected = Map.groupBy(
    keys.map((key, i) => ({ key, claims: known[i]?.claims ?? [] })),
    ({ key }) => slotOf(key)
  )
  const lists = await shell.store.lists(slots, ROW_BLOCKS_MAX)
  const owners = new Map<string, number>()
  for (const [claimant, owner] of await state.lookUpOwners([...lists.values()].flat()))
    owners.set(claimant, ownerTagOf(owner, shell.crypto.sha256))
  const published = await table.readSlots(slots)
  const source = ownSource(state)?.number ?? 0
  return slots.map((slot, i) => {
    const listed = { slot, heads: lists.get(slot) ?? [], collected: collected.get(slot) ?? [], owners }
    return {
      slot,
      checksum: checksums[i] as number,
      row: changedRow(listed, published[i] as SlotRows, source)
    }
  })
}

/** Publishes the rows again that the oldest batches still supply, which makes those batches obsolete. */
async function compactLog(state: State): Promise<void> {
  const { shell, table } = state
  const limitBytes = Math.max(logBytesMax(shell.store.usage().blocks), 2 * state.compactedBytes)
  const lastSequence = ownSource(state)?.sequence ?? 0
  let left = COMPACTED_BATCHES_MAX
  for (
    let own = ownSource(state);
    own && left > 0 && table.ownLogBytes() > limitBytes;
    own = ownSource(state)
  ) {
    // Blocks with many claims can make the rows alone larger than the limit.
    if (own.firstSequence > lastSequence) {
      state.compactedBytes = table.ownLogBytes()
      return
    }
    const rows: Row[] = []
    let [firstSequence, logBytes, rowBytes] = [own.firstSequence, table.ownLogBytes(), 0]
    for (; firstSequence <= own.sequence && left > 0; firstSequence++, left--) {
      const signed = (await table.readBatch(own, firstSequence)) as Uint8Array
      if (rows.length > 0 && rowBytes + signed.length > BATCH_BYTES) break
      for (const row of await currentRowsOf(state, own, signed)) {
        rows.push(row)
        rowBytes += encode(rowCodec, row).length
      }
      logBytes -= signed.length
    }
    await append(state, { ...nextOf(own), firstSequence, rows }, { logBytes })
  }
}

async function currentRowsOf({ shell, table }: State, own: Source, signed: Uint8Array): Promise<Row[]> {
  const { sequence, rows } = readBatch(signed, shell.network.id, { verify: () => true })
  const published = await table.readSlots(rows.map(({ slot }) => slot))
  const isCurrent = (i: number) =>
    published[i]?.some((one) => one.source === own.number && one.sequence === sequence)
  return rows.filter(({ parts }, i) => parts.length > 0 && isCurrent(i))
}
