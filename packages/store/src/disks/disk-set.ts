/**
 * The state that the router, the mover and the operator's commands share: the disks and the disk of each
 * slot. Invariants: every slot belongs to an online disk if there is one, and no write is acknowledged before
 * the layout that routed it is saved.
 */
import { CairnError, SLOTS } from '@cairn/core'
import { Watchdog } from '../segments/watchdog.ts'
import { isLabelled } from './folders.ts'
import { type DiskRecord, formatLayout, type Layout, preferred } from './layout.ts'
import { SlotGate } from './slot-gate.ts'
import type { Volume } from './volume.ts'

/** A file system with less free space counts as full, bytes. It is about one group of writes. */
const AVAILABLE_BYTES_MIN = 4 * 1024 * 1024

export interface Fault {
  state: 'missing' | 'failed'
  problem: string
  /** The disk is opened again once it has answered, and its store is closed. */
  hang?: 'pending' | 'over'
}

export interface Disk {
  readonly number: number
  readonly record: DiskRecord
  /** Undefined while the disk is offline. */
  store: Volume | undefined
  fault: Fault | undefined
  /** That of its last store. */
  watchdog: Watchdog
  /** Counts the events that may have left rows here in slots of other disks. */
  strays: number
  /** The free space of its file system at the last check, bytes. */
  available: number
  /** Resolves once its last store is closed. */
  closed: Promise<void>
}

export interface DiskSetOptions {
  /** Writes the layout atomically and durably. */
  save(text: string): Promise<void>
  /** Called when slots or the capacity changed without a call to the store. */
  onChange(): void
  onError(error: CairnError): void
}

/** One disk could not serve a call, which another disk may. */
export class DiskRefusal extends Error {
  readonly disk: Disk
  /** The disk's own error, if it is full or read-only. Undefined if it went offline. */
  readonly error: CairnError | undefined

  constructor(disk: Disk, error?: CairnError) {
    super(`${disk.record.path}: ${error?.message ?? 'the disk went offline'}`, { cause: error })
    this.disk = disk
    this.error = error
  }
}

/** Other files have filled the disk's file system. */
export function isCrowded({ store, available }: Disk): boolean {
  return available < AVAILABLE_BYTES_MIN || store?.usage().diskFull === true
}

/** The bytes that a disk can still take. */
export function freeOn(disk: Disk): number {
  const { capacity = 0, diskBytes = 0, full = true } = disk.store?.usage() ?? {}
  return full || isCrowded(disk) ? 0 : Math.max(0, Math.min(capacity - diskBytes, disk.available))
}

/** An error other than absence says nothing about the mount. The store's own calls report it. */
export function isMountedNow({ record, watchdog }: Disk): Promise<boolean> {
  return watchdog.run(() => isLabelled(record.path)).catch(() => true)
}

export function notMounted({ path }: DiskRecord): Fault {
  const fix = `mount it; or replace it and run: cairn disk add ${path}`
  return { state: 'missing', problem: `the disk ${path} is not mounted, or its store was removed: ${fix}` }
}

export function failed({ path }: DiskRecord, why: string): Fault {
  const fix = `check or replace it, then run: cairn disk add ${path}`
  return { state: 'failed', problem: `the disk ${path} failed (${why}): ${fix}` }
}

export class DiskSet {
  readonly layout: Layout
  readonly disks: Disk[] = []
  readonly gate = new SlotGate()
  /** Bit N - 1 of a slot is set if `changes` last returned that slot with blocks of this N. */
  readonly reported = new Uint32Array(SLOTS)
  /** False for a node that has only the store in its data directory, and so has no layout file. */
  isManaged: boolean
  /** Slots may be on other disks than their preferred ones. */
  wantsRebalance: boolean
  readonly #options: DiskSetOptions
  #edits = 0
  #savedEdits = 0
  #saving: Promise<void> | undefined

  constructor(layout: Layout, isManaged: boolean, options: DiskSetOptions) {
    this.layout = layout
    this.isManaged = isManaged
    this.wantsRebalance = layout.unsettled
    this.#options = options
    for (const record of layout.disks.splice(0)) {
      this.append(record).record.unmerged ||= layout.unsettled
    }
  }

  append(record: DiskRecord): Disk {
    const offline = { store: undefined, fault: undefined, closed: Promise.resolve() }
    const disk = {
      number: this.disks.length,
      record,
      watchdog: new Watchdog(record.path),
      strays: 0,
      available: Number.POSITIVE_INFINITY,
      ...offline
    }
    this.layout.disks.push(record)
    this.disks.push(disk)
    return disk
  }

  online(): Disk[] {
    return this.disks.filter(({ store }) => store !== undefined)
  }

  /** The disks that may be given slots. */
  accepting(): Disk[] {
    return this.disks.filter(
      ({ store, record }) => record.role === 'active' && store?.usage().readOnly === false
    )
  }

  ownerOf(slot: number): Disk {
    return this.disks[this.layout.owners[slot] as number] as Disk
  }

  owns({ number }: Disk): boolean {
    return this.layout.owners.includes(number)
  }

  /** Gives slots to other disks, which report them from now on. */
  assign(slots: Iterable<readonly [number, Disk]>): void {
    const owners = this.layout.owners.slice()
    for (const [slot, disk] of slots) {
      owners[slot] = disk.number
      disk.store?.takeOver(slot, this.reported[slot] as number)
    }
    this.layout.owners = owners
    this.edited()
    this.#options.onChange()
  }

  /** Gives the slots of offline disks, empty, to online ones. */
  reassignOrphans(): void {
    const accepting = this.accepting()
    const heirs = accepting.length > 0 ? accepting : this.online()
    if (heirs.length === 0) return
    const orphans: [number, Disk][] = []
    for (let slot = 0; slot < SLOTS; slot++) {
      const owner = this.ownerOf(slot)
      if (owner.store !== undefined) continue
      owner.record.unmerged = true
      orphans.push([slot, preferred(slot, heirs) as Disk])
    }
    if (orphans.length > 0) this.assign(orphans)
  }

  flagUnmerged(disk: Disk): void {
    disk.strays++
    disk.record.unmerged = true
    this.edited()
  }

  /** Records that slots are about to move. */
  unsettle(): void {
    if (this.layout.unsettled) return
    this.layout.unsettled = true
    this.edited()
  }

  /** Takes a disk out of use. Its blocks count as lost until it is opened again. */
  drop(disk: Disk, fault: Fault): void {
    if (disk.store === undefined) return
    disk.fault = fault
    this.closeDisk(disk)
    if (this.isManaged) this.flagUnmerged(disk)
    this.reassignOrphans()
    this.#options.onError(new CairnError('DISK_FAILED', fault.problem))
    this.#options.onChange()
  }

  /** Takes a disk out of use until it answers again. */
  dropHung(disk: Disk, { message, hint }: CairnError): void {
    const fault: Fault = { state: 'failed', problem: `${message}: ${hint}`, hang: 'pending' }
    this.drop(disk, fault)
    void disk.closed.then(() => {
      fault.hang = 'over'
    })
  }

  /** Takes a disk offline, and closes its store after the running calls. */
  closeDisk(disk: Disk): void {
    const { store, watchdog } = disk
    disk.store = undefined
    disk.closed = this.gate
      .settled()
      .then(() => store?.close())
      .catch((cause: Error) => {
        // A disk with a fault has been reported, and is expected to fail here.
        if (disk.fault === undefined) this.report(`cannot close the store on ${disk.record.path}`, cause)
      })
      .then(() => watchdog.answered())
      .then(() => watchdog.stop())
  }

  report(operation: string, cause: unknown): void {
    const code = CairnError.is(cause) ? cause.code : 'DISK_FAILED'
    this.#options.onError(new CairnError(code, `${operation}: ${(cause as Error).message}`, { cause }))
  }

  /** Calls a disk's store. @throws DiskRefusal if another disk may serve the call, or the store's error */
  async call<T>(disk: Disk, work: (store: Volume) => Promise<T>): Promise<T> {
    const { store, record } = disk
    if (store === undefined) throw new DiskRefusal(disk)
    try {
      return await work(store)
    } catch (cause) {
      if (disk.store !== store) throw new DiskRefusal(disk)
      if (!this.isManaged || !CairnError.is(cause)) throw cause
      if (cause.code === 'FULL') throw new DiskRefusal(disk, cause)
      if (!['READ_ONLY', 'DISK_FAILED', 'STORE_DAMAGED'].includes(cause.code)) throw cause
      const isMounted = await isMountedNow(disk)
      if (disk.store !== store) throw new DiskRefusal(disk)
      if (!isMounted) this.drop(disk, notMounted(record))
      else if (cause.code !== 'STORE_DAMAGED' && store.usage().readOnly) throw new DiskRefusal(disk, cause)
      else if (this.online().length === 1) throw cause
      else this.drop(disk, failed(record, cause.message))
      throw new DiskRefusal(disk)
    }
  }

  edited(): void {
    if (this.isManaged) this.#edits++
  }

  get isSaved(): boolean {
    return this.#savedEdits === this.#edits
  }

  /** Resolves once all edits from before the call are durable. Concurrent callers share a write. */
  async save(): Promise<void> {
    const wanted = this.#edits
    while (this.#savedEdits < wanted) {
      this.#saving ??= this.#write().finally(() => {
        this.#saving = undefined
      })
      await this.#saving
    }
  }

  async #write(): Promise<void> {
    const edits = this.#edits
    await this.#options.save(formatLayout(this.layout))
    this.#savedEdits = edits
  }
}
