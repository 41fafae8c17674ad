/**
 * The router: one `Store` over the stores of several disks. Every slot lives on one disk, so its summary and
 * its listings come from one store, and a disk that is lost takes only its own slots with it. A node that
 * has only the store in its data directory passes every call straight through.
 */
import type { Usage } from '@cairn/blocks'
import { type BlockKey, type HeldClaim, type KeyRange, slotOf, slotOfRange } from '@cairn/core'
import type {
  BlockHead,
  Entry,
  KnownCopy,
  ListOptions,
  MirroredOptions,
  SlotSummary,
  Store,
  SummaryOptions,
  UnclaimedOptions,
  UnclaimedTotal
} from '../contract/store.ts'
import { type Disk, DiskRefusal, type DiskSet } from './disk-set.ts'
import { Listings } from './listings.ts'
import type { Mover } from './mover.ts'
import type { Volume } from './volume.ts'
import { byDisk, Writes } from './writes.ts'

type Read<T> = (store: Volume, keys: readonly BlockKey[]) => Promise<(T | undefined)[]>

export class Router implements Store {
  readonly #set: DiskSet
  readonly #writes: Writes
  readonly #listings: Listings
  readonly #close: () => Promise<void>
  #closed: Promise<void> | undefined

  constructor(set: DiskSet, mover: Mover, close: () => Promise<void>) {
    this.#set = set
    this.#writes = new Writes(set, mover)
    this.#listings = new Listings(set)
    this.#close = close
  }

  async put(entries: readonly Entry[], absent?: Set<BlockKey>): Promise<void> {
    const sole = this.#sole()
    return sole ? this.#set.gate.run(() => sole.put(entries, absent)) : this.#writes.put(entries, absent)
  }

  delete(keys: readonly BlockKey[]) {
    const items = keys.map((key) => ({ key }))
    return this.#write(items, (store, batch) => store.delete(batch.map(({ key }) => key)))
  }

  letGo(copies: readonly KnownCopy[]) {
    return this.#write(copies, (store, batch) => store.letGo(batch))
  }

  collect(copies: readonly KnownCopy[]) {
    return this.#write(copies, (store, batch) => store.collect(batch))
  }

  forget(copies: readonly KnownCopy[]) {
    return this.#write(copies, (store, batch) => store.forget(batch))
  }

  unmirror(entries: readonly { key: BlockKey; claim: HeldClaim }[]) {
    return this.#write(entries, (store, batch) => store.unmirror(batch))
  }

  async get(key: BlockKey) {
    return (await this.#bytes([key], async (store) => [await store.get(key)]))[0]
  }

  getMany(keys: readonly BlockKey[], unverified?: boolean) {
    return this.#bytes(keys, (store, batch) => store.getMany(batch, unverified))
  }

  read(keys: readonly BlockKey[]) {
    return this.#bytes(keys, (store, batch) => store.read(batch))
  }

  stat(key: BlockKey) {
    return this.#inSlot(slotOf(key), (store) => store.stat(key))
  }

  verified(key: BlockKey) {
    return this.#inSlot(slotOf(key), (store) => store.verified(key))
  }

  known(key: BlockKey) {
    return this.#inSlot(slotOf(key), (store) => store.known(key))
  }

  heads(keys: readonly BlockKey[]) {
    return this.#call(() => this.#gather(keys, (store, batch) => store.heads(batch)))
  }

  knownMany(keys: readonly BlockKey[]) {
    return this.#call(() => this.#gather(keys, (store, batch) => store.knownMany(batch)))
  }

  knownHeads(keys: readonly BlockKey[]) {
    return this.#call(() => this.#gather(keys, (store, batch) => store.knownHeads(batch)))
  }

  mirroredSizes(keys: readonly BlockKey[], claimant: string) {
    return this.#call(() => this.#gather(keys, (store, batch) => store.mirroredSizes(batch, claimant)))
  }

  async list(slot: number, options: ListOptions) {
    return (await this.#inSlot(slot, (store) => store.list(slot, options))) ?? []
  }

  lists(slots: readonly number[], limit: number) {
    return this.#call(async () => {
      const sole = this.#sole()
      if (sole) return await sole.lists(slots, limit)
      const groups = [...byDisk(this.#set, slots, (slot) => slot)]
      const parts = groups.map(([disk, batch]) => this.#on(disk, (store) => store.lists(batch, limit)))
      const lists = new Map(slots.map((slot) => [slot, [] as BlockHead[]]))
      for (const part of await Promise.all(parts))
        for (const [slot, list] of part ?? []) lists.set(slot, list)
      return lists
    })
  }

  listRanges(ranges: readonly KeyRange[], limit: number) {
    return this.#call(async () => {
      const sole = this.#sole()
      if (sole) return await sole.listRanges(ranges, limit)
      const lists = new Map<KeyRange, BlockHead[] | undefined>()
      for (const [disk, batch] of byDisk(this.#set, ranges, slotOfRange)) {
        const part = await this.#on(disk, (store) => store.listRanges(batch, limit))
        for (const [i, range] of batch.entries()) lists.set(range, part?.[i])
      }
      return ranges.map((range) => lists.get(range) ?? [])
    })
  }

  changes(limit: number, options?: SummaryOptions) {
    const summaries: SlotSummary[] = []
    return this.#call(() => this.#listings.changes(limit, options, summaries))
  }

  ended(options: UnclaimedOptions) {
    return this.#call(() => this.#listings.ended(options))
  }

  listMirrored(options: MirroredOptions) {
    return this.#call(() => this.#listings.mirrored(options))
  }

  endedTotal(): UnclaimedTotal {
    this.#usable()
    const totals = this.#set.disks.flatMap(({ store }) => store?.endedTotal() ?? [])
    return { blocks: sum(totals, 'blocks'), bytes: sum(totals, 'bytes') }
  }

  /** The capacity is that of the disks that accept blocks. The node is full only when all of them are. */
  usage(): Usage {
    const set = this.#set
    if (!set.isManaged && set.disks[0]?.store) return set.disks[0].store.usage()
    const usagesOf = (disks: readonly Disk[]): Usage[] => disks.flatMap(({ store }) => store?.usage() ?? [])
    const [online, accepting] = [set.online(), set.accepting()]
    const counted = accepting.length > 0 ? accepting : online
    const [all, usable] = [usagesOf(online), usagesOf(counted)]
    const leaving = usagesOf(online.filter((disk) => !counted.includes(disk)))
    const full = usable.length > 0 && usable.every((one) => one.full)
    const savedBytes = all.reduce((total, one) => total + (one.savedBytes ?? 0), 0)
    return {
      blocks: sum(all, 'blocks'),
      bytes: sum(all, 'bytes'),
      ...(savedBytes > 0 && { savedBytes }),
      diskBytes:
        sum(usable, 'diskBytes') +
        leaving.reduce((total, one) => total + one.bytes - (one.savedBytes ?? 0), 0),
      capacity: sum(usable, 'capacity'),
      full,
      ...(full && usable.some((one) => one.diskFull) ? { diskFull: true as const } : {}),
      readOnly: all.every((one) => one.readOnly)
    }
  }

  freeBytes(): number {
    return this.#set.accepting().reduce((total, { store }) => total + (store?.freeBytes?.() ?? 0), 0)
  }

  reclaimableBytes(): number {
    return this.#set.accepting().reduce((total, { store }) => total + (store?.reclaimableBytes?.() ?? 0), 0)
  }

  close(): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  #usable(): void {
    if (this.#closed !== undefined) throw new RangeError('the store is closed')
  }

  /** The store in the data directory, if the node has no other. @throws RangeError if it is closed */
  #sole(): Volume | undefined {
    this.#usable()
    return this.#set.isManaged ? undefined : this.#set.disks[0]?.store
  }

  async #write<I extends { key: BlockKey }>(
    items: readonly I[],
    write: (store: Volume, items: readonly I[]) => Promise<void>
  ): Promise<void> {
    const sole = this.#sole()
    return sole ? this.#set.gate.run(() => write(sole, items)) : this.#writes.write(items, write)
  }

  /** Runs a read, and again if a disk went offline during it. */
  async #call<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      this.#usable()
      try {
        return await this.#set.gate.run(work)
      } catch (cause) {
        if (!(cause instanceof DiskRefusal)) throw cause
        if (cause.error !== undefined) throw cause.error
      }
    }
  }

  /** A slot's disk is offline only if all disks are. */
  #on<T>(disk: Disk, work: (store: Volume) => Promise<T>): Promise<T | undefined> {
    return disk.store === undefined ? Promise.resolve(undefined) : this.#set.call(disk, work)
  }

  #inSlot<T>(slot: number, work: (store: Volume) => Promise<T>): Promise<T | undefined> {
    return this.#call(() => this.#on(this.#set.ownerOf(slot), work))
  }

  async #gather<T>(keys: readonly BlockKey[], read: Read<T>): Promise<(T | undefined)[]> {
    const sole = this.#sole()
    if (sole) return read(sole, keys)
    const found = keys.map((): T | undefined => undefined)
    const groups = [...byDisk(this.#set, [...keys.keys()], (i) => slotOf(keys[i] as BlockKey))]
    await Promise.all(groups.map(([disk, at]) => this.#fill(found, at, { disk, keys, read })))
    return found
  }

  /** Like `gather`, but also looks among stray rows, so a disk that comes back serves its blocks at once. */
  #bytes<T>(keys: readonly BlockKey[], read: Read<T>): Promise<(T | undefined)[]> {
    return this.#call(async () => {
      const found = await this.#gather(keys, read)
      for (const disk of this.#set.disks) {
        if (!disk.record.unmerged) continue
        const at = [...keys.keys()].filter((i) => found[i] === undefined)
        if (at.length > 0) await this.#fill(found, at, { disk, keys, read })
      }
      return found
    })
  }

  async #fill<T>(
    found: (T | undefined)[],
    at: readonly number[],
    { disk, keys, read }: { disk: Disk; keys: readonly BlockKey[]; read: Read<T> }
  ): Promise<void> {
    const batch = at.map((i) => keys[i] as BlockKey)
    const results = await this.#on(disk, (store) => read(store, batch))
    for (const [j, i] of at.entries()) found[i] = results?.[j]
  }
}

export function sum<K extends string>(items: readonly Record<K, number>[], field: K): number {
  return items.reduce((total, item) => total + item[field], 0)
}
