/**
 * The store on a disk: segments, an index, one writer, and two jobs in the background. This file puts them
 * together, opens and closes them, and counts.
 */

import { rm, writeFile } from 'node:fs/promises'
import type { ScrubStatus, Usage } from '@cairn/blocks'
import { type BlockKey, CairnError, type HeldClaim, isEnded, isError } from '@cairn/core'
import { createCallOrder } from './blocks/call-order.ts'
import { mirroredPage } from './blocks/mirror-listing.ts'
import { type Op, putOp, seconds } from './blocks/operations.ts'
import { type Prove, Reader } from './blocks/reader.ts'
import { Writer } from './blocks/writer.ts'
import type { Catalog, SegmentRow } from './catalog/catalog.ts'
import { SlotChanges } from './catalog/slot-changes.ts'
import { slotSource } from './catalog/slot-source.ts'
import type { Totals } from './catalog/space-accounting.ts'
import { collectedPage, endedPage } from './catalog/tombstone-listing.ts'
import type {
  BlockHead,
  BlockStat,
  EndedOptions,
  EndedPage,
  EndedTotal,
  Entry,
  HeldBlock,
  KnownBlock,
  KnownCopy,
  KnownHead,
  ListOptions,
  MirroredOptions,
  MirroredPage,
  SlotSummary,
  Store,
  StoreOptions
} from './contract/store.ts'
import { Background, COMPACT_BYTES_PER_SECOND, type ScrubOptions } from './maintenance/background.ts'
import { inUseMark, type Recovered, rebuildMark } from './maintenance/recover.ts'
import type { ScrubReport } from './maintenance/scrub.ts'
import { unite } from './memory/ledger.ts'
import type { Files } from './segments/files.ts'
import { adopt, type Identity, type Known } from './segments/identity.ts'
import type { Position } from './segments/record.ts'
import type { Room } from './segments/room.ts'
import { verifyLong } from './segments/verify.ts'

/** Blocks that one call deletes in one go. */
const DELETE_OPS = 512
/** Ends of claims written in one go: 80 KB with their proofs, which the smallest store has room for. */
const END_OPS = 64

export interface DiskOptions extends StoreOptions {
  directory: string
  /** A block whose file was lost while the store ran was written again from what was left. */
  onSaved?: (key: BlockKey) => void
  /** Something failed in the background, where nobody waits: compaction, the scrub, or the disk itself. */
  onError?: (error: CairnError) => void
  /** A block whose claim has lost its proof is kept under the one that this gives; without one it is lost. */
  prove?: Prove
  /** Bytes a second that compaction may write while there is room enough. */
  compactBytesPerSecond?: number
  /** Gives the memory that a block is read into, for callers that use memory again. New memory by default. */
  memory?: (length: number) => Uint8Array
}

interface Parts {
  options: DiskOptions
  room: Room
  files: Files
  known: Known
  recovered: Recovered
  position: Position
}

export class DiskStore implements Store {
  #identity: Identity
  #copied: boolean
  /** There was no store in the directory before. */
  readonly created: boolean
  readonly #directory: string
  readonly #files: Files
  readonly #catalog: Catalog
  readonly #room: Room
  readonly #totals: Totals
  readonly #segments: Map<number, SegmentRow>
  readonly #changes = new SlotChanges({ sweep: true })
  readonly #order = createCallOrder()
  readonly #writer: Writer
  readonly #reader: Reader
  readonly #background: Background
  readonly #nowMs: () => number
  readonly #openedMs: number
  #closed: Promise<void> | undefined

  constructor({ options, room, files, known, recovered, position }: Parts) {
    const { catalog, segments, totals } = recovered
    const nonce = Buffer.from(known.identity.nonce, 'hex')
    this.#identity = known.identity
    this.#copied = known.copied
    this.created = known.created
    this.#directory = options.directory
    this.#files = files
    this.#catalog = catalog
    this.#room = room
    this.#totals = totals
    this.#segments = segments
    this.#nowMs = options.nowMs ?? Date.now
    this.#openedMs = this.#nowMs()
    const changes = this.#changes
    this.#writer = new Writer({ files, catalog, nonce, segments, totals, room, changes, position })
    const write = (ops: readonly Op[]): Promise<void> => this.#writer.submit(ops, true)
    const { onLost = () => undefined, onError = () => undefined, memory = Buffer.allocUnsafeSlow } = options
    const { onSaved = () => undefined } = options
    this.#reader = new Reader({ files, catalog, write, onLost, memory, prove: options.prove })
    const [writer, reader] = [this.#writer, this.#reader]
    const { compactBytesPerSecond = COMPACT_BYTES_PER_SECOND } = options
    const parts = { files, catalog, writer, reader, room, segments, nonce, compactBytesPerSecond }
    this.#background = new Background({
      ...parts,
      nowMs: Date.now,
      onSaved,
      onError: (error) => onError(this.#noticed(error)),
      onGone: (error) => {
        this.#countNothing(error)
        onError(error)
      }
    })
  }

  /** Names this store. Its nonce must not leave the directory. */
  get identity(): Readonly<Identity> {
    return this.#identity
  }

  /** The directory was copied or restored, so another one may be in use with the same identity. */
  get copied(): boolean {
    return this.#copied
  }

  /** From now on reads find nothing, and all slots count as changed. Other members replace the copies. */
  #countNothing(error: CairnError): void {
    this.#catalog.lose()
    this.#writer.end(error)
    this.#segments.clear()
    this.#changes.markAll()
  }

  async start({ orphans, losses }: Recovered): Promise<void> {
    await this.#measure()
    await this.#room.ballast(performance.now())
    this.#room.opening = true
    await this.#background.mend(losses)
    if (losses.length > 0) await this.#measure()
    if (orphans) await this.#deleteOrphans()
    this.#room.opening = false
    this.#background.start()
  }

  /** Deletes live claims whose block is lost. They come back with the block from another holder. */
  async #deleteOrphans(): Promise<void> {
    let ops: Op[] = []
    for await (const [key, { block, claims }] of this.#catalog.all()) {
      if (block !== undefined || isEnded(claims)) continue
      ops.push({ type: 'delete', key })
      if (ops.length < DELETE_OPS) continue
      await this.#writer.submit(ops, true)
      ops = []
    }
    await this.#writer.submit(ops, true)
  }

  async #measure(): Promise<void> {
    let bytes = 0
    for (const size of (await this.#files.list()).values()) bytes += size
    this.#room.segments = bytes
    this.#room.indexMeasured(await this.#catalog.diskBytes())
  }

  /** Gives up the room that is held back, for others on a full disk. Later writes take it again. */
  async giveRoom(): Promise<void> {
    await this.#room.release(this.#directory)
  }

  async put(entries: readonly Entry[], absent?: Set<BlockKey>): Promise<void> {
    this.#usable()
    const united = unite(entries)
    const keys = united.map(({ key }) => key)
    const nowMs = this.#nowMs()
    const ops = united.map((entry) => putOp(entry, seconds(nowMs - (entry.endedForMs ?? 0)), absent))
    const submit = async (): Promise<void> => {
      const damaged = this.#reader.damaged(keys)
      await this.#submit([...damaged, ...ops], united)
      this.#reader.lost(damaged)
    }
    try {
      await this.#order.run(keys, verifyLong(united), submit)
    } catch (cause) {
      if (CairnError.is(cause, 'FULL')) this.#background.wake()
      throw this.#noticed(cause)
    }
  }

  /** Submits everything or nothing. If the entries only end claims, a full store takes as many as it can. */
  async #submit(ops: readonly Op[], entries: readonly Entry[]): Promise<void> {
    const areEnds = entries.every(({ bytes, claims }) => bytes === undefined && isEnded(claims))
    if (!areEnds) return await this.#writer.submit(ops, false)
    const calls: Promise<void>[] = []
    for (let i = 0; i < ops.length; i += END_OPS) {
      calls.push(this.#writer.submit(ops.slice(i, i + END_OPS), false))
    }
    for (const call of await Promise.allSettled(calls)) if (call.status === 'rejected') throw call.reason
  }

  async get(key: BlockKey): Promise<Uint8Array | undefined> {
    return this.#call(() => this.#reader.get(key))
  }

  /** As `get` for each key, in their order, read in the disk's. */
  async getMany(keys: readonly BlockKey[], asTheyAre = false): Promise<(Uint8Array | undefined)[]> {
    return this.#call(() => this.#reader.getMany(keys, asTheyAre))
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
    return this.#call(() => this.#reader.heads(keys))
  }

  async known(key: BlockKey): Promise<KnownBlock | undefined> {
    return this.#call(() => this.#reader.known(key))
  }

  async knownMany(keys: readonly BlockKey[]): Promise<(KnownBlock | undefined)[]> {
    return this.#call(() => this.#reader.knownMany(keys))
  }

  async knownHeads(keys: readonly BlockKey[]): Promise<(KnownHead | undefined)[]> {
    return this.#call(() => this.#reader.knownHeads(keys))
  }

  async ended(options: EndedOptions): Promise<EndedPage> {
    const nowMs = this.#nowMs()
    const endedForMs = ({ endedAtS }: { endedAtS?: number }): number =>
      Math.max(0, nowMs - (endedAtS === undefined ? this.#openedMs : endedAtS * 1_000))
    const where = { catalog: this.#catalog, endedForMs }
    return this.#call(() =>
      options.collected ? collectedPage(where, options) : endedPage(where, this.#changes.endedSlots(options))
    )
  }

  endedTotal(): EndedTotal {
    this.#usable()
    return this.#changes.endedTotal
  }

  async list(slot: number, { after, limit }: ListOptions): Promise<BlockHead[]> {
    return this.#call(() => this.#reader.list(this.#catalog.slot(slot, after), limit))
  }

  async lists(slots: readonly number[], limit: number): Promise<Map<number, BlockHead[]>> {
    return this.#call(() => this.#reader.lists(slots, limit))
  }

  /** Every block held, by hash and then by key. */
  async *keys(): AsyncGenerator<BlockKey> {
    this.#usable()
    for await (const [key, { block }] of this.#catalog.all()) if (block !== undefined) yield key
  }

  async delete(keys: readonly BlockKey[]): Promise<void> {
    await this.#delete([...new Set(keys)].map((key) => ({ type: 'delete', key })))
  }

  async letGo(copies: readonly KnownCopy[]): Promise<void> {
    await this.#delete(copies.map(({ key, claims }) => ({ type: 'let-go', key, claims })))
  }

  async collect(copies: readonly KnownCopy[]): Promise<void> {
    const others = new Set<KnownCopy>()
    await this.#delete(copies.map(({ key, claims }) => ({ type: 'leave', key, claims, others })))
    if (others.size > 0) await this.#delete(await this.#call(() => this.#reader.collecting([...others])))
  }

  async forget(copies: readonly KnownCopy[]): Promise<void> {
    this.#usable()
    const ops: Op[] = []
    for (const { key, claims } of copies) {
      const op = await this.#call(() => this.#reader.forgotten(key, claims))
      if (op !== undefined) ops.push(op)
    }
    await this.#delete(ops)
  }

  async mirroredSizes(keys: readonly BlockKey[], claimant: string): Promise<(number | undefined)[]> {
    return this.#call(() => this.#reader.mirroredSizes(keys, claimant))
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
      const some = ops.slice(i, i + DELETE_OPS)
      const keys = some.map(({ key }) => key)
      calls.push(this.#order.run(keys, undefined, () => this.#writer.submit(some, true)))
    }
    await this.#call(() => Promise.all(calls))
    this.#background.wake()
  }

  async changes(limit: number): Promise<SlotSummary[]> {
    return this.#call(() => this.#changes.take(limit, slotSource(this.#catalog)))
  }

  usage(): Usage {
    const { used, capacity, full } = this.#room
    const { stuck, readOnly } = this.#writer
    return { ...this.#totals, diskBytes: used, capacity, full: full || (stuck && !readOnly), readOnly }
  }

  scrubStatus(): ScrubStatus {
    return this.#background.scrubStatus()
  }

  /** Reads and verifies everything now, as fast as possible. @throws the signal's reason, UNREACHABLE */
  async scrubNow(options: ScrubOptions = {}): Promise<ScrubReport> {
    return this.#call(() => this.#background.scrubNow(options))
  }

  /** Compacts as much as is worth it, without minding the budget. */
  async compactNow(): Promise<void> {
    await this.#call(() => this.#background.compactNow())
  }

  /**
   * Makes a copied directory a store of its own, with another id. The next opening finds nothing odd. The
   * original's disk was verified, and not this one, so everything has to be read again.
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
      await this.#catalog.close()
      await this.#files.close()
    }
    // Without it the next opening is faster.
    await rm(inUseMark(this.#directory), { force: true }).catch(() => undefined)
  }

  #usable(): void {
    if (this.#closed !== undefined) throw new RangeError('the store is closed')
  }

  /** What every call does around its work. @throws RangeError when the store is closed */
  async #call<T>(work: () => Promise<T>): Promise<T> {
    this.#usable()
    try {
      return await work()
    } catch (cause) {
      throw this.#noticed(cause)
    }
  }

  /** Has a damaged index made again at the next opening. It may be why nothing is written any more. */
  #noticed<T>(error: T): T {
    for (let cause: unknown = error; isError(cause); cause = cause.cause) {
      if (!CairnError.is(cause, 'STORE_DAMAGED')) continue
      // if it fails, the next call tries again
      writeFile(rebuildMark(this.#directory), '').catch(() => undefined)
    }
    return error
  }
}
