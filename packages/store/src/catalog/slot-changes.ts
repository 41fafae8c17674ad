/**
 * Dirty tracking for anti-entropy: one bit per pair of slot and replication factor (N), set when its blocks
 * change and cleared when its summary is returned. For a large slot the changed keys are tracked too.
 */
import {
  type BlockKey,
  SLOTS,
  slotOf,
  TRACKED_BLOCKS_MIN,
  TRACKED_KEYS_MAX,
  TRACKED_SLOT_KEYS_MAX
} from '@cairn/core'
import type { SlotSummary, SummaryOptions } from '../contract/store.ts'
import { bit, countedUnder, type Fingerprinted, UNCLAIMED_N } from './slot-digest.ts'
import type { SlotSummaries } from './summary-record.ts'

/** Smaller slots are not saved. That spares small stores the writes, and costs a restart 200,000 rows. */
export const SAVED_BLOCKS_MIN = 4
/** Slots summarized at a time, which bounds the memory for their unhashed parts. */
const SLOTS_PER_READ = 256
/** Beyond this many tracked keys, deletions are not tracked: no holder needs to have their blocks. */
const TRACKED_DELETIONS_MAX = 1_024
const EVERY_N = 0xffffffff
const NO_KEYS: readonly BlockKey[] = []

export interface SlotSource {
  /** The number of blocks in a slot, if it is known without a read. */
  blocksIn(slot: number): number | undefined
  /** The summaries of these slots, which are ascending. An empty slot may be omitted. */
  summarize(slots: readonly number[], options: SummaryOptions | undefined): Promise<SlotSummaries>
  /** The saved `sorted` summaries among these slots, if the store saves them. */
  saved?(slots: readonly number[]): Promise<SlotSummaries>
}

/** A slot's changes since it was last returned. */
interface Dirty {
  slot: number
  bits: number
  keys: readonly BlockKey[] | undefined
}

export class SlotChanges {
  readonly #source: SlotSource
  /** Bit N - 1 of a slot is set if that slot changed for this N since it was last returned. */
  readonly #changed = new Uint32Array(SLOTS)
  /** Bit N - 1 of a slot is set if that slot was last returned with blocks of this N. */
  readonly #reported = new Uint32Array(SLOTS)
  /** For some changed slots, every key that changed. */
  readonly #keys = new Map<number, readonly BlockKey[]>()
  #keyCount = 0
  /** Lower bounds of the changed slots: those ahead of the current pass, and those behind it. */
  #next = SLOTS
  #nextPass = SLOTS
  /** The slots below this were passed. A pass moves on, so that steady writes cannot starve high slots. */
  #passed = 0
  /** The options of the last call of `take`. Calls run one at a time. */
  #options: SummaryOptions | undefined
  #tail: Promise<unknown> = Promise.resolve()
  /** Current summaries that are not saved yet. */
  #unsaved = new Map<number, readonly SlotSummary[]>()

  /** Every slot that may have blocks begins as changed. */
  constructor(source: SlotSource) {
    this.#source = source
    for (let slot = 0; slot < SLOTS; slot++) if (source.blocksIn(slot) !== 0) this.#flag(slot, EVERY_N)
  }

  /**
   * Returns the slot's summaries again, because this store takes it over from another.
   * @param reported the N that the other store last returned with blocks; they are returned even if empty
   */
  takeOver(slot: number, reported: number): void {
    this.#reported[slot] = (this.#reported[slot] as number) | reported
    this.#flag(slot, this.#reported[slot] as number)
  }

  /** Records that a block changed from `before` to `after`. Undefined means not held. */
  changed(key: BlockKey, before: Fingerprinted | undefined, after: Fingerprinted | undefined): void {
    if (after === undefined && (before === undefined || countedUnder(before) === UNCLAIMED_N)) return
    const slot = slotOf(key)
    const bits = (before ? bit(before.replicas) : 0) | (after ? bit(after.replicas) : 0)
    const isTracked = this.#options !== undefined && (this.#source.blocksIn(slot) ?? 0) >= TRACKED_BLOCKS_MIN
    const isMassDeletion = this.#keyCount >= TRACKED_DELETIONS_MAX && countedUnder(after) === UNCLAIMED_N
    this.#flag(slot, bits, isTracked && !isMassDeletion ? [key] : undefined)
  }

  /** Marks every slot that was ever reported as changed. */
  flagAll(): void {
    this.#flagReported(undefined)
  }

  #flagReported(keys: readonly BlockKey[] | undefined): void {
    for (const [slot, bits] of this.#reported.entries()) this.#flag(slot, bits, keys)
  }

  /** @param keys the keys that changed; undefined if they are unknown */
  #flag(slot: number, bits: number, keys?: readonly BlockKey[]): void {
    if (bits === 0) return
    const earlier = this.#changed[slot] === 0 ? NO_KEYS : this.#removeKeys(slot)
    if (earlier !== undefined && keys !== undefined) {
      const all = earlier.length === 0 ? keys : [...new Set([...earlier, ...keys])]
      if (all.length <= TRACKED_SLOT_KEYS_MAX && this.#keyCount + all.length <= TRACKED_KEYS_MAX) {
        this.#keys.set(slot, all)
        this.#keyCount += all.length
      }
    }
    this.#changed[slot] = (this.#changed[slot] as number) | bits
    this.#unsaved.delete(slot)
    if (slot < this.#passed) this.#nextPass = Math.min(this.#nextPass, slot)
    else this.#next = Math.min(this.#next, slot)
  }

  #removeKeys(slot: number): readonly BlockKey[] | undefined {
    const keys = this.#keys.get(slot)
    this.#keys.delete(slot)
    this.#keyCount -= keys?.length ?? 0
    return keys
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

  /** Takes at most `limit` summaries of changed slots. After a change of scheme, that is all of them. */
  take(limit: number, options?: SummaryOptions): Promise<SlotSummary[]> {
    const result = this.#tail.then(() => this.#take(limit, options))
    this.#tail = result.catch(() => undefined) // the caller handles the failure
    return result
  }

  async #take(limit: number, options: SummaryOptions | undefined): Promise<SlotSummary[]> {
    if (sumSecret(options) !== sumSecret(this.#options)) this.#flagReported(NO_KEYS)
    this.#options = options
    const result: SlotSummary[] = []
    const handled: Dirty[] = []
    try {
      while (result.length < limit) {
        const dirty = this.#nextDirty(Math.min(SLOTS_PER_READ, limit - result.length))
        if (dirty.length === 0) break
        handled.push(...dirty)
        const summaries = await this.#summarize(dirty.map(({ slot }) => slot))
        for (const one of dirty) {
          result.push(...this.#report(one, summaries.get(one.slot) ?? [], limit - result.length))
        }
      }
    } catch (cause) {
      for (const { slot, bits, keys } of handled) this.#flag(slot, bits, keys)
      throw cause
    }
    return result
  }

  async #summarize(slots: readonly number[]): Promise<SlotSummaries> {
    const source = this.#source
    if (source.saved === undefined || this.#options?.scheme === 'sum') {
      return await source.summarize(slots, this.#options)
    }
    const saved = await source.saved(slots)
    const computed = await source.summarize(
      slots.filter((slot) => !saved.has(slot)),
      this.#options
    )
    for (const [slot, summaries] of computed) {
      const blocks = summaries.reduce((total, one) => total + one.blocks, 0)
      if (blocks >= SAVED_BLOCKS_MIN && this.#changed[slot] === 0) this.#unsaved.set(slot, summaries)
    }
    return new Map([...saved, ...computed])
  }

  /** Takes the next changed slots in ascending order. A later change marks them again. */
  #nextDirty(limit: number): Dirty[] {
    const dirty = this.#advance(limit)
    if (dirty.length > 0) return dirty
    this.#next = this.#nextPass
    this.#nextPass = SLOTS
    this.#passed = 0
    return this.#advance(limit)
  }

  #advance(limit: number): Dirty[] {
    const dirty: Dirty[] = []
    const changed = this.#changed
    let slot = this.#next
    for (; slot < SLOTS && dirty.length < limit; slot++) {
      const bits = changed[slot] as number
      if (bits === 0) continue
      changed[slot] = 0
      dirty.push({ slot, bits, keys: this.#removeKeys(slot) })
      this.#passed = slot + 1
    }
    this.#next = slot
    return dirty
  }

  /** Omits empty summaries that never had blocks. Summaries beyond the limit stay marked. */
  #report({ slot, bits, keys }: Dirty, summaries: readonly SlotSummary[], limit: number): SlotSummary[] {
    const returned: SlotSummary[] = []
    const present = summaries.reduce((all, { replicas }) => all | bit(replicas), 0)
    for (let left = bits & (present | (this.#reported[slot] as number)); left !== 0; left &= left - 1) {
      if (returned.length === limit) {
        this.#flag(slot, left, keys)
        break
      }
      const replicas = 32 - Math.clz32(left & -left)
      const empty = { slot, replicas, blocks: 0, bytes: 0, fingerprint: '' }
      const summary = summaries.find((one) => one.replicas === replicas) ?? empty
      const before = this.#reported[slot] as number
      this.#reported[slot] = summary.blocks > 0 ? before | bit(replicas) : before & ~bit(replicas)
      returned.push(keys === undefined ? summary : { ...summary, changedKeys: keys })
    }
    return returned
  }
}

/** Identifies the fingerprints that these options yield. */
function sumSecret(options: SummaryOptions | undefined): string | undefined {
  return options?.scheme === 'sum' ? options.secret : undefined
}
