/** Per-slot counts of unclaimed blocks that are held, versioned for incremental listing. */
import { SLOTS } from '@cairn/core'
import type { UnclaimedTotal } from '../contract/store.ts'

export interface UnclaimedSlotsOptions {
  fromSlot: number
  limit: number
  since?: number | undefined
}

export interface UnclaimedSlots {
  slots: number[]
  next: number | undefined
  /** The current version. Pass it as `since` to get only later changes. */
  version: number
}

/** Slots per page. A page is allocated when one of its slots first has an unclaimed block. */
const PAGE_SLOTS = 64
/** Field offsets of a slot within a page. */
const [BLOCKS, BYTES, VERSION, FIELDS] = [0, 1, 2, 3]

export class Unclaimed {
  readonly #pages = new Array<Float64Array | undefined>(SLOTS / PAGE_SLOTS).fill(undefined)
  readonly #total: UnclaimedTotal = { blocks: 0, bytes: 0 }
  /** Incremented whenever a slot that has or had unclaimed blocks must be listed again. */
  #version = 0

  get total(): UnclaimedTotal {
    return { ...this.#total }
  }

  blocksIn(slot: number): number {
    return this.#read(slot, BLOCKS)
  }

  /** Makes the next incremental listing include the slot, if it has or had unclaimed blocks. */
  relist(slot: number): void {
    if (this.blocksIn(slot) > 0 || this.#read(slot, VERSION) > 0) this.#write(slot, VERSION, ++this.#version)
  }

  /**
   * The next slots that have or had unclaimed blocks and changed after version `since`. Stops once
   * they hold `limit` blocks.
   */
  slots({ fromSlot, limit, since = 0 }: UnclaimedSlotsOptions): UnclaimedSlots {
    const page: UnclaimedSlots = { slots: [], next: undefined, version: this.#version }
    if (since === this.#version) return page
    let blocks = 0
    for (const slot of this.#slotsChangedAfter(since, fromSlot)) {
      if (blocks >= limit) return { ...page, next: slot }
      page.slots.push(slot)
      blocks += this.blocksIn(slot)
    }
    return page
  }

  add(slot: number, blocks: number, bytes: number): void {
    this.#write(slot, BLOCKS, this.#read(slot, BLOCKS) + blocks)
    this.#write(slot, BYTES, this.#read(slot, BYTES) + bytes)
    this.#total.blocks += blocks
    this.#total.bytes += bytes
  }

  set(slot: number, { blocks, bytes }: UnclaimedTotal): void {
    const before = this.blocksIn(slot)
    if (blocks > 0 || before > 0) this.add(slot, blocks - before, bytes - this.#read(slot, BYTES))
  }

  *#slotsChangedAfter(version: number, fromSlot: number): Generator<number, void> {
    for (let at = Math.floor(fromSlot / PAGE_SLOTS); at < this.#pages.length; at++) {
      const page = this.#pages[at]
      if (page === undefined) continue
      for (let i = Math.max(0, fromSlot - at * PAGE_SLOTS); i < PAGE_SLOTS; i++)
        if ((page[FIELDS * i + VERSION] as number) > version) yield at * PAGE_SLOTS + i
    }
  }

  #read(slot: number, field: number): number {
    return this.#pages[Math.floor(slot / PAGE_SLOTS)]?.[FIELDS * (slot % PAGE_SLOTS) + field] ?? 0
  }

  #write(slot: number, field: number, value: number): void {
    const at = Math.floor(slot / PAGE_SLOTS)
    this.#pages[at] ??= new Float64Array(FIELDS * PAGE_SLOTS)
    this.#pages[at][FIELDS * (slot % PAGE_SLOTS) + field] = value
  }
}
