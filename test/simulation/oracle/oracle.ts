/**
 * Checks the guarantees of docs/consistency.md against the disks and the history of writes. What a node
 * reports is only ever the claim under test, never the evidence.
 */
import type { Files, Host } from '../scenario/host.ts'
import { Absences } from './absences.ts'
import { type Census, type Content, dataBlocksOf, takeCensus } from './census.ts'
import { endOfLifetime, mayHavePassed } from './clocks.ts'
import { FreedBlocks } from './freed-blocks.ts'
import { History, isVersionOf, type Version } from './history.ts'
import { describe, type Entry, Ledger } from './ledger.ts'
import { NameStates } from './name-states.ts'
import { SettledBlocks } from './settled-blocks.ts'
import { keyOfBytes } from './stored-blocks.ts'
import { Violation } from './violation.ts'

export class Oracle {
  /** By name, or by bucket and key. */
  readonly histories = new Map<string, History>()
  readonly ledger: Ledger
  readonly nameStates: NameStates
  readonly absences: Absences
  readonly settled = new SettledBlocks()
  /** Folders that only fill the disks. No step reads them. */
  readonly ballast: Content[] = []
  /** Disks that were lost or restored since everything last had all its copies. */
  losses = 0
  /** The copies that S3's 200 stands for. */
  readonly majority: number
  readonly #hosts: readonly Host[]
  readonly #replicas: number
  /** After a forced recovery of a node that was only cut off: the last write of each side to each target. */
  #split: Map<string, Version> | undefined
  /** The step that first wrote each block, by key. */
  readonly #written = new Map<string, string>()
  /** The same for the blocks that Cairn builds, such as indexes. A deletion may build one again. */
  readonly #derived = new Map<string, string>()
  /** The time from which a lifecycle rule may delete an object, by target. */
  readonly #expiries = new Map<string, number>()
  /** Whether a bucket may link to lost objects, because a disk was lost or the network was split. */
  #mayHaveDamage = false
  /** Blocks that a public network may fail to free (docs/known-issues.md). */
  readonly #mayStay = new Set<string>()
  readonly #freed: FreedBlocks
  /** The entries of the ledger whose blocks have been counted before. */
  readonly #counted = new WeakSet<Entry>()

  constructor(hosts: readonly Host[], replicas = 3) {
    this.#hosts = hosts
    this.ledger = new Ledger(hosts)
    this.nameStates = new NameStates(this.ledger)
    this.absences = new Absences(hosts)
    this.#freed = new FreedBlocks(hosts)
    this.#replicas = replicas
    this.majority = Math.floor(replicas / 2) + 1
  }

  historyOf(target: string): History {
    if (!this.histories.has(target)) this.histories.set(target, new History(this.#replicas))
    return this.histories.get(target)!
  }

  /** Call it before the write is sent. */
  beginWrite(target: string, version: Version): void {
    this.historyOf(target).begin(version)
    this.beginUpload(version)
  }

  /** The same for content that has no name. */
  beginUpload(version: Version): void {
    if (version.content === undefined) return
    this.#freed.reset() // it may store any of them again
    for (const bytes of dataBlocksOf(version.content))
      if (!this.#written.has(keyOfBytes(bytes))) this.#written.set(keyOfBytes(bytes), version.label)
  }

  /**
   * @param promised the copies that the acknowledgement stands for
   * @param side tells apart the two sides of a split
   */
  acknowledge(target: string, version: Version, promised: number, { side = false, isAlone = false } = {}) {
    this.historyOf(target).confirm(version)
    this.#split?.set(sideOf(target, side), version)
    this.checkUpload(target, version, promised)
    // The root of a bucket is not known here, so only a folder is known to be whole.
    const isWhole = promised === this.historyOf(target).replicas && version.content?.root !== undefined
    // A node that is cut off has the only record of a name that it creates, whatever copies were asked for.
    if (isWhole && !isAlone && this.#split === undefined) this.historyOf(target).recordReplicated()
  }

  /**
   * The disks of online and sleeping nodes must have synced the copies of an acknowledgement, with their
   * claims.
   */
  checkUpload(what: string, { content, label }: Version, promised: number): void {
    if (content === undefined) return
    const census = this.absences.census({ isSyncedOnly: true, isClaimedOnly: true })
    for (const key of census.blocksOf(content)) if (!this.#written.has(key)) this.#written.set(key, label)
    checkCount(census, `${what} was acknowledged with`, content, promised)
  }

  /**
   * A command has printed this number of copies. Those beyond the replication factor may be trimmed at any
   * time.
   */
  checkPrinted(command: string, content: Content, copies: number): void {
    const census = this.absences.census({ isClaimedOnly: true })
    checkCount(census, `cairn ${command} has counted`, content, Math.min(copies, this.#replicas))
  }

  /** The copies that a command may count now. */
  claimedCopiesOf(content: Content): number {
    return Math.min(this.absences.census({ isClaimedOnly: true }).copiesOf(content), this.#replicas)
  }

  /** Cairn has built this tree. Its blocks must be freed with everything else. */
  track(label: string, root: string): void {
    for (const key of takeCensus(this.#hosts).blocksOf({ files: {}, root })) this.#derived.set(key, label)
  }

  /** A node says HEALTHY, so each block of the bucket, with its index, must have all its copies. */
  checkBucket(name: string, root: string): void {
    const census = takeCensus(this.#hosts)
    const counts = census.blocksOf({ files: {}, root }).map((key) => census.storesWith(key).length)
    const copies = Math.min(...counts.filter((count) => count > 0 || !this.#mayHaveDamage))
    if (copies < this.#replicas)
      throw new Violation('HEALTHY is earned', `a block of the bucket ${name} has ${copies} copies`)
  }

  /** Call it before the lifetime begins. */
  endOfLifetime(lifetimeMs: number): number {
    return endOfLifetime(this.#hosts, lifetimeMs)
  }

  /** The object is checked until this lifetime may have ended. */
  limitLifetime(target: string, lifetimeMs: number): void {
    this.#expiries.set(target, this.endOfLifetime(lifetimeMs))
  }

  /** Call it after the clocks have advanced. */
  releaseExpired(): void {
    this.ledger.releaseExpired()
    for (const [target, expiresMs] of this.#expiries)
      if (mayHavePassed(this.#hosts, expiresMs)) this.histories.delete(target)
  }

  /** From now on reads are not linearizable, and each side may release what it has replaced. */
  beginSplit(): void {
    this.#split = new Map()
    this.#mayHaveDamage = true
  }

  /** @param destroy replaces a disk by an empty one, or by a snapshot */
  loseDisk(destroy: () => void): void {
    this.ledger.destroyDisk(destroy)
    this.losses++
    this.#mayHaveDamage = true
    this.nameStates.loseDisk(this.losses)
  }

  /** The small side has announced that it gave up the current version, which the large side still has. */
  setBack(target: string): void {
    const history = this.historyOf(target)
    this.#split?.set(sideOf(target, false), history.current)
    history.mayRevert()
    this.nameStates.setBack(target)
  }

  /** The forks have been resolved and garbage has been collected. */
  checkBothSidesRetained(): void {
    const census = takeCensus(this.#hosts)
    for (const [what, { content, label }] of this.#split ?? []) {
      if (content !== undefined && census.copiesOf(content) === 0)
        throw new Violation('no advice discards acknowledged writes', `${what} (${label}) is gone`)
    }
  }

  /** The owner's lease has ended, as if every holder were lost. Claims below a lost block may leak. */
  expireEverything(): void {
    this.losses = this.#replicas
    this.ledger.destroyAll()
    for (const name of this.histories.keys()) this.nameStates.release(name)
    for (const [key] of [...this.#written, ...this.#derived]) this.#mayStay.add(key)
  }

  /** In a public network, no tombstone reaches a block whose only copy is on a node without a seat. */
  mayStrandSingleCopies(): void {
    const census = takeCensus(this.#hosts)
    for (const { replicas, current } of this.histories.values())
      if (replicas === 1 && current.content)
        for (const key of census.blocksOf(current.content)) this.#mayStay.add(key)
  }

  /** Call once everything has been read and has all its copies. No earlier write can take effect any more. */
  recordAllReplicated(): void {
    for (const history of this.histories.values()) history.settle()
    this.losses = 0
    this.#split = undefined
    const census = takeCensus(this.#hosts)
    this.settled.record(census, this.#retainedBlocks(census), this.#replicas)
  }

  #retainedBlocks(census: Census): Set<string> {
    return new Set(
      [...this.ledger.owed.map(({ content }) => content), ...this.ballast].flatMap(census.blocksOf)
    )
  }

  /** Nodes have only slept since everything had all its copies, so nothing may have been repaired. */
  checkUnmoved(mayBeWritten: (holders: string[]) => boolean): void {
    const census = takeCensus(this.#hosts)
    this.settled.retainOnly(this.#retainedBlocks(census))
    this.settled.checkUnmoved(census, mayBeWritten)
  }

  /** The versions that a name or key may have now. */
  #possible(history: History): Version[] {
    const isLinearizable = this.losses === 0 && this.#split === undefined
    return isLinearizable ? history.latest : [...history.latest, ...history.recoverable]
  }

  possibleContents(target: string): Content[] {
    return this.#possible(this.historyOf(target)).flatMap(({ content }) => content ?? [])
  }

  /** @param files undefined if the answer was "not found" */
  checkRead(target: string, files: Files | undefined): Version {
    const history = this.historyOf(target)
    const allowed = this.#possible(history)
    const found = allowed.find((version) => isVersionOf(version, files))
    if (found === undefined) {
      const result = files === undefined ? 'was not found' : 'has other content'
      throw new Violation('reads are linearizable', `${target} ${result}; expected ${labelsOf(allowed)}`)
    }
    history.confirm(found)
    return found
  }

  /** An encrypted folder can be read without some of its blocks, such as those of its digests. */
  damageOf(target: string): string | undefined {
    const copies = mostCopies(takeCensus(this.#hosts), [this.historyOf(target).current])
    return copies === 0 ? 'one of its blocks is on no disk' : undefined
  }

  /** A read has failed although every node is online, and `recover` has run. */
  checkUnreadable(target: string, reason: string): void {
    const { isProtected, replicas } = this.historyOf(target)
    // The small side continues with a version that the large side has replaced, and may have collected.
    if (this.#split?.has(sideOf(target, false))) return
    if (this.losses < (isProtected ? replicas : 1))
      throw new Violation('a write endangers only itself', `${target} cannot be read: ${reason}`)
  }

  /** Always true: a version that had all its copies, or a later one, lacks only those of lost disks. */
  checkCopies(): void {
    this.releaseExpired()
    const census = takeCensus(this.#hosts)
    this.#checkStaysFreed(census)
    for (const [target, { isProtected, recoverable, replicas }] of this.histories) {
      // The sides of a split each take themselves for the whole network.
      const needed = this.#split === undefined ? replicas - this.losses : 1
      if (!isProtected || mostCopies(census, recoverable) >= needed) continue
      const evidence = `${target} has ${mostCopies(census, recoverable)} copies after ${this.losses} losses`
      throw new Violation('a write endangers only itself', `${evidence} (${labelsOf(recoverable)})`)
    }
    this.#excuseNewEntries(census)
    this.ledger.checkIntact(census)
  }

  /** A new entry may rely on the copies of a sleeper whose disk is already destroyed. */
  #excuseNewEntries(census: Census): void {
    for (const entry of this.ledger.entries.filter((one) => !this.#counted.has(one))) {
      this.#counted.add(entry)
      if (this.losses > 0 && !census.isIntact(entry.content))
        entry.isDestroyed ||= this.absences.census().isIntact(entry.content)
    }
  }

  /** A node that returns must not bring back a block that the others have collected meanwhile. */
  #checkStaysFreed(census: Census): void {
    if (this.losses > 0 || this.#split !== undefined) {
      this.#freed.reset()
      return
    }
    // One person's removal frees the copies that the other has not claimed, and repair then makes new ones.
    const shared = this.ledger.entries.flatMap(({ content }) =>
      content.isOwnClaim ? census.blocksOf(content) : []
    )
    const keys = [...this.#written.keys()].filter((key) => !shared.includes(key))
    const revived = this.#freed.update(census, keys)
    if (revived === undefined) return
    const block = `a block of ${this.#written.get(revived.key)}`
    throw new Violation('any absence ends well', `${revived.host} had freed ${block}, and has it again`)
  }

  /**
   * A node says HEALTHY, so whatever the names and pins retain must have at least this many claimed copies.
   * @param counted the nodes that were online or asleep then
   */
  checkHealthy(observer: Pick<Host, 'name'>, copies: number, counted = this.absences.counted()): void {
    const census = this.absences.census({ isClaimedOnly: true }, counted)
    const ballast = Math.min(...this.ballast.map(census.copiesOf))
    if (ballast < copies)
      throw new Violation(
        'HEALTHY is earned',
        `${observer.name} says HEALTHY, but the ballast has ${ballast} copies`
      )
    for (const [target, history] of this.histories) {
      const latest = this.#split === undefined ? history.latest : this.#possible(history)
      if (mostCopies(census, latest) >= Math.min(copies, history.replicas)) continue
      const evidence = `${target} has ${mostCopies(census, latest)} copies (${labelsOf(latest)})`
      throw new Violation('HEALTHY is earned', `${observer.name} says HEALTHY, but ${evidence}`)
    }
    for (const entry of this.ledger.owed.filter(isPin)) {
      if (census.copiesOf(entry.content) >= copies) continue
      const evidence = `${describe(entry)} has ${census.copiesOf(entry.content)} copies`
      throw new Violation('HEALTHY is earned', `${observer.name} says HEALTHY, but ${evidence}`)
    }
  }

  checkEmpty(host: Host): void {
    const count = takeCensus(this.#hosts).blockCountOf(host)
    if (count > 0) throw new Violation('a node can offer no space', `${host.name} stores ${count} blocks`)
  }

  /** Written blocks that are still in a store, described for a message. */
  remainingBlocks(): string[] {
    const census = takeCensus(this.#hosts)
    const remaining = [...this.#written, ...this.#derived].filter(
      ([key]) => !this.#mayStay.has(key) && census.storesWith(key).length > 0
    )
    return [...new Set(remaining.map(([key, label]) => `${label} on ${census.storesWith(key).join(', ')}`))]
  }
}

function isPin({ type }: Entry): boolean {
  return type === 'pin' || type === 'link' || type === 'backup state'
}

function checkCount(census: Census, statement: string, content: Content, counted: number): void {
  const copies = census.copiesOf(content)
  if (copies < counted)
    throw new Violation(
      'copies are counted',
      `${statement} ${counted} copies, but ${copies} are stored and claimed`
    )
}

function sideOf(target: string, isSmall: boolean): string {
  return `${target} on the ${isSmall ? 'small' : 'large'} side`
}

/** A deletion needs no copies, so it counts as having all. */
function mostCopies(census: Census, versions: readonly Version[]): number {
  const copiesOf = (content: Content | undefined) =>
    content ? census.copiesOf(content) : Number.POSITIVE_INFINITY
  return Math.max(...versions.map(({ content }) => copiesOf(content)))
}

function labelsOf(versions: readonly Version[]): string {
  return [...new Set(versions.map(({ label }) => label))].join(' or ')
}
