/**
 * The states of the backup whose selection of files changes. Each is known by its title, because a rewrite
 * gives it another root. The oracle derives what a state has and covers from the user's disk and flags alone.
 */
import type { Files, Host } from '../scenario/host.ts'
import { BackupStates } from './backup-states.ts'
import type { Content } from './census.ts'
import type { Entry, Ledger } from './ledger.ts'

const KEEP_LAST = 3

/** What a run does with a path of its folder. `unknown` follows a command with an unknown outcome. */
export type Coverage = (path: string) => 'covered' | 'left out' | 'unknown'

export interface DocumentState {
  readonly title: string
  readonly label: string
  /** The machine whose folder it was made from. */
  readonly host: Host
  coverage: Coverage
  content: Content
  /** Its pin in the ledger, as it was last listed. */
  entry: Entry
  /** Its title must be listed while the ledger has counted this many destructions. */
  owedUntil: number | undefined
}

export const filesWhere = (files: Files, isWanted: (path: string) => boolean): Files =>
  Object.fromEntries(Object.entries(files).filter(([path]) => isWanted(path)))

export class DocumentStates {
  readonly retention: BackupStates
  /** Oldest first, without those that retention has removed. */
  states: DocumentState[] = []
  /** The removable disk, as a run has last saved it. Some state must have these files while it is absent. */
  savedDisk: { files: Files; owedUntil: number | undefined } | undefined
  /** What later runs do with the paths that a rewrite has removed, and the destructions at that time. */
  #purge = { coverage: 'covered' as ReturnType<Coverage>, destructions: 0 }
  readonly #ledger: Ledger
  readonly #name: string

  constructor(ledger: Ledger, name: string) {
    this.#ledger = ledger
    this.#name = name
    this.retention = new BackupStates(ledger, KEEP_LAST, (entry) => entry.name === name)
  }

  /** A lost disk may take the record of a rewrite with it. */
  get purge(): ReturnType<Coverage> {
    const { coverage, destructions } = this.#purge
    return coverage === 'left out' && destructions < this.#ledger.destructions ? 'unknown' : coverage
  }

  set purge(coverage: ReturnType<Coverage>) {
    this.#purge = { coverage, destructions: this.#ledger.destructions }
  }

  isOwed({ owedUntil }: Pick<DocumentState, 'owedUntil'>): boolean {
    return owedUntil === this.#ledger.destructions
  }

  add(
    state: Pick<DocumentState, 'title' | 'label' | 'host' | 'coverage' | 'content'>,
    record: Pick<Entry, 'isInDoubt' | 'isRecordReplicated'>
  ): void {
    const owedUntil = record.isInDoubt ? undefined : this.#ledger.destructions
    this.states.push({ ...state, entry: this.#pin(state, record), owedUntil })
  }

  /** A run has reported that it removed this state. */
  prune(title: string, root: string): void {
    this.retention.prune(title, root)
    this.states = this.states.filter(
      (state) => state.title !== title || this.#ledger.entries.includes(state.entry)
    )
  }

  /** A run has failed, and may have removed states without reporting them. */
  mayHavePruned(): void {
    this.retention.mayHavePruned()
    for (const state of this.states.slice(0, -(KEEP_LAST - 1))) state.owedUntil = undefined
  }

  /** Call it before a rewrite. Until the states are listed again, each may have either root. */
  beginRewrite(isPurged: (path: string) => boolean): void {
    this.purge = this.purge === 'left out' ? 'left out' : 'unknown'
    for (const state of this.states) {
      const { files, optionalFiles } = state.content
      this.#ledger.release((entry) => entry === state.entry)
      state.content = {
        ...state.content,
        files: filesWhere(files, (path) => !isPurged(path)),
        optionalFiles: { ...optionalFiles, ...filesWhere(files, isPurged) }
      }
    }
  }

  /** The state no longer has those paths, so a restore must not delete what may be their only copy. */
  recordRewritten(state: DocumentState, isPurged: (path: string) => boolean): void {
    const { content, coverage } = state
    const optionalFiles = filesWhere(content.optionalFiles ?? {}, (path) => !isPurged(path))
    state.content = { ...content, optionalFiles }
    state.coverage = (path) => (isPurged(path) ? 'left out' : coverage(path))
  }

  /** After a rewrite, the state is listed with this root. */
  relist(state: DocumentState, root: string, record: Pick<Entry, 'isInDoubt' | 'isRecordReplicated'>): void {
    const { isDestroyed, content } = state.entry
    this.#ledger.release((entry) => entry === state.entry)
    state.content = { ...state.content, root }
    state.entry = this.#pin(state, record)
    state.entry.isDestroyed = isDestroyed && content.root === root
  }

  #pin(
    { title, label, content }: Pick<DocumentState, 'title' | 'label' | 'content'>,
    record: Pick<Entry, 'isInDoubt' | 'isRecordReplicated'>
  ): Entry {
    return this.#ledger.add(
      { type: 'backup state', label, name: this.#name, title, source: title, content },
      record
    )
  }
}
