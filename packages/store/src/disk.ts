/**
 * The disk store: a log-structured `Store` composed of segments, an index, a single writer, a reader and
 * background maintenance.
 */

import { rm, writeFile } from 'node:fs/promises'
import type { ScrubStatus, Usage } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  type HeldClaim,
  isError,
  isUnclaimed,
  type KeyRange,
  type PeerId
} from '@cairn/core'
import { createCallOrder } from './blocks/call-order.ts'
import { HeadReader } from './blocks/head-reader.ts'
import { mirroredPage } from './blocks/mirror-listing.ts'
import { type Op, putOp, seconds } from './blocks/operations.ts'
import { Reader } from './blocks/reader.ts'
import { toStoredForm } from './blocks/stored-form.ts'
import { Writer } from './blocks/writer.ts'
import type { Catalog, SegmentRow } from './catalog/catalog.ts'
import { SlotChanges } from './catalog/slot-changes.ts'
import { slotSource } from './catalog/slot-source.ts'
import type { Totals } from './catalog/space-accounting.ts'
import { collectedPage, unclaimedPage } from './catalog/tombstone-listing.ts'
import { unite, withoutSignatures } from './contract/claims.ts'
import type {
  BlockHead,
  BlockStat,
  Entry,
  HeldBlock,
  KnownBlock,
  KnownCopy,
  KnownHead,
  ListOptions,
  MirroredOptions,
  MirroredPage,
  SlotSummary,
  SummaryOptions,
  UnclaimedOptions,
  UnclaimedPage,
  UnclaimedTotal
} from './contract/store.ts'
import type { DiskOptions } from './disk-options.ts'
import {
  claimEntries,
  type Occupancy,
  occupancyOf,
  type RowSize,
  rowsIn,
  type Volume
} from './disks/volume.ts'
import { Background, COMPACT_BYTES_PER_SECOND, type ScrubOptions } from './maintenance/background.ts'
import { reclaimableBytesOf } from './maintenance/compact.ts'
import { DELETE_OPS, deleteOrphans } from './maintenance/orphans.ts'
import { inUsePath, type Recovered, rebuildFlagPath } from './maintenance/recover.ts'
import type { ScrubReport } from './maintenance/scrub.ts'
import { convertClaims } from './migrations/claim-conversion.ts'
import { Conversion } from './migrations/index-conversion.ts'
import type { Files } from './segments/files.ts'
import type { FreeSpace } from './segments/free-space.ts'
import { adopt, type Identity, type OpenedIdentity, writeIdentity } from './segments/identity.ts'
import type { Position } from './segments/record.ts'

/** Tombstones per writer call: 80 KB with their proofs, which fits into the smallest store's reserve. */
const END_OPS = 64

interface Parts {
  options: DiskOptions
  freeSpace: FreeSpace
  files: Files
  known: OpenedIdentity
  recovered: Recovered
  position: Position
}

export class DiskStore implements Volume {
  #identity: Identity
  #copied: boolean
  /** The directory contained no store before. */
  readonly created: boolean
  readonly #directory: string
  readonly #files: Files
  readonly #catalog: Catalog
  readonly #freeSpace: FreeSpace
  readonly #totals: Totals
  readonly #segments: Map<number, SegmentRow>
  readonly #changes: SlotChanges
  readonly #conversion: Conversion
  readonly #order = createCallOrder()
  readonly #writer: Writer
  readonly #reader: Reader
  readonly #heads: HeadReader
  readonly #background: Background
  readonly #isCompressing: DiskOptions['isCompressing']
  readonly #unsignedOwner: () => PeerId | undefined
  readonly #nowMs: () => number
  readonly #openedMs: number
  #closed: Promise<void> | undefined

  constructor({ options, freeSpace, files, known, recovered, position }: Parts) {
    const { catalog, segments, totals } = recovered
    const nonce = Buffer.from(known.identity.nonce, 'hex')
    this.#identity = known.identity
    this.#copied = known.copied
    this.created = known.created
    this.#directory = options.directory
    this.#files = files
    this.#catalog = catalog
    this.#freeSpace = freeSpace
    this.#totals = totals
    this.#segments = segments
    this.#isCompressing = options.isCompressing
    this.#nowMs = options.nowMs ?? Date.now
    this.#openedMs = this.#nowMs()
    const changes = new SlotChanges(slotSource(catalog))
    this.#changes = changes
    const requireFormat = (format: number) =>
      format > this.#identity.oldest ? this.#raiseFormat(format) : undefined
    this.#writer = new Writer({
      files,
      catalog,
      nonce,
      segments,
      totals,
      freeSpace,
      changes,
      position,
      requireFormat
    })
    catalog.watchdog = files.watchdog
    // The caller of a rejected put reuses its bytes. The next open verifies what was being written.
    files.watchdog.onHang((error) => this.#writer.end(error))
    const write = (ops: readonly Op[]): Promise<void> => this.#writer.submit(ops, true)
    const { onLost = () => undefined, onError = () => undefined, memory = Buffer.allocUnsafeSlow } = options
    const { onSaved = () => undefined } = options
    const unsignedOwner = () => options.unsignedOwner?.(this.#identity.oldest > 1)
    this.#unsignedOwner = unsignedOwner
    this.#reader = new Reader({ files, catalog, write, onLost, memory, prove: options.prove, unsignedOwner })
    const [writer, reader] = [this.#writer, this.#reader]
    this.#heads = new HeadReader(catalog, (key) => reader.isLost(key))
    this.#conversion = new Conversion(catalog.slotIndex, writer, (error) => onError(this.#noticed(error)))
    const { compactBytesPerSecond = COMPACT_BYTES_PER_SECOND } = options
    const parts = { files, catalog, writer, reader, freeSpace, segments, nonce, compactBytesPerSecond }
    this.#background = new Background({
      ...parts,
      nowMs: Date.now,
      isCompressing: () => this.#isCompressing?.() === true,
      requestedAtMs: options.requestedAtMs ?? (() => Number.NEGATIVE_INFINITY),
      migrateOne: (context) => convertClaims(context, unsignedOwner()),
      onSaved,
      onError: (error) => onError(this.#noticed(error)),
      onGone: (error) => {
        this.#countNothing(error)
        if (!options.onGone?.(error)) onError(error)
      }
    })
  }

  /** The store's identity. Its nonce must not leave the directory. */
  get identity(): Readonly<Identity> {
    return this.#identity
  }

  /** The directory was copied or restored, so another store may be running with the same identity. */
  get copied(): boolean {
    return this.#copied
  }

  async #raiseFormat(oldest: number): Promise<void> {
    const writing = writeIdentity(this.#directory, { ...this.#identity, oldest }, this.#copied)
    this.#identity = await this.#files.watchdog.watch(writing)
  }

  /** Makes the store appear empty and marks all slots as changed, so that other nodes repair its replicas. */
  #countNothing(error: CairnError): void {
    this.#catalog.lose()
    this.#writer.end(error)
    this.#segments.clear()
    this.#changes.flagAll()
  }

  async start({ orphans, losses }: Recovered): Promise<void> {
    await this.#measure()
    await this.#freeSpace.ballast(performance.now())
    await this.#background.salvage(losses)
    if (losses.length > 0) await this.#measure()
    if (orphans) await deleteOrphans(this.#catalog, this.#writer)
    this.#freeSpace.opened([...this.#segments.values()].reduce((most, { size }) => Math.max(most, size), 0))
    this.#background.start()
    this.#conversion.resume()
  }

  async #measure(): Promise<void> {
    let bytes = 0
    for (const size of (await this.#files.list()).values()) bytes += size
    this.#freeSpace.segments = bytes
    this.#freeSpace.indexMeasured(await this.#catalog.diskBytes())
  }

  /** Releases the ballast for other writers on a full disk. Later writes recreate it. */
  async releaseBallast(): Promise<void> {
    await this.#freeSpace.release(this.#directory)
  }

  async put(entries: readonly Entry[], absent?: Set<BlockKey>): Promise<void> {
    this.#usable()
    const owner = this.#unsignedOwner()
    const united = unite(entries).map((entry) => withoutSignatures(entry, owner))
    const keys = united.map(({ key }) => key)
    const nowMs = this.#nowMs()
    const prepare = () => toStoredForm(united, this.#isCompressing?.() === true)
    const submit = async (): Promise<void> => {
      const ops = united.map((entry) => putOp(entry, seconds(nowMs - (entry.endedForMs ?? 0)), absent))
      const damaged = this.#reader.damaged(keys)
      await this.#submit([...damaged, ...ops], united)
      this.#reader.lost(damaged)
    }
    try {
      await this.#files.watchdog.guard(() => this.#order.run(keys, prepare(), submit))
      this.#background.onPut()
    } catch (cause) {
      if (CairnError.is(cause, 'FULL')) this.#background.wake()
      throw this.#noticed(cause)
    }
  }

  /** Submits all operations or none. If they are all tombstones, a full store writes as many as fit. */
  async #submit(ops: readonly Op[], entries: readonly Entry[]): Promise<void> {
    const areEnds = entries.every(({ bytes, claims }) => bytes === undefined && isUnclaimed(claims))
    if (!areEnds)
      return await this.#writer.submit(
        ops,
        false,
        entries.every(({ reserve }) => reserve)
      )
    const calls: Promise<void>[] = []
    for (let i = 0; i < ops.length; i += END_OPS) {
      calls.push(this.#writer.submit(ops.slice(i, i + END_OPS), false))
    }
    for (const call of await Promise.allSettled(calls)) if (call.status === 'rejected') throw call.reason
  }

  async get(key: BlockKey): Promise<Uint8Array | undefined> {
    return this.#call(() => this.#reader.get(key))
  }

  /** Batched `get`: reads in disk order, and returns results in key order. */
  async getMany(keys: readonly BlockKey[], unverified = false): Promise<(Uint8Array | undefined)[]> {
    return this.#call(() => this.#reader.getMany(keys, unverified))
  }

  async stat(key: BlockKey): Promise<BlockStat | undefined> {
    return this.#call(() => this.#reader.stat(key))
  }

  async verified(key: BlockKey): Promise<BlockStat | undefined> {
    return this.#call(() => this.#reader.verified(key, (segment) => this.#background.isScrubbed(segment)))
  }

  async read(keys: readonly BlockKey[]): Promise<(HeldBlock | undefined)[]> {
    return this.#call(() => this.#reader.read(keys))
  }

  async heads(keys: readonly BlockKey[]): Promise<(BlockHead | undefined)[]> {
    return this.#call(() => this.#heads.heads(keys))
  }

  async known(key: BlockKey): Promise<KnownBlock | undefined> {
    return this.#call(() => this.#reader.known(key))
  }

  async knownMany(keys: readonly BlockKey[]): Promise<(KnownBlock | undefined)[]> {
    return this.#call(() => this.#reader.knownMany(keys))
  }

  async knownHeads(keys: readonly BlockKey[]): Promise<(KnownHead | undefined)[]> {
    return this.#call(() => this.#heads.knownHeads(keys))
  }

  async ended(options: UnclaimedOptions): Promise<UnclaimedPage> {
    const nowMs = this.#nowMs()
    const tombstoneAgeMs = ({ tombstonedAtS }: { tombstonedAtS?: number }): number =>
      Math.max(0, nowMs - (tombstonedAtS === undefined ? this.#openedMs : tombstonedAtS * 1_000))
    const where = { catalog: this.#catalog, tombstoneAgeMs }
    return this.#call(() => (options.collected ? collectedPage : unclaimedPage)(where, options))
  }

  endedTotal(): UnclaimedTotal {
    this.#usable()
    return this.#catalog.slotIndex.unclaimed.total
  }

  async list(slot: number, { after, limit }: ListOptions): Promise<BlockHead[]> {
    return this.#call(() => this.#heads.list(this.#catalog.slot(slot, after), limit))
  }

  async lists(slots: readonly number[], limit: number): Promise<Map<number, BlockHead[]>> {
    return this.#call(() => this.#heads.lists(slots, limit))
  }

  async listRanges(ranges: readonly KeyRange[], limit: number): Promise<BlockHead[][]> {
    return this.#call(() => this.#heads.listRanges(ranges, limit))
  }

  /** The keys of all held blocks, by hash function and then by key. */
  async *keys(): AsyncGenerator<BlockKey> {
    this.#usable()
    for await (const [key, { block }] of this.#catalog.all()) if (block !== undefined) yield key
  }

  async delete(keys: readonly BlockKey[]): Promise<void> {
    await this.#delete([...new Set(keys)].map((key) => ({ type: 'delete', key })))
  }

  async letGo(copies: readonly KnownCopy[]): Promise<void> {
    await this.#delete(copies.map(({ key, claims }) => ({ type: 'trim', key, claims })))
  }

  async collect(copies: readonly KnownCopy[]): Promise<void> {
    const others = new Set<KnownCopy>()
    await this.#delete(copies.map(({ key, claims }) => ({ type: 'leave', key, claims, others })))
    if (others.size > 0) await this.#delete(await this.#call(() => this.#reader.collectOps([...others])))
  }

  async forget(copies: readonly KnownCopy[]): Promise<void> {
    this.#usable()
    const ops: Op[] = []
    for (const { key, claims } of copies) {
      const op = await this.#call(() => this.#reader.forgetOp(key, claims))
      if (op !== undefined) ops.push(op)
    }
    await this.#delete(ops)
  }

  async mirroredSizes(keys: readonly BlockKey[], claimant: string): Promise<(number | undefined)[]> {
    return this.#call(() => this.#heads.mirroredSizes(keys, claimant))
  }

  async listMirrored(options: MirroredOptions): Promise<MirroredPage> {
    return this.#call(() => mirroredPage(this.#catalog, options))
  }

  async unmirror(entries: readonly { key: BlockKey; claim: HeldClaim }[]): Promise<void> {
    await this.#delete(entries.map(({ key, claim }) => ({ type: 'unmirror', key, claim })))
  }

  async #delete(ops: readonly Op[]): Promise<void> {
    this.#usable()
    const calls: Promise<void>[] = []
    for (let i = 0; i < ops.length; i += DELETE_OPS) {
      const batch = ops.slice(i, i + DELETE_OPS)
      const keys = batch.map(({ key }) => key)
      calls.push(this.#order.run(keys, undefined, () => this.#writer.submit(batch, true)))
    }
    await this.#call(() => Promise.all(calls))
    this.#background.wake()
  }

  get upgrading(): Promise<void> | undefined {
    return this.#catalog.hasSummaries ? this.#conversion.running : undefined
  }

  async changes(limit: number, options?: SummaryOptions): Promise<SlotSummary[]> {
    this.#usable()
    this.#conversion.resume(options?.secret)
    const summaries = await this.#call(() => this.#changes.take(limit, options))
    this.#writer.derived.saveSummaries()
    return summaries
  }

  async occupancy(fromSlot: number): Promise<Occupancy> {
    return this.#call(() => occupancyOf(this.#catalog, fromSlot))
  }

  async rowsIn(slots: readonly number[]): Promise<RowSize[]> {
    return this.#call(() => rowsIn(this.#catalog, slots))
  }

  async claimEntries(keys: readonly BlockKey[]): Promise<(Entry | undefined)[]> {
    const source = { catalog: this.#catalog, reader: this.#reader, nowMs: this.#nowMs() }
    return this.#call(() => claimEntries(source, keys))
  }

  takeOver(slot: number, reported: number): void {
    this.#changes.takeOver(slot, reported)
    this.#catalog.slotIndex.unclaimed.relist(slot)
  }

  usage(): Usage {
    const { used, capacity, full } = this.#freeSpace
    const { stuck, readOnly } = this.#writer
    const disk = this.#freeSpace.diskFull && !readOnly ? { diskFull: true as const } : {}
    return {
      ...this.#totals,
      ...disk,
      diskBytes: used,
      capacity,
      full: full || (stuck && !readOnly),
      readOnly
    }
  }

  freeBytes(): number {
    return this.#freeSpace.free
  }

  reclaimableBytes(): number {
    return reclaimableBytesOf(this.#segments)
  }

  scrubStatus(): ScrubStatus {
    return this.#background.scrubStatus()
  }

  /** Scrubs the whole store now, without a rate limit. @throws the signal's reason, UNREACHABLE */
  async scrubNow(options: ScrubOptions = {}): Promise<ScrubReport> {
    return this.#call(() => this.#background.scrubNow(options))
  }

  /** Compacts the segments that contain deleted blocks, the active one too. See `Background.purge`. */
  async purge(): Promise<number> {
    return await this.#call(() => this.#background.purge())
  }

  /** Compacts every segment that is worth it, without a rate limit. */
  async compactNow(): Promise<void> {
    await this.#call(() => this.#background.compactNow())
  }

  /**
   * Gives a copied directory its own id, so that it no longer counts as a copy. Resets the scrub state, which
   * described the original's disk.
   */
  async adopt(): Promise<void> {
    this.#usable()
    for (const segment of this.#segments.keys()) await this.#writer.setSegment(segment, { scrubbedAtMs: 0 })
    await this.#catalog.setScrubbed({ segment: 0, offset: 0 })
    this.#identity = await adopt(this.#directory, this.#identity)
    this.#copied = false
  }

  close(): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  async #close(): Promise<void> {
    await this.#background.stop()
    await this.#order.settled()
    try {
      await this.#writer.close()
    } finally {
      await this.#files.watchdog.watch(this.#catalog.close().then(() => this.#files.close()))
    }
    // Removing the marker lets the next open skip the index check.
    await this.#files.watchdog.watch(rm(inUsePath(this.#directory), { force: true })).catch(() => undefined)
  }

  #usable(): void {
    if (this.#closed !== undefined) throw new RangeError('the store is closed')
  }

  /** Common wrapper of all calls. @throws RangeError if the store is closed */
  async #call<T>(work: () => Promise<T>): Promise<T> {
    this.#usable()
    try {
      return await this.#files.watchdog.guard(work)
    } catch (cause) {
      throw this.#noticed(cause)
    }
  }

  /** Schedules an index rebuild for the next open if the error, or one of its causes, is STORE_DAMAGED. */
  #noticed<T>(error: T): T {
    for (let cause: unknown = error; isError(cause); cause = cause.cause) {
      if (!CairnError.is(cause, 'STORE_DAMAGED')) continue
      // if it fails, the next call tries again
      writeFile(rebuildFlagPath(this.#directory), '').catch(() => undefined)
    }
    return error
  }
}
