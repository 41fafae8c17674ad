/**
 * The oracle's own list of what was acknowledged and has not been removed or expired: pins, share links,
 * trash entries, backup states, removed states that are locked, and the states that a name retains. An
 * entry may lack blocks only if a destroyed disk had their last copy.
 */
import type { Host } from '../scenario/host.ts'
import { type Content, takeCensus } from './census.ts'
import { mayHaveEndedLock, mayHavePassed } from './clocks.ts'
import { Violation } from './violation.ts'

export interface Retained {
  readonly type: 'pin' | 'link' | 'trash entry' | 'backup state' | 'locked state' | 'name state'
  /** The step that stored it, for messages. */
  readonly label: string
  /** The name of a state. */
  readonly name?: string
  /** The title of a pin, link or backup state, or the id of a trash entry. */
  readonly title?: string | undefined
  /** Without a root, its blocks cannot be counted. */
  readonly content: Content
  /** What a user gives to `cairn get`, if that is not the root. */
  readonly source?: string | undefined
  /** The machine of the other person, if it is theirs. */
  readonly owner?: Host | undefined
  /** The earliest time at which its lifetime may end, by the wall clock. */
  expiresMs?: number | undefined
}

export interface Entry extends Retained {
  /** Its record may not exist: a command has an unknown outcome, or a lost disk may have had the only one. */
  isInDoubt: boolean
  /** Whether all nodes have had the chance to store its record. */
  isRecordReplicated: boolean
  /** Whether a destroyed disk had the last copy of one of its blocks. */
  isDestroyed: boolean
}

export type Selector = (entry: Entry) => boolean

export function describe({ type, title, name, label }: Retained): string {
  return `the ${type} ${title ?? name ?? 'without a title'} (${label})`
}

/** Whether it is a pin or a trash entry, which the network lists. */
const hasRecord: Selector = ({ type }) => type !== 'name state' && type !== 'locked state'

export class Ledger {
  /** Counts the events after which anything that lacked copies may be gone. It never goes back. */
  destructions = 0
  readonly #hosts: readonly Host[]
  #entries: Entry[] = []

  constructor(hosts: readonly Host[]) {
    this.#hosts = hosts
  }

  get entries(): readonly Entry[] {
    return this.#entries
  }

  /** The entries that must be readable now. */
  get owed(): Entry[] {
    return this.#entries.filter(({ isInDoubt, isDestroyed }) => !isInDoubt && !isDestroyed)
  }

  add(
    retained: Retained,
    { isInDoubt = false, isRecordReplicated = false, isDestroyed = false } = {}
  ): Entry {
    // A read may change the root in a name's history, because equal files can have other times.
    const content = { ...retained.content }
    const entry = { ...retained, content, isInDoubt, isRecordReplicated, isDestroyed }
    this.#entries.push(entry)
    return entry
  }

  /** The user has removed these, or a retention rule has ended them. */
  release(isSelected: Selector): void {
    this.#entries = this.#entries.filter((entry) => !isSelected(entry))
  }

  releaseExpired(): void {
    this.release(({ type, expiresMs }) => {
      const mayHaveEnded = type === 'locked state' ? mayHaveEndedLock : mayHavePassed
      return expiresMs !== undefined && mayHaveEnded(this.#hosts, expiresMs)
    })
  }

  /** A command with an unknown outcome may have removed these. */
  doubt(isSelected: Selector): void {
    for (const entry of this.#entries.filter(isSelected)) entry.isInDoubt = true
  }

  /** Counts the copies before and after a disk is destroyed, to learn what went with it. */
  destroyDisk(destroy: () => void): void {
    const before = takeCensus(this.#hosts)
    const intact = this.#entries.filter(
      ({ content }) => content.root === undefined || before.isIntact(content)
    )
    destroy()
    this.destructions++
    const after = takeCensus(this.#hosts)
    for (const entry of intact) entry.isDestroyed ||= !after.isIntact(entry.content)
    this.doubt((entry) => hasRecord(entry) && !entry.isRecordReplicated)
  }

  /** All copies of everything may be gone. */
  destroyAll(): void {
    this.destructions++
    for (const entry of this.#entries) entry.isDestroyed = true
  }

  /** Call it while all nodes are connected. Their lists of pins and of the trash decide every doubt. */
  reconcile(isListed: Selector): void {
    const isUnlisted: Selector = (entry) => hasRecord(entry) && !isListed(entry)
    const missing = this.owed.find(isUnlisted)
    if (missing !== undefined) throw new Violation('durable', `${describe(missing)} is not listed`)
    this.release(isUnlisted)
    for (const entry of this.#entries) {
      entry.isInDoubt = false
      entry.isRecordReplicated = true
    }
    this.checkIntact()
  }

  checkIntact(census = takeCensus(this.#hosts)): void {
    const lost = this.owed.filter(({ content }) => content.root !== undefined && !census.isIntact(content))
    if (lost.length === 0) return
    const evidence = `no disk has some blocks of ${lost.map(describe).join(', ')}`
    throw new Violation('retained data stays', evidence)
  }
}
