/**
 * Dirty tracking for anti-entropy: one bit per pair of slot and replication factor (N), set when its blocks
 * change and cleared when its summary is returned. A slot is summarized from `slot-cache.ts`, else from
 * `saved-summaries.ts`, else from its rows in the index.
 */
import { type BlockKey, isUnclaimed, SLOTS, slotOf } from '@cairn/core'
import type { SlotSummary, UnclaimedTotal } from '../contract/store.ts'
import type { SlotSummaries } from './saved-summaries.ts'
import { SLOT_BLOCKS_MAX, SlotCache } from './slot-cache.ts'
import { bit, type Fingerprinted, Sum } from './slot-digest.ts'
import { Unclaimed, type UnclaimedSlots, type UnclaimedSlotsOptions } from './unclaimed-counts.ts'

export type { Fingerprinted } from './slot-digest.ts'

/** Smaller slots are not saved. That spares small stores the writes, and costs a restart 200,000 rows. */
export const SAVED_BLOCKS_MIN = 4
/** Slots summarized at a time, which bounds the memory for their unhashed parts. */
const SUM_SLOTS_MAX = 256

/** The source of a slot's blocks. */
export interface SlotSource {
  /** Visits the blocks of these slots: slots ascending, and in key order within a slot. */
  slots(slots: readonly number[], take: (slot: number, block: Fingerprinted) => void): Promise<void>
  /** The blocks of a run of slots, from `slot` up to the returned `end`. */
  run(slot: number): Promise<Run>
  /** The saved summaries of these slots, if the store saves them. */
  saved?(slots: readonly number[]): Promise<SlotSummaries>
}

export interface Run {
  /** Only slots with blocks, in ascending order. Undefined for a slot that was not read ahead. */
  slots: Map<number, Fingerprinted[] | undefined>
  end: number
}

export interface UnclaimedSlotPage extends UnclaimedSlots {
  /** Unclaimed blocks found in the cache, and the slots that must be read from the index. */
  read: Fingerprinted[]
  unread: number[]
}

export class SlotChanges {
  /** Bit N - 1 of a slot is set if that slot changed for this N since it was last returned. */
  readonly #changed = new Uint32Array(SLOTS)
  /** Bit N - 1 of a slot is set if that slot was last returned with blocks of this N. */
  readonly #reported = new Uint32Array(SLOTS)
  /** Lower bounds of the changed slots: those ahead of the current pass, and those behind it. */
  #next = SLOTS
  #nextPass = SLOTS
  /** The slots below this were passed. A pass moves on, so that steady writes cannot starve high slots. */
  #passed = 0
  /** Next slot of the initial sweep, which reports every slot that existed at open. */
  #sweep: number
  /** Slots that were read ahead and not returned yet. */
  #ahead: number[] = []
  /** The read-ahead blocks of those slots. Dropped when a slot changes. */
  readonly #blocks = new Map<number, readonly Fingerprinted[]>()
  #reading: Promise<void> | undefined
  /** The slots being summarized, per call of `take`. */
  readonly #summing = new Set<ReadonlyMap<number, Sum>>()
  /** Number of slot reads in flight, and the slots that changed since the first began. */
  #reads = 0
  readonly #changedWhileReading = new Set<number>()
  /** Current summaries that are not saved yet. */
  #unsaved = new Map<number, readonly SlotSummary[]>()
  /** Slots that can be saved once their unclaimed blocks are collected. */
  readonly #deferred = new Set<number>()
  readonly #contents: SlotCache
  readonly #unclaimed = new Unclaimed()

  /** @param remembered capacity of the slot cache, in blocks */
  constructor({ sweep, remembered }: { sweep: boolean; remembered?: number }) {
    this.#sweep = sweep ? 0 : SLOTS
    this.#contents = new SlotCache(remembered)
  }

  /** Marks the slot as changed for this N. */
  mark(slot: number, replicas: number): void {
    this.#recordChange(slot, replicas)
    this.#contents.forget(slot)
  }

  /**
   * Returns the slot's summaries again, because this store takes it over from another.
   * @param reported the N that the other store last returned with blocks; they are returned even if empty
   */
  takeOver(slot: number, reported: number): void {
    this.#reported[slot] = (this.#reported[slot] as number) | reported
    this.#markBits(slot, this.#reported[slot] as number)
    if (this.#unclaimed.blocksIn(slot) > 0) this.#markBits(slot, bit(1))
  }

  /** Records that a block changed from `before` to `after`. Undefined means not held. */
  changed(key: BlockKey, before: Fingerprinted | undefined, after: Fingerprinted | undefined): void {
    const slot = slotOf(key)
    const isCounted = before !== undefined && after === undefined && this.#collected(slot, before)
    if (!isCounted) {
      for (const one of [before, after]) if (one !== undefined) this.#recordChange(slot, one.replicas)
    }
    this.#contents.set(slot, key, after)
  }

  #recordChange(slot: number, replicas: number): void {
    this.#markBits(slot, bit(replicas))
    this.#blocks.delete(slot)
    this.#unsaved.delete(slot)
    for (const sums of this.#summing) {
      const sum = sums.get(slot)
      if (sum !== undefined) sum.isStale = true
    }
    if (this.#reads > 0) this.#changedWhileReading.add(slot)
  }

  /**
   * Fast path for deleting an unclaimed block: it is in no summary, so only a counter changes. Returns false
   * if the slot must be summarized again.
   */
  #collected(slot: number, { size, claims, mirrored }: Fingerprinted): boolean {
    const isCounted =
      this.#unclaimed.blocksIn(slot) > 0 && this.#reading === undefined && this.#isSummedUp(slot)
    if (!isCounted || mirrored === true || !isUnclaimed(claims)) return false
    this.#unclaimed.collected(slot, size)
    if (this.#unclaimed.blocksIn(slot) === 0 && this.#deferred.delete(slot)) {
      this.#markBits(slot, this.#reported[slot] as number)
    }
    return true
  }

  /** Whether the slot's last summary is still current. */
  #isSummedUp(slot: number): boolean {
    if (this.#changed[slot] !== 0 || this.#blocks.has(slot)) return false
    return this.#summing.size === 0 || ![...this.#summing].some((slots) => slots.has(slot))
  }

  /** Marks every slot that was ever reported as changed. */
  markAll(): void {
    for (let slot = 0; slot < SLOTS; slot++) {
      const bits = this.#reported[slot] as number
      if (bits !== 0) this.#markBits(slot, bits)
      if (this.#unclaimed.blocksIn(slot) > 0) this.mark(slot, 1)
    }
    this.#blocks.clear()
    this.#unsaved.clear()
    this.#contents.forgetAll()
    this.#ahead = []
    this.#sweep = SLOTS
  }

  /** Totals of the unclaimed blocks that are held. */
  get unclaimedTotal(): UnclaimedTotal {
    return this.#unclaimed.total
  }

  /** The next slots with unclaimed blocks, with those blocks where they are cached. */
  unclaimedSlots(options: UnclaimedSlotsOptions): UnclaimedSlotPage {
    const page: UnclaimedSlotPage = { ...this.#unclaimed.slots(options), read: [], unread: [] }
    for (const slot of page.slots) {
      if (this.#unclaimed.blocksIn(slot) === 0) continue
      if (!this.#contents.listUnclaimed(slot, page.read)) page.unread.push(slot)
    }
    return page
  }

  #markBits(slot: number, bits: number): void {
    this.#changed[slot] = (this.#changed[slot] as number) | bits
    if (slot < this.#passed) this.#nextPass = Math.min(this.#nextPass, slot)
    else this.#next = Math.min(this.#next, slot)
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.size > 0
  }

  /** Takes the summaries to save. They are valid only if every change in the index has been recorded here. */
  takeUnsaved(): SlotSummaries {
    const unsaved = this.#unsaved
    this.#unsaved = new Map()
    return unsaved
  }

  /** Takes at most `limit` summaries of changed slots. */
  async take(limit: number, source: SlotSource): Promise<SlotSummary[]> {
    const taken: SlotSummary[] = []
    while (taken.length < limit) {
      const sums = this.#takeChanged(Math.min(SUM_SLOTS_MAX, limit - taken.length))
      if (sums.size === 0) {
        if (!(await this.#sweepRun(source))) break
        continue
      }
      this.#summing.add(sums)
      let saved: SlotSummaries
      try {
        saved = await this.#sumUp(sums, source)
      } catch (cause) {
        for (const { slot, bits } of sums.values()) this.#markBits(slot, bits)
        throw cause
      } finally {
        this.#summing.delete(sums)
      }
      for (const sum of sums.values()) {
        const summaries = saved.get(sum.slot) ?? sum.summaries()
        if (source.saved !== undefined) this.#offer(sum, summaries)
        this.#unclaimed.record(sum.slot, sum.unclaimed)
        taken.push(...this.#report(sum, summaries, limit - taken.length))
      }
    }
    return taken
  }

  /** Queues a slot's summaries for saving. They lack its unclaimed blocks, so it must have none. */
  #offer({ slot, added, unclaimed, isStale }: Sum, summaries: readonly SlotSummary[]): void {
    this.#deferred.delete(slot)
    if (isStale || added - unclaimed.blocks < SAVED_BLOCKS_MIN) return
    if (unclaimed.blocks > 0) this.#deferred.add(slot)
    else this.#unsaved.set(slot, summaries)
  }

  /** Summarizes these slots, except those whose saved summaries it returns. */
  async #sumUp(sums: ReadonlyMap<number, Sum>, source: SlotSource): Promise<SlotSummaries> {
    const read = new Map<number, Fingerprinted[]>()
    for (const [slot, sum] of sums) {
      const ahead = this.#blocks.get(slot)
      if (ahead !== undefined) {
        for (const block of ahead) sum.add(block)
        this.#contents.learn(slot, ahead)
        this.#blocks.delete(slot)
      } else if (this.#contents.isKnown(slot)) {
        for (const block of this.#contents.blocks(slot)) sum.addSummed(block)
      } else read.set(slot, [])
    }
    if (read.size === 0) return new Map()
    // Decide now: space freed during the read would come too late for its first blocks.
    const learns = !this.#contents.isFull
    this.#reads++
    try {
      const saved: SlotSummaries = source.saved ? await source.saved([...read.keys()]) : new Map()
      for (const slot of saved.keys()) read.delete(slot)
      await source.slots([...read.keys()], (slot, block) => {
        sums.get(slot)?.add(block)
        if (learns && (read.get(slot)?.push(block) ?? 0) > SLOT_BLOCKS_MAX) read.delete(slot)
      })
      if (learns) this.#learn(read)
      return saved
    } finally {
      this.#readUnclaimed()
    }
  }

  /** Caches the slots that did not change while they were read. */
  #learn(read: ReadonlyMap<number, readonly Fingerprinted[]>): void {
    for (const [slot, blocks] of read) {
      if (!this.#changedWhileReading.has(slot)) this.#contents.learn(slot, blocks)
    }
  }

  #readUnclaimed(): void {
    if (--this.#reads === 0) this.#changedWhileReading.clear()
  }

  /** Takes the next changed slots in ascending order. A later change marks them again. */
  #takeChanged(limit: number): Map<number, Sum> {
    const sums = this.#takeAhead(limit)
    if (sums.size > 0) return sums
    this.#next = this.#nextPass
    this.#nextPass = SLOTS
    this.#passed = 0
    return this.#takeAhead(limit)
  }

  #takeAhead(limit: number): Map<number, Sum> {
    const sums = new Map<number, Sum>()
    for (; this.#next < SLOTS && sums.size < limit; this.#next++) {
      const bits = this.#changed[this.#next] as number
      if (bits === 0) continue
      this.#changed[this.#next] = 0
      sums.set(this.#next, new Sum(this.#next, bits))
      this.#passed = this.#next + 1
    }
    return sums
  }

  /** Marks the next slots of the initial sweep. Returns false when the sweep is done. */
  async #sweepRun(source: SlotSource): Promise<boolean> {
    if (this.#ahead.length === 0) {
      if (this.#sweep >= SLOTS) return false
      this.#reading ??= this.#readAhead(source)
      await this.#reading
    }
    // Skip any N already reported since open: a later change marks it by itself.
    for (const slot of this.#ahead.splice(0)) this.#markBits(slot, ~(this.#reported[slot] as number))
    return true
  }

  async #readAhead(source: SlotSource): Promise<void> {
    this.#reads++
    try {
      const { slots, end } = await source.run(this.#sweep)
      for (let slot = this.#sweep; slot < end; slot++) {
        if (this.#changedWhileReading.has(slot)) continue
        const blocks = slots.has(slot) ? slots.get(slot) : []
        if (blocks?.length === 0) this.#contents.learn(slot, blocks)
        else if (blocks !== undefined) this.#blocks.set(slot, blocks)
      }
      this.#sweep = end
      this.#ahead = [...slots.keys()]
    } finally {
      this.#reading = undefined
      this.#readUnclaimed()
    }
  }

  /** Omits empty summaries that never had blocks. Summaries beyond the limit stay marked. */
  #report({ slot, bits }: Sum, summaries: readonly SlotSummary[], limit: number): SlotSummary[] {
    const returned: SlotSummary[] = []
    const present = summaries.reduce((all, { replicas }) => all | bit(replicas), 0)
    for (let left = bits & (present | (this.#reported[slot] as number)); left !== 0; left &= left - 1) {
      const replicas = 32 - Math.clz32(left & -left)
      const empty = { slot, replicas, blocks: 0, bytes: 0, fingerprint: '' }
      const summary = summaries.find((one) => one.replicas === replicas) ?? empty
      const own = bit(replicas)
      const before = this.#reported[slot] as number
      if (returned.length === limit) {
        this.#markBits(slot, own)
        continue
      }
      this.#reported[slot] = summary.blocks > 0 ? before | own : before & ~own
      returned.push(summary)
    }
    return returned
  }
}
