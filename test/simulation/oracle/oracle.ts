/**
 * Checks the guarantees of docs/consistency.md against the disks and the history of writes. What a node
 * reports is only ever the claim under test, never the evidence.
 */
import type { Files, Host } from '../scenario/host.ts'
import { type Census, type Content, takeCensus } from './census.ts'
import { History, isVersionOf, type Version } from './history.ts'
import { keyOfBytes } from './stored-blocks.ts'

export const REPLICAS = 3
export const MAJORITY = 2

export class Violation extends Error {
  override readonly name = 'Violation'
  readonly guarantee: string

  constructor(guarantee: string, evidence: string) {
    super(`${guarantee}: ${evidence}`)
    this.guarantee = guarantee
  }
}

export class Oracle {
  /** By name, or by bucket and key. */
  readonly histories = new Map<string, History>()
  /** Disks that were lost or restored since everything last had all its copies. */
  losses = 0
  readonly #hosts: readonly Host[]
  /** The step that first wrote each block, by key. */
  readonly #written = new Map<string, string>()

  constructor(hosts: readonly Host[]) {
    this.#hosts = hosts
  }

  historyOf(target: string): History {
    if (!this.histories.has(target)) this.histories.set(target, new History())
    return this.histories.get(target)!
  }

  /** Call it before the write is sent. */
  beginWrite(target: string, version: Version): void {
    this.historyOf(target).begin(version)
    for (const bytes of Object.values(version.content?.files ?? {}))
      if (!this.#written.has(keyOfBytes(bytes))) this.#written.set(keyOfBytes(bytes), version.label)
  }

  /** @param promised the copies that the acknowledgement stands for */
  acknowledge(target: string, version: Version, promised: number): void {
    this.historyOf(target).confirm(version)
    if (version.content === undefined) return
    const copies = takeCensus(this.#hosts).copiesOf(version.content)
    if (copies < promised)
      throw new Violation(
        'copies are counted',
        `${target} was acknowledged with ${promised}, but has ${copies}`
      )
    // The census does not see the index of a bucket, so only a folder is known to be whole.
    if (promised === REPLICAS && version.content.root !== undefined) this.historyOf(target).markReplicated()
  }

  /** @param files undefined if the answer was "not found" */
  checkRead(target: string, files: Files | undefined): void {
    const history = this.historyOf(target)
    const allowed = this.losses === 0 ? history.latest : [history.current, ...history.recoverable]
    const found = allowed.find((version) => isVersionOf(version, files))
    if (found === undefined) {
      const result = files === undefined ? 'was not found' : 'has other content'
      throw new Violation('reads are linearizable', `${target} ${result}; expected ${labelsOf(allowed)}`)
    }
    history.confirm(found)
  }

  /** A read has failed although every node is online, and `recover` has run. */
  checkUnreadable(target: string, reason: string): void {
    if (this.losses === 0 || this.historyOf(target).isProtected)
      throw new Violation('a write endangers only itself', `${target} cannot be read: ${reason}`)
  }

  /** Always true: a version that had all its copies, or a later one, lacks only those of lost disks. */
  checkCopies(): void {
    const census = takeCensus(this.#hosts)
    for (const [target, { isProtected, recoverable }] of this.histories) {
      if (!isProtected || mostCopies(census, recoverable) >= REPLICAS - this.losses) continue
      const evidence = `${target} has ${mostCopies(census, recoverable)} copies after ${this.losses} losses`
      throw new Violation('a write endangers only itself', `${evidence} (${labelsOf(recoverable)})`)
    }
  }

  /** A node says HEALTHY, so whatever the names retain must have at least this many copies. */
  checkHealthy(observer: Pick<Host, 'name'>, copies: number): void {
    const census = takeCensus(this.#hosts)
    for (const [target, { latest }] of this.histories) {
      if (mostCopies(census, latest) >= copies) continue
      const evidence = `${target} has ${mostCopies(census, latest)} copies (${labelsOf(latest)})`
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
    const remaining = [...this.#written].filter(([key]) => census.storesWith(key).length > 0)
    return [...new Set(remaining.map(([key, label]) => `${label} on ${census.storesWith(key).join(', ')}`))]
  }
}

/** A deletion needs no copies, so it counts as having all. */
function mostCopies(census: Census, versions: readonly Version[]): number {
  const copiesOf = (content: Content | undefined) => (content ? census.copiesOf(content) : REPLICAS)
  return Math.max(...versions.map(({ content }) => copiesOf(content)))
}

function labelsOf(versions: readonly Version[]): string {
  return [...new Set(versions.map(({ label }) => label))].join(' or ')
}
