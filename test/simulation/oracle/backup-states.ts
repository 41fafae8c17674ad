/** The states of one backup. Retention may remove a state only once `--keep-last` newer ones may exist. */
import { labelOfTitle } from '@cairn/blocks'
import type { Entry, Ledger, Selector } from './ledger.ts'
import { describe } from './ledger.ts'
import { Violation } from './violation.ts'

/** One run of `cairn backup`. Its title is empty if it saved no state, and undefined if that is unknown. */
export interface BackupRun {
  title?: string | undefined
}

export class BackupStates {
  readonly keepLast: number
  readonly #ledger: Ledger
  readonly #isOwn: Selector
  readonly #runs: BackupRun[] = []

  /** @param isOwn tells its states from those of other backups */
  constructor(ledger: Ledger, keepLast: number, isOwn: Selector = () => true) {
    this.#isOwn = isOwn
    this.#ledger = ledger
    this.keepLast = keepLast
  }

  /** Call it before the command starts, and fill in the title that it reports. */
  beginRun(): BackupRun {
    this.#runs.push({})
    return this.#runs.at(-1)!
  }

  /** Its states in the ledger. */
  readonly includes: Selector = (entry) => entry.type === 'backup state' && this.#isOwn(entry)

  /** A run has reported that it removed this state. It may have got its long title meanwhile. */
  prune(title: string, root: string): void {
    const isPruned = (entry: Entry): boolean =>
      this.includes(entry) &&
      labelOfTitle(entry.title ?? '') === labelOfTitle(title) &&
      entry.content.root === root
    const mayGo = (entry: Entry): boolean => this.#mayExpire(entry) || this.#isRepeated(entry)
    const early = this.#ledger.entries.find((entry) => isPruned(entry) && !mayGo(entry))
    if (early !== undefined)
      throw new Violation('retained data stays', `${describe(early)} was pruned before it had expired`)
    this.#ledger.release(isPruned)
  }

  /** A run has failed, and may have removed states without reporting them. */
  mayHavePruned(): void {
    this.#ledger.doubt((entry) => this.#mayExpire(entry))
  }

  /** Unchanged runs without a quorum replace each other's states. An older and a newer one have the root. */
  #isRepeated({ title = '', content }: Entry): boolean {
    const same = this.#ledger.entries.filter((one) => this.includes(one) && one.content.root === content.root)
    const titles = same.flatMap((one) => one.title ?? [])
    return titles.some((one) => one < title) && titles.some((one) => one > title)
  }

  /** Titles sort by time. The run that saved the state is among those counted. */
  #mayExpire(entry: Entry): boolean {
    const { title = '' } = entry
    const notOlder = this.#runs.filter((run) => run.title === undefined || run.title >= title)
    return this.includes(entry) && notOlder.length > this.keepLast
  }
}
