/** The public API. Each call gets a context of its own, with its signal and its listener. */

import type { BackupHost, Context } from './api/context.ts'
import type { CallOptions } from './api/events.ts'
import type { BackupOptions, RestoreOptions } from './api/options.ts'
import type { BackupResult, RestoreResult, StateInfo } from './api/results.ts'
import { restore } from './restore/restore.ts'
import { listStates } from './run/listing.ts'
import { backUp } from './run/run.ts'
import { allBackups } from './states/states.ts'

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

export function createBackups(host: BackupHost): Backups {
  return {
    run: (paths, { signal, onEvent, ...options }) =>
      call(host, { signal, onEvent }, (context) => backUp(context, [paths].flat(), options)),
    restore: (source, { signal, onEvent, ...options }) =>
      call(host, { signal, onEvent }, (context) => restore(context, source, options)),
    names: (options = {}) =>
      call(host, options, async ({ client, signal }) =>
        [...(await allBackups(await client(), signal)).keys()].sort()
      ),
    states: (name, options = {}) =>
      call(host, options, async (context) =>
        (await listStates(context, name)).states.map(({ name: title, root, atMs, bytes, ...state }) => {
          return { title, root, atMs, bytes, isIncomplete: state.incomplete, isLost: state.lost }
        })
      )
  }
}

async function call<T>(
  host: BackupHost,
  {
    signal = new AbortController().signal,
    onEvent
  }: { [K in keyof CallOptions]: CallOptions[K] | undefined },
  work: (context: Context) => Promise<T>
): Promise<T> {
  const reporter: Context['reporter'] = {
    info: (message) => onEvent?.({ type: 'info', message }),
    warn: (message) => onEvent?.({ type: 'warning', message }),
    emit: (event) => onEvent?.(event),
    showsProgress: onEvent !== undefined
  }
  signal.throwIfAborted()
  try {
    return await work({ ...host, signal, reporter })
  } catch (error) {
    signal.throwIfAborted() // the failures of a cancelled call are its consequences
    throw error
  }
}
