/** The calls that programs have. */
import type { CallOptions } from './events.ts'
import type { BackupOptions, RestoreOptions } from './options.ts'
import type { BackupResult, RestoreResult, StateInfo } from './results.ts'

export interface Backups {
  /**
   * Saves a state of these folders or files, and then removes the states that have expired. It rejects only
   * if no state was saved, or if it is cancelled.
   */
  run(paths: string | readonly string[], options: BackupOptions & CallOptions): Promise<BackupResult>
  /** @param source `NAME`, `NAME@TIME` or a title, optionally followed by `/PATH` */
  restore(source: string, options: RestoreOptions & CallOptions): Promise<RestoreResult>
  /** The names of the backups that have a state, sorted. */
  names(options?: CallOptions): Promise<string[]>
  /** The states of one backup, newest first. */
  states(name: string, options?: CallOptions): Promise<StateInfo[]>
}
