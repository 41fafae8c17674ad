/**
 * Background movement of slots. A pass empties draining and read-only disks, gives new disks their share,
 * and then merges stray rows. `spill` moves the slots of a write that a full or read-only disk refused.
 */
import { rm } from 'node:fs/promises'
import { SLOTS, slotOf } from '@cairn/core'
import { type Disk, DiskRefusal, type DiskSet, failed, freeOn } from './disk-set.ts'
import { storeOn } from './folders.ts'
import { preferred } from './layout.ts'
import { moveSlots } from './slot-move.ts'

/** Bytes after which a move takes no further slot. Writes to its slots wait about a second. */
const MOVE_BYTES = 64 * 1024 * 1024
/** Pause after a pass that left work, ms. The next pass reads the index again. */
const RETRY_MS = 30_000

/** The disk that a slot should move to: none if it stays, `stuck` if no disk can take it. */
type Choice = (slot: number, hasRows: boolean) => Disk | 'stuck' | undefined

export class Mover {
  /** Disks that the last pass could not empty. */
  readonly stuck = new Set<Disk>()
  readonly #set: DiskSet
  readonly #onDrained: (disk: Disk) => void
  #tail: Promise<unknown> = Promise.resolve()
  #running: Promise<void> | undefined
  #source: Disk | undefined
  #notBeforeMs = 0
  #isWoken = false
  #isStopped = false

  constructor(set: DiskSet, onDrained: (disk: Disk) => void) {
    this.#set = set
    this.#onDrained = onDrained
  }

  /** Whether blocks are being moved from this disk, or may be next. */
  isMoving(disk: Disk): boolean {
    if (this.#running === undefined || disk.store === undefined) return false
    return this.#source === undefined || this.#source === disk
  }

  /** Starts a pass if there is work, and resolves when it has ended. Never rejects. */
  wake({ isUrgent }: { isUrgent: boolean }): Promise<void> {
    if (this.#isStopped || !this.#set.isManaged) return Promise.resolve()
    this.#isWoken ||= isUrgent
    if (isUrgent) this.stuck.clear() // the disks have changed
    const isDue = isUrgent || performance.now() >= this.#notBeforeMs
    if (isDue && (this.#hasWork() || this.#set.layout.unsettled)) this.#running ??= this.#run()
    return this.#running ?? Promise.resolve()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
    await this.#serialize(async () => this.#settle())
  }

  /** Runs `work` between two moves. */
  #serialize<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#tail.then(work)
    this.#tail = done.catch(() => undefined) // the caller handles the failure
    return done
  }

  /** Moves some of these slots to the disk with the most free space. False if no disk has any. */
  spill(from: Disk, slots: readonly number[]): Promise<boolean> {
    return this.#serialize(async () => {
      const set = this.#set
      const own = [...new Set(slots)].filter((slot) => set.ownerOf(slot) === from).sort((a, b) => a - b)
      if (own.length === 0) return true
      const [to] = this.#withSpace(new Set([from])).sort((a, b) => freeOn(b) - freeOn(a))
      if (to === undefined || this.#isStopped) return false
      const bytes = new Map<number, number>()
      for (const { key, size = 0 } of await set.call(from, (store) => store.rowsIn(own))) {
        bytes.set(slotOf(key), (bytes.get(slotOf(key)) ?? 0) + size)
      }
      const wanted = new Map<number, Disk>()
      let total = 0
      for (const slot of own) {
        if (total < MOVE_BYTES) wanted.set(slot, to)
        total += bytes.get(slot) ?? 0
      }
      await moveSlots(set, from, wanted)
      return true
    })
  }

  #withSpace(except: ReadonlySet<Disk>): Disk[] {
    return this.#set.accepting().filter((disk) => !except.has(disk) && freeOn(disk) > 0)
  }

  #hasWork(): boolean {
    const set = this.#set
    const accepting = set.accepting()
    if (accepting.length === 0) return false
    return (
      set.wantsRebalance || set.online().some((disk) => disk.record.unmerged || !accepting.includes(disk))
    )
  }

  /** Records that no move is under way. The disks that have strays are marked by then. */
  #settle(): void {
    const set = this.#set
    if (!set.layout.unsettled || set.wantsRebalance) return
    set.layout.unsettled = false
    set.edited()
  }

  async #run(): Promise<void> {
    await undefined // lets `wake` record the run first
    do {
      this.#isWoken = false
      try {
        if (this.#hasWork()) await this.#pass()
        await this.#serialize(async () => this.#settle())
        await this.#set.save()
      } catch (cause) {
        this.#set.report('cannot move blocks between disks', cause)
      }
      this.#source = undefined
    } while (this.#isWoken && !this.#isStopped)
    this.#notBeforeMs = this.#hasWork() ? performance.now() + RETRY_MS : 0
    this.#running = undefined
  }

  async #pass(): Promise<void> {
    const set = this.#set
    const refused = new Set<Disk>()
    const rebalances = set.wantsRebalance
    let isComplete = false
    set.wantsRebalance = false
    try {
      for (const disk of set.online()) {
        const mayStay = set.accepting().includes(disk)
        if (!rebalances && mayStay) continue
        await this.#visitSlots(disk, refused, () => this.#forOwnSlots(disk, refused))
        // A drain that began during this pass is left to the next.
        if (!mayStay && set.owns(disk) && !this.#isWoken) this.stuck.add(disk)
        else this.stuck.delete(disk)
      }
      isComplete = !this.#isStopped
    } finally {
      if (!isComplete) set.wantsRebalance ||= rebalances
    }
    for (const disk of set.online()) await this.#finish(disk, refused)
  }

  /** A slot goes to its preferred disk if that has space, or to any if its own disk must be emptied. */
  #forOwnSlots(disk: Disk, refused: ReadonlySet<Disk>): Choice {
    const set = this.#set
    const [accepting, spacious] = [set.accepting(), this.#withSpace(refused)]
    const mayStay = accepting.includes(disk)
    return (slot) => {
      if (set.ownerOf(slot) !== disk) return undefined
      if (!mayStay) return preferred(slot, spacious) ?? 'stuck'
      const best = preferred(slot, accepting) as Disk
      return best !== disk && spacious.includes(best) ? best : undefined
    }
  }

  /** Merges a disk's stray rows, and retires the disk if it has been emptied. */
  async #finish(disk: Disk, refused: Set<Disk>): Promise<void> {
    const set = this.#set
    const { store, record, strays } = disk
    if (store === undefined || this.#isStopped) return
    if (store.usage().readOnly) {
      if (!set.owns(disk)) set.drop(disk, failed(record, 'it rejects writes; its readable blocks were moved'))
      return
    }
    if (!record.unmerged && record.role === 'active') return
    const isMerged = await this.#visitSlots(disk, refused, () => (slot, hasRows) => {
      const owner = set.ownerOf(slot)
      if (!hasRows || owner === disk) return undefined
      return refused.has(owner) ? 'stuck' : owner
    })
    if (!isMerged && record.role === 'draining' && !this.#isWoken) this.stuck.add(disk)
    if (!isMerged || disk.store !== store || disk.strays !== strays) return
    record.unmerged = false
    set.edited()
    if (record.role === 'draining' && !set.owns(disk)) await this.#retire(disk)
  }

  /** Closes an empty disk and removes its store. */
  async #retire(disk: Disk): Promise<void> {
    const { record } = disk
    record.role = 'drained'
    this.#set.edited()
    this.#set.closeDisk(disk)
    const removed = disk.closed.then(async () => {
      await this.#set.save()
      for (const folder of [storeOn(record.path), ...(record.index === undefined ? [] : [record.index])]) {
        await rm(folder, { recursive: true, force: true })
      }
    })
    disk.closed = removed.catch((cause) =>
      this.#set.report(`cannot remove the empty store on ${record.path}`, cause)
    )
    await disk.closed
    this.#onDrained(disk)
  }

  /** Visits all slots of a disk in order, and moves those that are chosen. True if none was left behind. */
  async #visitSlots(disk: Disk, refused: Set<Disk>, chooser: () => Choice): Promise<boolean> {
    this.#source = disk
    let isComplete = true
    try {
      for (let slot = 0; slot < SLOTS;) {
        if (this.#isStopped) return false
        const first = slot
        const { bytes, end } = await this.#set.call(disk, (store) => store.occupancy(first))
        await this.#serialize(async () => {
          const choose = chooser()
          const wanted = new Map<number, Disk>()
          for (let total = 0; slot < end && total < MOVE_BYTES; slot++) {
            const to = choose(slot, bytes.has(slot))
            if (to === 'stuck') isComplete = false
            if (to === 'stuck' || to === undefined) continue
            wanted.set(slot, to)
            total += bytes.get(slot) ?? 0
          }
          const full = wanted.size === 0 ? [] : await moveSlots(this.#set, disk, wanted)
          // Choose again without the disks that refused. Each can cause this only once.
          if (full.some((one) => !refused.has(one))) slot = first
          else if (full.length > 0) isComplete = false
          for (const one of full) refused.add(one)
        })
      }
    } catch (cause) {
      if (cause instanceof DiskRefusal) return false
      throw cause
    }
    return isComplete
  }
}
