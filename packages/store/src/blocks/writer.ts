/**
 * The store's single writer, with pipelined group commit. It plans operations against the index, writes them
 * in groups and syncs; only then is the index updated (`index-updater.ts`) and the caller answered. The next
 * group is written during a sync, so concurrent callers share syncs, and so does a backlog of large writes. A
 * failed sync is final: nothing more is written, and all unanswered calls are rejected.
 */
import { type BlockKey, CairnError } from '@cairn/core'
import { newSegment, type SegmentRow } from '../catalog/catalog.ts'
import type { Row } from '../catalog/row.ts'
import { diskFullError, fullError, storeError } from '../segments/disk-errors.ts'
import { ALIGN_BYTES, segmentPage } from '../segments/format.ts'
import { type Purpose, SEGMENT_KEYS_MAX } from '../segments/free-space.ts'
import type { Position } from '../segments/record.ts'
import { findCorrupt, throwMismatch } from '../segments/verify.ts'
import { CommitGroup, effectBytes, payloadBytes } from './commit-group.ts'
import { IndexUpdater, type IndexUpdaterContext, type WrittenGroup } from './index-updater.ts'
import { type Effect, effectOf, isUnverified, type Op, split, type Unverified } from './operations.ts'
import { WriteFailure } from './write-failure.ts'

/** Maximum unsynced bytes: six groups. More gave no measurable gain. */
const UNSYNCED_BYTES_MAX = 16 * 1024 * 1024
/**
 * While large writes are queued, this many bytes share a sync. On a spinning disk a sync costs two seeks, the
 * time of 2.4 MB. It is half of a peer's window, so that the peer can send the other half meanwhile.
 */
const SHARED_SYNC_BYTES = 8 * 1024 * 1024
/** A round that writes less is synced at once, because small writes are sensitive to latency. */
const LARGE_ROUND_BYTES = 1024 * 1024
/** Operations planned per round. */
const ROUND_OPS_MAX = 512
const ROUND_BYTES_MAX = 2.5 * 1024 * 1024
/** Maximum queued calls. Further calls are rejected with BUSY. */
const QUEUE_MAX = 65_536

interface Job {
  ops: readonly Op[]
  urgent: boolean
  /** It may use the space reserved for deletes. */
  reserve?: boolean
  /** Seal the active segment, even if it is short. */
  seal: boolean
  resolve: () => void
  reject: (error: unknown) => void
  /** Number of its groups that are not yet in the index. */
  pendingGroups: number
  /** All its effects have been assigned to groups. */
  planned: boolean
  /** It writes only tombstones, which even a full store accepts, because they lead to free space. */
  onlyTombstones: boolean
  /** It writes no block. */
  onlyClaims: boolean
  retried: boolean
}

interface Written extends WrittenGroup {
  number: number
  jobs: ReadonlySet<Job>
}

export class Writer {
  readonly #context: IndexUpdaterContext
  readonly #failure = new WriteFailure()
  readonly #indexing: IndexUpdater
  readonly #queue: Job[] = []
  /** Rows that are written but not yet in the index. */
  readonly #overlay = new Map<BlockKey, { row: Row | undefined; number: number }>()
  readonly #written: Written[] = []
  #last: Written | undefined
  #group = new CommitGroup()
  #groupJobs = new Set<Job>()
  #groups = 0
  #position: Position
  #durable: number
  #running: Promise<void> | undefined
  #syncing: Promise<void> | undefined
  /** Another sync must follow the running one. Otherwise the written groups wait for more to share theirs. */
  #isSyncDue = false
  #closing = false

  constructor(context: IndexUpdaterContext) {
    this.#context = context
    this.#position = { ...context.position }
    this.#durable = context.position.offset
    this.#indexing = new IndexUpdater(context, this.#failure)
  }

  get fenced(): boolean {
    return this.#failure.fence !== undefined
  }

  get stuck(): boolean {
    return this.#failure.stuck !== undefined
  }

  get readOnly(): boolean {
    return this.#failure.fence !== undefined || this.#failure.readOnly
  }

  /**
   * Probes whether a full or read-only disk accepts writes again. Peers send no writes that would reveal it.
   */
  async check(): Promise<void> {
    const { freeSpace, files } = this.#context
    const refusal = this.#failure
    // the index updater retries by itself
    if (refusal.fence !== undefined || refusal.stuck !== undefined) return
    if (refusal.readOnly) refusal.readOnly = !(await files.writable())
    // an empty round recreates the ballast
    if (!refusal.readOnly && freeSpace.full) await this.submit([], false)
  }

  /** The active segment, which must not be compacted. */
  get segment(): number {
    return this.#position.segment
  }

  /** Resolves once durable and indexed. A full store accepts only urgent operations and tombstones. */
  submit(ops: readonly Op[], urgent: boolean, reserve = false): Promise<void> {
    return this.#enqueue({ ops, urgent, reserve, seal: false })
  }

  /** Seals the active segment so that it can be compacted, and starts a new one. */
  seal(): Promise<void> {
    return this.#enqueue({ ops: [], urgent: true, seal: true })
  }

  #enqueue(job: Pick<Job, 'ops' | 'urgent' | 'reserve' | 'seal'>): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#closing) throw new RangeError('the store is closed')
      if (this.#failure.fence !== undefined) throw this.#failure.fence
      if (this.#failure.stuck !== undefined && !job.urgent) throw this.#failure.stuck
      if (this.#queue.length >= QUEUE_MAX) {
        throw new CairnError('BUSY', `${QUEUE_MAX} calls are already waiting for the disk`, {
          hint: 'send fewer requests at a time'
        })
      }
      this.#queue.push({
        ...job,
        resolve,
        reject,
        pendingGroups: 0,
        planned: false,
        onlyTombstones: false,
        onlyClaims: false,
        retried: false
      })
      this.#running ??= this.#run()
    })
  }

  /** Updates or drops a segment's index row, and syncs it together with all earlier updates. */
  setSegment(segment: number, change: Partial<SegmentRow> | undefined): Promise<void> {
    return this.#indexing.setSegment(segment, change)
  }

  /** The index updates that write no segment. */
  get derived(): Pick<IndexUpdater, 'saveSummaries' | 'convertSlots'> {
    return this.#indexing
  }

  async close(): Promise<void> {
    this.#closing = true
    this.#indexing.closing()
    await this.#running
    await this.#syncing
    await this.#indexing.settled()
    if (this.#failure.fence !== undefined) return
    const { files } = this.#context
    if (this.#durable < this.#position.offset) await files.sync(this.#position.segment)
    await this.#indexing.close(this.#position)
  }

  async #run(): Promise<void> {
    await undefined // lets calls from the same tick share the first round
    while (this.#queue.length > 0) {
      const round = this.#takeRound()
      const from = this.#position.offset
      try {
        await this.#runRound(round)
      } catch (cause) {
        await this.#roundFailed(round, storeError(cause, 'cannot write'))
      }
      const isBacklog = this.#queue.length > 0 && this.#position.offset - from >= LARGE_ROUND_BYTES
      const waitingBytes = this.#position.offset - (this.#written[0]?.at.offset ?? this.#position.offset)
      if (!isBacklog || waitingBytes >= SHARED_SYNC_BYTES) void this.#syncWritten()
    }
    this.#running = undefined
  }

  #takeRound(): Job[] {
    let ops = 0
    let bytes = 0
    let count = 0
    for (const job of this.#queue) {
      if (count > 0 && (ops >= ROUND_OPS_MAX || bytes >= ROUND_BYTES_MAX)) break
      count++
      ops += job.ops.length
      for (const op of job.ops) if ('bytes' in op) bytes += op.bytes?.length ?? 0
    }
    return this.#queue.splice(0, count)
  }

  async #runRound(round: readonly Job[]): Promise<void> {
    if (this.#failure.fence !== undefined) throw this.#failure.fence
    const { freeSpace, files } = this.#context
    if (round.some(({ urgent, retried }) => !urgent && !retried))
      await files.watchdog.watch(freeSpace.ballast(performance.now()))
    const unverified = round.flatMap(({ ops }) => ops.filter(isUnverified))
    const [rows, corrupt] = await Promise.all([this.#rowsOf(round), findCorrupt(unverified)])
    for (const job of round) await this.#plan(job, rows, corrupt)
    await this.#flush()
  }

  /** The rows of all keys in a round, including writes that are not yet in the index. */
  async #rowsOf(round: readonly Job[]): Promise<Map<BlockKey, Row | undefined>> {
    const rows = new Map<BlockKey, Row | undefined>()
    const unknown = new Set<BlockKey>()
    for (const { ops } of round) {
      for (const { key } of ops) {
        const written = this.#overlay.get(key)
        if (written === undefined) unknown.add(key)
        else rows.set(key, written.row)
      }
    }
    const keys = [...unknown]
    const found = await this.#context.catalog.rows(keys)
    keys.forEach((key, i) => {
      rows.set(key, found[i])
    })
    return rows
  }

  async #plan(
    job: Job,
    rows: Map<BlockKey, Row | undefined>,
    corrupt: ReadonlySet<Unverified>
  ): Promise<void> {
    const planned = new Map<BlockKey, Row | undefined>()
    const effects: Effect[] = []
    let bytes = 0
    try {
      for (const op of job.ops) {
        if (isUnverified(op) && corrupt.has(op)) throwMismatch(op.key, op.bytes)
        const row = planned.has(op.key) ? planned.get(op.key) : rows.get(op.key)
        const effect = effectOf(op, row)
        if (effect === undefined) continue
        effects.push(...split(effect))
        planned.set(op.key, effect.after)
        bytes += effectBytes(effect)
      }
      // Allow for the group's record and padding, a new segment's first page, and the index rows, which are
      // smaller than the record.
      const neededBytes = effects.length === 0 ? 0 : 2 * bytes - payloadBytes(effects) + 4 * ALIGN_BYTES
      job.onlyTombstones = effects.every(isTombstoneOnly)
      job.onlyClaims = effects.every((effect) => effect.bytes === undefined)
      if (neededBytes > 0 && !this.#context.freeSpace.admits(neededBytes, purposeOf(job))) {
        const { diskFull, capacity } = this.#context.freeSpace
        throw diskFull ? diskFullError() : fullError(capacity)
      }
    } catch (cause) {
      job.reject(cause)
      return
    }
    if (job.seal) {
      await this.#flush()
      if (this.#position.offset > ALIGN_BYTES) await this.#roll()
    }
    for (const [key, row] of planned) rows.set(key, row)
    for (const effect of effects) {
      if (!this.#group.fits(effect)) await this.#flush()
      this.#group.add(effect)
      this.#join(job, this.#groupJobs)
    }
    job.planned = true
    if (effects.length === 0) this.#joinLast(job)
  }

  #join(job: Job, jobs: Set<Job>): void {
    if (jobs.has(job)) return
    jobs.add(job)
    job.pendingGroups++
  }

  /** A no-op call may depend on writes that are not durable yet, so it waits for them. */
  #joinLast(job: Job): void {
    if (this.#failure.fence !== undefined)
      job.reject(this.#failure.fence) // the last group's calls were already rejected
    else if (this.#group.effects.length > 0) this.#join(job, this.#groupJobs)
    else if (this.#last !== undefined) this.#join(job, this.#last.jobs as Set<Job>)
    else job.resolve()
  }

  async #flush(): Promise<void> {
    if (this.#group.effects.length === 0) return
    const [group, jobs] = [this.#group, this.#groupJobs]
    const { files, freeSpace, nonce } = this.#context
    await this.#context.requireFormat(group.format)
    if (this.#isSegmentFull(group) || !(await this.#segmentExists())) await this.#roll()
    if (freeSpace.diskFull && !(await files.watchdog.watch(freeSpace.fitsWithoutBallast(group.bytes))))
      throw diskFullError()
    if (this.#unsyncedBytes() > UNSYNCED_BYTES_MAX) await this.#syncWritten()
    if (this.#failure.fence !== undefined) throw this.#failure.fence
    const at = { ...this.#position }
    const { buffers, length } = group.layOut(at, { nonce, durable: this.#durable })
    try {
      await files.append(at.segment, at.offset, buffers)
    } catch (cause) {
      // Remove a partly written group: it would mislead readers until the next group overwrites it.
      await files.truncate(at.segment, at.offset).catch(() => undefined)
      throw cause
    }
    this.#failure.readOnly = false
    this.#group = new CommitGroup()
    this.#groupJobs = new Set()
    this.#position.offset += length
    freeSpace.segments += length
    const number = ++this.#groups
    const written = { number, effects: group.effects, jobs, at, end: { ...this.#position } }
    for (const { key, after } of group.effects) this.#overlay.set(key, { row: after, number })
    this.#written.push(written)
    this.#last = written
  }

  #isSegmentFull(next: CommitGroup): boolean {
    const { segments, freeSpace } = this.#context
    const { segment, offset } = this.#position
    if ((segments.get(segment)?.keys ?? 0) >= SEGMENT_KEYS_MAX) return true
    return offset > ALIGN_BYTES && offset + next.bytes > freeSpace.segmentBytesMax
  }

  /** Checks that the segment file still exists: a write to an unlinked file succeeds but is not durable. */
  async #segmentExists(): Promise<boolean> {
    const { segment, offset } = this.#position
    return (await this.#context.files.check(segment, { size: offset, sealed: false })) === undefined
  }

  #unsyncedBytes(): number {
    return this.#position.offset - this.#durable
  }

  /** Rejects the unwritten calls of a failed round. Calls that free space are retried once. */
  async #roundFailed(round: readonly Job[], error: CairnError): Promise<void> {
    const { freeSpace, files } = this.#context
    const failed = round.filter((job) => !job.planned || this.#groupJobs.has(job))
    this.#group = new CommitGroup()
    this.#groupJobs = new Set()
    if (error.code === 'DISK_FAILED') this.#failure.end(error)
    if (error.code === 'READ_ONLY') this.#failure.readOnly = true
    const mayRetry = error.code === 'FULL' && (await freeSpace.release(files.directory).catch(() => false))
    for (const job of failed.reverse()) {
      if (mayRetry && !['store', 'claim'].includes(purposeOf(job)) && !job.retried)
        this.#queue.unshift({ ...job, pendingGroups: 0, planned: false, retried: true })
      else job.reject(error)
    }
  }

  /** Starts to sync the written groups. Resolves when none is left. */
  #syncWritten(): Promise<void> | undefined {
    this.#isSyncDue = this.#written.length > 0
    if (this.#isSyncDue) this.#syncing ??= this.#sync()
    return this.#syncing
  }

  async #sync(): Promise<void> {
    while (this.#isSyncDue) {
      this.#isSyncDue = false
      const batch = this.#written.splice(0)
      const end = batch.at(-1)?.end as Position
      try {
        // An earlier failed sync may have dropped these bytes too, and another sync would not report it.
        if (this.#failure.fence === undefined) await this.#context.files.sync(end.segment)
        this.#durable = end.offset
      } catch (cause) {
        this.#failure.end(storeError(cause, 'cannot sync'))
      }
      this.#indexing.enqueue(batch, {
        done: () => this.#onIndexed(batch),
        refused: (error) => this.#reject(batch, error)
      })
    }
    this.#syncing = undefined
  }

  #reject(batch: readonly Written[], error: unknown): void {
    for (const { jobs } of batch) for (const job of jobs) job.reject(error)
  }

  /** Stops all writes because the store's files are gone. */
  end(cause: CairnError): void {
    this.#failure.end(cause)
    const { totals, freeSpace } = this.#context
    Object.assign(totals, { blocks: 0, bytes: 0 }, totals.savedBytes && { savedBytes: 0 })
    freeSpace.segments = 0
  }

  /** Completes the calls of a batch that is now in the index. */
  #onIndexed(batch: readonly Written[]): void {
    const last = batch.at(-1) as Written
    for (const { effects } of batch) {
      for (const { key } of effects) {
        const number = this.#overlay.get(key)?.number ?? Number.POSITIVE_INFINITY
        if (number <= last.number) this.#overlay.delete(key)
      }
    }
    if (this.#last === last) this.#last = undefined
    for (const { jobs } of batch) {
      for (const job of jobs) if (--job.pendingGroups === 0 && job.planned) job.resolve()
    }
  }

  /** Seals the active segment and starts the next. The index is synced with its first group. */
  async #roll(): Promise<void> {
    const { files, segments, freeSpace, nonce } = this.#context
    await this.#syncWritten()
    await this.#indexing.settled()
    if (this.#failure.fence !== undefined) throw this.#failure.fence
    // A rejected group may be on disk in full, and would be replayed after a crash.
    await files.truncate(this.#position.segment, this.#position.offset)
    const segment = this.#position.segment + 1
    await files.create(segment, segmentPage(nonce, segment))
    freeSpace.segments += ALIGN_BYTES
    ;(segments.get(this.#position.segment) as SegmentRow).sealed = true
    segments.set(segment, newSegment())
    this.#indexing.rolled(this.#position.segment, segment)
    this.#position = { segment, offset: ALIGN_BYTES }
    this.#durable = 0 // the page is synced with the first group
  }
}

function isTombstoneOnly({ bytes, claims }: Effect): boolean {
  return bytes === undefined && claims.every(({ claim }) => !claim.live)
}

function purposeOf({ urgent, onlyTombstones, onlyClaims, reserve }: Job): Purpose {
  if (urgent) return 'free'
  if (onlyTombstones) return 'end'
  if (reserve) return 'delete'
  return onlyClaims ? 'claim' : 'store'
}
