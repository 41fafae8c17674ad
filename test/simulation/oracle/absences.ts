/**
 * The oracle's own view of who is online, asleep or gone, from the times at which the run has stopped each
 * node. The nodes learn of a change only some time later, so there are times at which either answer is right.
 */
import type { Disk } from '../machine/disk.ts'
import type { Host } from '../scenario/host.ts'
import { type Census, type CensusOptions, takeCensus } from './census.ts'

/** Long enough for the others to miss a node, and to replace it as a voter, ms. */
export const DETECTION_MS = 25_000

export type Presence = 'online' | 'asleep' | 'gone' | 'unknown'

export class Absences {
  readonly #hosts: readonly Host[]
  /** The `--max-offline` of the nodes that may sleep, ms. */
  readonly #limitsMs = new Map<Host, number>()
  /** When each node was last known to be connected to all that were running. */
  readonly #contactsMs = new Map<Host, number>()
  readonly #forgottenMs = new Map<Host, number>()
  /** The disks that sleepers had before the run destroyed them. No node can know that until they return. */
  readonly #formerDisks = new Map<Host, Disk[]>()
  /** A command may count the nodes that were not yet gone when its step began. */
  #nowMs = 0
  /** A wrong clock may shorten or lengthen each absence that had begun by this time. */
  #wrongClockMs = Number.NEGATIVE_INFINITY

  constructor(hosts: readonly Host[]) {
    this.#hosts = hosts
  }

  allowSleep(host: Host, limitMs: number): void {
    if (limitMs > 0) this.#limitsMs.set(host, limitMs)
  }

  maySleep(host: Host): boolean {
    return this.#limitsMs.has(host)
  }

  /** Call it between commands. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs
    if (this.#hosts.some(({ machine }) => machine.clockOffsetMs !== 0)) this.#wrongClockMs = nowMs
  }

  /** The running nodes are connected, and have had the time to exchange their inventories. */
  recordContact(): void {
    for (const host of this.#hosts.filter(({ isRunning }) => isRunning)) {
      this.#contactsMs.set(host, this.#nowMs)
      this.#formerDisks.delete(host)
    }
  }

  /** The node has left, or was forgotten or expelled. */
  forget(host: Host): void {
    this.#forgottenMs.set(host, host.stoppedMs)
  }

  /** Call it before the disk or its store is destroyed. */
  rememberDisk(host: Host): void {
    if (!this.maySleep(host)) return
    this.#formerDisks.set(host, [...(this.#formerDisks.get(host) ?? []), host.machine.disk.snapshot()])
  }

  presenceOf(host: Host): Presence {
    if (host.isRunning) return 'online'
    if (this.#forgottenMs.get(host) === host.stoppedMs) return 'gone'
    const limitMs = this.#limitsMs.get(host) ?? 0
    const contactMs = this.#contactsMs.get(host) ?? Number.NEGATIVE_INFINITY
    if (limitMs > 0 && contactMs <= this.#wrongClockMs) return 'unknown'
    if (this.#nowMs >= host.stoppedMs + limitMs + DETECTION_MS) return 'gone'
    return this.#nowMs + DETECTION_MS < contactMs + limitMs ? 'asleep' : 'unknown'
  }

  /** The nodes whose copies may count. */
  counted(): Host[] {
    return this.#hosts.filter((host) => this.presenceOf(host) !== 'gone')
  }

  /** A census of the copies that may count. A sleeper also has those of its former disks. */
  census(options: CensusOptions = {}, hosts = this.counted()): Census {
    return takeCensus(hosts, { ...options, formerDisks: this.#formerDisks })
  }
}
