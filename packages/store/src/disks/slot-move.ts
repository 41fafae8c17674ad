/**
 * The move of slots between disks: hold their writes, copy every row, save the new layout, delete the
 * originals. A crash leaves each slot complete on the disk that the saved layout names, and perhaps stray
 * rows on the other. Claims are a CRDT, so strays are merged into their slot's disk by the same steps.
 */
import type { BlockKey } from '@cairn/core'
import type { Entry, Store, StoredBytes } from '../contract/store.ts'
import { matchesStored } from '../segments/verify.ts'
import { type Disk, DiskRefusal, type DiskSet } from './disk-set.ts'
import type { RowSize } from './volume.ts'

/** Limits of one put of a copy. They bound its memory. */
const COPY_BYTES = 8 * 1024 * 1024
const COPY_ROWS = 512

interface Copied {
  to: Disk
  /** The destination's store when the copy began. */
  store: Disk['store']
  slots: number[]
  keys: BlockKey[]
}

/**
 * Moves slots of `from` to their destinations. A slot that already belongs to its destination is merged.
 * Returns the destinations that refused theirs. One move runs at a time.
 */
export async function moveSlots(
  set: DiskSet,
  from: Disk,
  wanted: ReadonlyMap<number, Disk>
): Promise<Disk[]> {
  set.unsettle()
  await set.save()
  return set.gate.hold(wanted.keys(), async () => {
    const source = from.store
    const copies: Copied[] = []
    const refused: Disk[] = []
    /** Destinations with rows that are not theirs yet. */
    const written = new Set<Disk>()
    try {
      for (const [to, slots] of byDestination(wanted)) {
        const { store } = to
        try {
          const keys = await copy({ set, from, to, written }, slots)
          copies.push({ to, store, slots, keys })
        } catch (cause) {
          if (!(cause instanceof DiskRefusal) || cause.disk !== to) throw cause
          refused.push(to)
        }
      }
      // A disk may have gone offline meanwhile, and its slots to others.
      const isValid = ({ to, store, slots }: Copied): boolean =>
        from.store === source && to.store === store && slots.every((slot) => isEither(set, slot, from, to))
      const valid = copies.filter(isValid)
      refused.push(...copies.filter((one) => !valid.includes(one)).map(({ to }) => to))
      if (valid.length === 0) return refused
      set.assign(valid.flatMap(({ to, slots }) => slots.map((slot) => [slot, to] as const)))
      for (const { to } of valid) written.delete(to)
      await deleteOriginals(set, from, valid)
      return refused
    } finally {
      for (const disk of written) set.flagUnmerged(disk)
    }
  })
}

function isEither(set: DiskSet, slot: number, from: Disk, to: Disk): boolean {
  const owner = set.ownerOf(slot)
  return owner === from || owner === to
}

function byDestination(wanted: ReadonlyMap<number, Disk>): Map<Disk, number[]> {
  const groups = new Map<Disk, number[]>()
  for (const [slot, to] of [...wanted].sort(([a], [b]) => a - b)) groups.getOrInsert(to, []).push(slot)
  return groups
}

async function deleteOriginals(set: DiskSet, from: Disk, copies: readonly Copied[]): Promise<void> {
  let isClean = false
  try {
    await set.save()
    await set.gate.settled() // reads that were routed by the old layout
    const safe = copies.filter(({ to, store }) => to.store === store)
    if (from.store?.usage().readOnly !== false) return
    await set.call(from, (store) => store.delete(safe.flatMap(({ keys }) => keys)))
    isClean = safe.length === copies.length
  } catch (cause) {
    if (!(cause instanceof DiskRefusal)) throw cause // otherwise the slots have moved all the same
  } finally {
    if (!isClean) set.flagUnmerged(from)
  }
}

interface Route {
  set: DiskSet
  from: Disk
  to: Disk
  written: Set<Disk>
}

/** Copies all rows of these slots durably, and returns their keys. */
async function copy(route: Route, slots: readonly number[]): Promise<BlockKey[]> {
  const rows = await route.set.call(route.from, (store) => store.rowsIn(slots))
  let start = 0
  let bytes = 0
  for (const [i, { size = 0 }] of rows.entries()) {
    bytes += size
    if (bytes < COPY_BYTES && i + 1 - start < COPY_ROWS && i + 1 < rows.length) continue
    await copyRows(route, rows.slice(start, i + 1))
    start = i + 1
    bytes = 0
  }
  return rows.map(({ key }) => key)
}

/** A block that is corrupt on the source is reported as lost there, and skipped. */
async function copyRows({ set, from, to, written }: Route, rows: readonly RowSize[]): Promise<void> {
  const held = rows.flatMap(({ key, size }) => (size === undefined ? [] : [key]))
  // The destination's own copy replaces the original only if it is intact.
  const lacking = await set.call(to, async (store) => {
    const heads = await store.heads(held)
    const keys: BlockKey[] = []
    for (const [i, key] of held.entries()) if (!heads[i] || !(await store.verified(key))) keys.push(key)
    return keys
  })
  const blocks = await set.call(from, (store) => readIntact(store, lacking))
  const bytesOf = new Map(lacking.map((key, i) => [key, blocks[i]]))
  const claimed = await set.call(from, (store) => store.claimEntries(rows.map(({ key }) => key)))
  const entries = claimed.flatMap((entry): Entry[] => {
    if (entry === undefined || !bytesOf.has(entry.key)) return entry === undefined ? [] : [entry]
    const block = bytesOf.get(entry.key)
    return block === undefined ? [] : [{ ...block, ...entry, verified: true, isFinal: true }]
  })
  await set.call(to, (store) => store.put(entries))
  written.add(to)
}

/** Verified blocks in their stored form. `get` reports a corrupt one. */
async function readIntact(store: Store, keys: readonly BlockKey[]): Promise<(StoredBytes | undefined)[]> {
  const blocks = await store.read(keys)
  const verifying = keys.map(async (key, i) => {
    const block = blocks[i]
    if (block !== undefined && (await matchesStored(key, block))) return block
    const bytes = await store.get(key)
    return bytes && { bytes }
  })
  return await Promise.all(verifying)
}
