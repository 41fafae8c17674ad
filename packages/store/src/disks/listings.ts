/**
 * The listings that span all slots, merged from the disks. Each slot is taken from its own disk alone, so
 * the stray rows of a move never show.
 */
import { type BlockKey, SLOTS, slotOf } from '@cairn/core'
import { bit } from '../catalog/slot-digest.ts'
import type {
  MirroredOptions,
  MirroredPage,
  SlotSummary,
  SummaryOptions,
  UnclaimedOptions,
  UnclaimedPage
} from '../contract/store.ts'
import type { Disk, DiskSet } from './disk-set.ts'
import type { Volume } from './volume.ts'

/** Versions of `ended` that are remembered. A caller with an older one is given every slot. */
const VERSIONS_MAX = 16

type Versions = ReadonlyMap<Volume, number>

export class Listings {
  readonly #set: DiskSet
  /** For each version given out, the version of every store. */
  readonly #versions = new Map<number, Versions>()
  #version = 0

  constructor(set: DiskSet) {
    this.#set = set
  }

  /** Adds summaries to `taken` up to the limit, so that a retry loses none. */
  async changes(
    limit: number,
    options: SummaryOptions | undefined,
    taken: SlotSummary[]
  ): Promise<SlotSummary[]> {
    const set = this.#set
    const online = set.online()
    if (online.length === 0) this.#emptied(limit, taken)
    for (const disk of online) {
      for (let more = true; more && taken.length < limit;) {
        const wanted = limit - taken.length
        const { owners, unsettled } = set.layout
        const summaries = await set.call(disk, (store) => store.changes(wanted, options))
        const isQuiet = !unsettled && !set.layout.unsettled && owners === set.layout.owners
        for (const summary of summaries) {
          if (set.ownerOf(summary.slot) === disk) this.#take(summary, taken)
          // Strays that the layout does not know of, as after it was restored from a backup.
          else if (isQuiet && summary.blocks > 0 && !disk.record.unmerged) set.flagUnmerged(disk)
        }
        more = summaries.length === wanted
      }
    }
    return online.length > 1 ? taken.sort((a, b) => a.slot - b.slot) : taken
  }

  #take(summary: SlotSummary, summaries: SlotSummary[]): void {
    const { reported } = this.#set
    const { slot, replicas, blocks } = summary
    const before = reported[slot] as number
    reported[slot] = blocks > 0 ? before | bit(replicas) : before & ~bit(replicas)
    summaries.push(summary)
  }

  /** Without a disk, every slot that had blocks is reported empty. */
  #emptied(limit: number, summaries: SlotSummary[]): void {
    for (let slot = 0; slot < SLOTS && summaries.length < limit; slot++) {
      const { reported } = this.#set
      for (let replicas = 1; reported[slot] !== 0 && summaries.length < limit; replicas++) {
        if (((reported[slot] as number) & bit(replicas)) === 0) continue
        this.#take({ slot, replicas, blocks: 0, bytes: 0, fingerprint: '' }, summaries)
      }
    }
  }

  async ended(options: UnclaimedOptions): Promise<UnclaimedPage> {
    const since = this.#versions.get(options.since ?? 0)
    const versions = new Map<Volume, number>()
    const { pages, next } = await this.#pages(options.limit, async (store, limit) => {
      const page = await store.ended({ ...options, limit, since: since?.get(store) ?? 0 })
      versions.set(store, page.version ?? 0)
      return page
    })
    const page: UnclaimedPage = {
      blocks: pages
        .flatMap(({ page, has }) => page.blocks.filter(({ key }) => has(slotOf(key))))
        .sort(bySlot),
      spent: pages.flatMap(({ page, has }) => page.spent.filter(({ key }) => has(slotOf(key)))).sort(bySlot),
      next
    }
    if (options.collected) return page
    const slots = pages.flatMap(({ page, has }) => page.slots?.filter(has) ?? []).sort((a, b) => a - b)
    return { ...page, slots, version: this.#versionOf(versions, options.fromSlot) }
  }

  /** A scan continues from the version of its first page, so later pages need none of their own. */
  #versionOf(versions: Versions, fromSlot: number): number {
    const last = this.#versions.get(this.#version)
    const isSame =
      last?.size === versions.size && [...versions].every(([store, at]) => last.get(store) === at)
    if (isSame || fromSlot > 0) return this.#version
    this.#versions.set(++this.#version, versions)
    this.#versions.delete(this.#version - VERSIONS_MAX)
    return this.#version
  }

  async mirrored(options: MirroredOptions): Promise<MirroredPage> {
    const { pages, next } = await this.#pages(options.limit, (store, limit) =>
      store.listMirrored({ ...options, limit })
    )
    const keys = pages.flatMap(({ page, has }) => page.keys.filter((key) => has(slotOf(key))))
    return { keys: keys.sort((a, b) => slotOf(a) - slotOf(b)), next }
  }

  /** A page of every disk, and the slots of each that count: its own, up to the end of the shortest page. */
  async #pages<P extends { next: number | undefined }>(
    limit: number,
    read: (store: Volume, limit: number) => Promise<P>
  ) {
    const set = this.#set
    const { owners } = set.layout
    const online = set.online()
    const share = Math.ceil(limit / online.length)
    const pages = await Promise.all(online.map((disk) => set.call(disk, (store) => read(store, share))))
    const end = Math.min(SLOTS, ...pages.map(({ next }) => next ?? SLOTS))
    const hasOf = (disk: Disk) => (slot: number) => slot < end && owners[slot] === disk.number
    return {
      pages: pages.map((page, i) => ({ page, has: hasOf(online[i] as Disk) })),
      next: end < SLOTS ? end : undefined
    }
  }
}

function bySlot(a: { key: BlockKey }, b: { key: BlockKey }): number {
  return slotOf(a.key) - slotOf(b.key)
}
