/** The states of one backup. Retention may remove a state only once `--keep-last` newer ones may exist. */
import type { Entry, Ledger } from './ledger.ts'
import { describe } from './ledger.ts'
import { Violation } from './violation.ts'

/** One run of `cairn backup`. Without a reported title, it may have saved a state of any date. */
export interface BackupRun {
  title?: string | undefined
}

export class BackupStates {
  readonly keepLast: number
  readonly #ledger: Ledger
  readonly #runs: BackupRun[] = []

  constructor(ledger: Ledger, keepLast: number) {
    this.#ledger = ledger
    this.keepLast = keepLast
  }

  /** Call it before the command starts, and fill in the title that it reports. */
  beginRun(): BackupRun {
    this.#runs.push({})
    return this.#runs.at(-1)!
  }

  /** A run has reported that it removed this state. */
  prune(title: string, root: string): void {
    const isPruned = (entry: Entry): boolean => entry.title === title && entry.content.root === root
    const early = this.#ledger.entries.find((entry) => isPruned(entry) && !this.#mayExpire(entry))
    if (early !== undefined)
      throw new Violation('retained data stays', `${describe(early)} was pruned before it had expired`)
    this.#ledger.release(isPruned)
  }

  /** A run has failed, and may have removed states without reporting them. */
  mayHavePruned(): void {
    this.#ledger.doubt((entry) => this.#mayExpire(entry))
  }

  /** Titles sort by time. The run that saved the state is among those counted. */
  #mayExpire({ type, title = '' }: Entry): boolean {
    const notOlder = this.#runs.filter((run) => run.title === undefined || run.title >= title)
    return type === 'backup state' && notOlder.length > this.keepLast
  }
}
