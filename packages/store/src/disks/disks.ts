/** A node's disks while it runs: the operator's commands, the watch on mounts, status and the scrub. */
import { randomBytes } from 'node:crypto'
import type { DiskState, DiskStatus, ScrubStatus } from '@cairn/blocks'
import { CairnError, sized } from '@cairn/core'
import type { Store } from '../contract/store.ts'
import type { ScrubOptions } from '../maintenance/background.ts'
import type { ScrubReport } from '../maintenance/scrub.ts'
import type { Identity } from '../segments/identity.ts'
import { type AttachContext, attach, type DiskSpec, enlist, examine, findDisk } from './attach.ts'
import { type Disk, DiskRefusal, failed, freeOn, isCrowded, isMountedNow, notMounted } from './disk-set.ts'
import { availableOn, hasStore, mountOf, realPath, writeLabel } from './folders.ts'
import { Mover } from './mover.ts'
import { Router, sum } from './router.ts'
import type { Volume } from './volume.ts'

/** Interval of the check that every disk is mounted, ms. It reads only the kernel's caches. */
const WATCH_MS = 2_000

/** Calls that hang keep their threads, and all disks share the pool. */
const STARVED = 'It may only be waiting for I/O threads that another disk blocks: raise UV_THREADPOOL_SIZE'

export interface DisksContext extends AttachContext {
  onChange(): void
  /** Called with news that is not an error. */
  onNote(text: string): void
}

export class Disks {
  readonly store: Store
  /** An id and a count that no other run of this node has. */
  readonly identity: Pick<Identity, 'id' | 'openings'>
  readonly #context: DisksContext
  readonly #mover: Mover
  readonly #timer: NodeJS.Timeout
  #tail: Promise<unknown> = Promise.resolve()
  #isLooking = false
  #isClosed = false

  constructor(context: DisksContext) {
    const { set, onNote } = context
    this.#context = context
    this.#mover = new Mover(set, ({ record }) =>
      onNote(`the disk ${record.path} is drained and can be removed`)
    )
    this.store = new Router(set, this.#mover, () => this.#close())
    this.identity = this.#stores()[0]?.identity ?? { id: randomBytes(16).toString('hex'), openings: 1 }
    this.#timer = setInterval(() => {
      const isWatched = set.isManaged || set.online().length === 0
      if (isWatched && !this.#isLooking) void this.check()
    }, WATCH_MS).unref()
    void this.#mover.wake({ isUrgent: true })
  }

  #stores(): Volume[] {
    return this.#context.set.disks.flatMap(({ store }) => store ?? [])
  }

  /** The identities of the open stores. */
  get identities(): Pick<Identity, 'id' | 'openings'>[] {
    return this.#stores().map(({ identity }) => identity)
  }

  /** Every store that is open was created by this start. */
  get created(): boolean {
    return this.#stores().length > 0 && this.#stores().every(({ created }) => created)
  }

  /** See `Volume.upgrading`. */
  get upgrading(): Promise<unknown> | undefined {
    const running = this.#stores().flatMap(({ upgrading }) => upgrading ?? [])
    return running.length > 0 ? Promise.all(running) : undefined
  }

  list(): DiskStatus[] {
    return this.#context.set.disks.map((disk) => this.#statusOf(disk))
  }

  #statusOf(disk: Disk): DiskStatus {
    const { store, record, fault } = disk
    const { path, capacity, role } = record
    const { blocks = 0, diskBytes = 0, full, readOnly } = store?.usage() ?? {}
    const status = (state: DiskState, problem?: string): DiskStatus => {
      const moving = this.#mover.isMoving(disk)
      return { path, state, blocks, diskBytes, capacity, moving, ...(problem && { problem }) }
    }
    if (role === 'drained') return status('drained')
    const isOneOfSeveral = this.#context.set.disks.filter(({ watchdog }) => watchdog.error).length > 1
    if (fault?.hang === 'pending' && isOneOfSeveral) return status('failed', `${fault.problem}. ${STARVED}`)
    if (store === undefined) return status(fault?.state ?? 'missing', fault?.problem)
    if (readOnly) return status('read-only', `the disk ${path} rejects writes: check the system log`)
    if (role === 'draining') {
      const stuck = `the other disks lack space for the rest of ${path}: add a disk, or delete data`
      return status('draining', this.#mover.stuck.has(disk) ? stuck : undefined)
    }
    if (isCrowded(disk))
      return status('full', `the file system of ${path} is full: remove other files from it`)
    return status(full ? 'full' : 'ok')
  }

  /**
   * Adds a disk, replaces or revives an offline one, or cancels a drain. The result's `problem` may be a
   * warning about the size.
   * @throws CairnError BAD_CONFIG, DISK_FAILED
   */
  add(spec: DiskSpec): Promise<DiskStatus> {
    return this.#serialize(async () => {
      const context = this.#context
      const { set, node } = context
      await this.#checkMounts()
      let disk = await findDisk(set, spec.path)
      const hang = (set.isManaged ? disk : set.disks[0])?.watchdog.error
      if (hang !== undefined) throw hang
      let problem: string | undefined
      if (disk?.store === undefined) {
        const candidate = await examine(context, spec)
        problem = candidate.warning
        const [first] = set.disks
        if (!set.isManaged && first !== undefined) {
          await writeLabel(first.record.path, { node, disk: first.record.id })
          set.isManaged = true
        }
        disk = await enlist(context, candidate)
        set.edited()
        await attach(context, disk)
        if (disk.fault !== undefined) throw new CairnError('DISK_FAILED', disk.fault.problem)
      } else if (spec.capacity !== undefined && spec.capacity !== disk.record.capacity) {
        throw new CairnError(
          'BAD_CONFIG',
          `${spec.path} is a disk of ${sized(disk.record.capacity)} already`,
          {
            hint: `to change its size, restart the node with --disk ${spec.path}:SIZE`
          }
        )
      }
      disk.record.role = 'active'
      await this.#rebalance()
      return { ...(problem && { problem }), ...this.#statusOf(disk) }
    })
  }

  /**
   * Begins to move a disk's blocks to the other disks. `force` gives up those of an offline disk.
   * @throws CairnError NOT_FOUND, BAD_CONFIG, FULL
   */
  drain(path: string, { force = false }: { force?: boolean | undefined } = {}): Promise<DiskStatus> {
    return this.#serialize(async () => {
      const { set, onChange } = this.#context
      await this.#checkMounts()
      const disk = await findDisk(set, path)
      if (disk === undefined) {
        throw new CairnError('NOT_FOUND', `${path} is not a disk of this node`, {
          hint: 'cairn disk ls lists them'
        })
      }
      if (disk.record.role === 'drained') return this.#statusOf(disk)
      this.#checkDrain(disk, force)
      disk.record.role = disk.store === undefined ? 'drained' : 'draining'
      set.edited()
      await set.save()
      onChange()
      void this.#mover.wake({ isUrgent: true })
      return this.#statusOf(disk)
    })
  }

  #checkDrain(disk: Disk, force: boolean): void {
    const { path } = disk.record
    const others = this.#context.set.accepting().filter((one) => one !== disk)
    if (others.length === 0) {
      throw new CairnError('BAD_CONFIG', `cannot drain ${path}: this node has no other usable disk`, {
        hint: 'add one first: cairn disk add PATH · or retire the whole node: cairn leave'
      })
    }
    if (disk.store === undefined) {
      if (force) return
      throw new CairnError('BAD_CONFIG', `cannot drain ${path}: it is ${disk.fault?.state ?? 'missing'}`, {
        hint:
          'mount it again; or give up its blocks, and lose those that no other node has: ' +
          `cairn disk drain --force ${path}`
      })
    }
    const usage = disk.store.usage()
    const bytes = usage.bytes - (usage.savedBytes ?? 0)
    const free = others.reduce((total, one) => total + freeOn(one), 0)
    if (bytes <= free) return
    throw new CairnError(
      'FULL',
      `cannot drain ${path}: it has ${sized(bytes)}, and the other disks have ${sized(free)} free`,
      {
        hint: 'add a disk first: cairn disk add PATH'
      }
    )
  }

  async #rebalance(): Promise<void> {
    const { set, onChange } = this.#context
    if (!set.isManaged) return onChange()
    set.reassignOrphans()
    set.wantsRebalance = true
    set.unsettle()
    set.edited()
    onChange()
    await set.save()
    void this.#mover.wake({ isUrgent: true })
  }

  /** Drops the disks that are no longer mounted, and opens those that are again. Never rejects. */
  async check(): Promise<void> {
    const { set } = this.#context
    this.#isLooking = true
    try {
      await this.#serialize(async () => {
        await this.#checkMounts()
        for (const disk of set.disks) await this.#revive(disk)
      })
      void this.#mover.wake({ isUrgent: false })
    } catch (cause) {
      if (!this.#isClosed) set.report('cannot check the disks', cause)
    } finally {
      this.#isLooking = false
    }
  }

  async #checkMounts(): Promise<void> {
    const { set } = this.#context
    if (!set.isManaged) return
    for (const disk of set.online()) {
      const { record, watchdog } = disk
      if (!(await isMountedNow(disk))) set.drop(disk, notMounted(record))
      else disk.available = await watchdog.run(() => availableOn(record.path)).catch(() => disk.available)
    }
  }

  async #revive(disk: Disk): Promise<void> {
    const context = this.#context
    const { record } = disk
    const mayHaveReturned = disk.fault?.state === 'missing' || disk.fault?.hang === 'over'
    if (disk.store !== undefined || record.role === 'drained' || !mayHaveReturned) return
    if (disk.watchdog.error !== undefined) return // it went missing first, and its store is still closing
    // This store has no label, and must not be created anew in an empty mount point.
    if (!context.set.isManaged && !(await hasStore(record.path))) return
    await attach(context, disk).catch((cause: Error) => {
      disk.fault = failed(record, cause.message)
    })
    if (disk.fault === undefined) {
      context.onNote(`the disk ${record.path} is back`)
      await this.#rebalance()
    } else if (disk.fault.state !== 'missing')
      context.set.report('cannot open a disk', new Error(disk.fault.problem))
  }

  /** Resolves when the blocks that can be moved now have been moved. */
  moved(): Promise<void> {
    return this.#mover.wake({ isUrgent: true })
  }

  #serialize<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#tail.then(() => {
      if (!this.#isClosed) return work()
      throw new CairnError('UNREACHABLE', 'this node has stopped', { hint: 'start it again' })
    })
    this.#tail = done.catch(() => undefined) // the caller handles the failure
    return done
  }

  /** Releases the ballast of the disks that share a file system with the data directory. */
  async releaseBallast(): Promise<void> {
    const { set, home } = this.#context
    const mount = await mountOf(await realPath(home))
    for (const { store, record } of set.disks)
      if (!set.isManaged || record.mount === mount) await store?.releaseBallast()
  }

  scrubStatus(): ScrubStatus {
    const all = this.#stores().map((store) => store.scrubStatus())
    const times = all.filter(({ total }) => total > 0).map(({ oldestMs }) => oldestMs)
    return {
      bytesPerSecond: sum(all, 'bytesPerSecond'),
      oldestMs: times.length === 0 ? 0 : Math.min(...times),
      verified: sum(all, 'verified'),
      total: sum(all, 'total'),
      lost: sum(all, 'lost')
    }
  }

  /** Scrubs all disks at once. @throws the signal's reason, or the first disk's error after all have ended */
  async scrubNow({ onProgress, signal }: ScrubOptions = {}): Promise<ScrubReport> {
    const { set } = this.#context
    const reports = new Map<Disk, ScrubReport>()
    const total = (): ScrubReport => {
      const all = [...reports.values()]
      const [blocks, bytes, records] = [sum(all, 'blocks'), sum(all, 'bytes'), sum(all, 'records')]
      return { blocks, bytes, records, lost: all.flatMap(({ lost }) => lost) }
    }
    const scrubs = set.online().map(async (disk) => {
      const progress = (report: ScrubReport): void => {
        reports.set(disk, report)
        onProgress?.(total())
      }
      reports.set(disk, await set.call(disk, (store) => store.scrubNow({ signal, onProgress: progress })))
    })
    for (const scrub of await Promise.allSettled(scrubs)) {
      if (scrub.status === 'fulfilled') continue
      const { reason } = scrub
      if (!(reason instanceof DiskRefusal)) throw reason
      throw reason.error ?? new CairnError('DISK_FAILED', reason.message, { hint: 'run the scrub again' })
    }
    return total()
  }

  /**
   * Removes deleted blocks from the files of all disks, and resolves with the bytes of those that remain.
   * A disk that refuses is reported by its state.
   */
  async purge(): Promise<number> {
    const { set } = this.#context
    const purges = set.online().map((disk) => set.call(disk, (store) => store.purge()))
    let remaining = 0
    for (const purge of await Promise.allSettled(purges)) {
      if (purge.status === 'fulfilled') remaining += purge.value
      else if (!(purge.reason instanceof DiskRefusal)) throw purge.reason
    }
    return remaining
  }

  async #close(): Promise<void> {
    const { set } = this.#context
    this.#isClosed = true
    clearInterval(this.#timer)
    await Promise.all([this.#tail, this.#mover.stop()])
    await set.gate.settled()
    // A hung store stays open, and so keeps its lock until the process exits.
    const closing = set.disks.map(({ store, closed, watchdog }) =>
      watchdog.guard(() => Promise.all([closed, store?.close()])).finally(() => watchdog.stop())
    )
    for (const end of await Promise.allSettled([set.save(), ...closing])) {
      if (end.status === 'rejected') throw end.reason
    }
  }
}
