/** The tasks of backups: the calls of programs, the subcommands of `cairn backup`, and the web UI's. */

import type { Change } from '@cairn/client'
import { type BackupHost, call, contextOf } from './api/context.ts'
import type { CallOptions } from './api/events.ts'
import type { RestoreOptions } from './api/options.ts'
import type { StateInfo } from './api/results.ts'
import { diffStates } from './inspect/diff.ts'
import { listVersions } from './inspect/versions.ts'
import {
  defaultDestination,
  prepareRestore,
  type RestoreRequest,
  type Source
} from './restore/destination.ts'
import { restoreChanges } from './restore/dry-run.ts'
import { type Disk, type DiskRestoreOptions, findOnDisk, restoreFromDisk } from './restore/from-disk.ts'
import { type RestoreHooks, restore } from './restore/restore.ts'
import { isLatestSafe, restoreSample } from './run/checks.ts'
import { dryRun } from './run/dry-run.ts'
import { listAllStates, listBackups, listStates, listStored } from './run/listing.ts'
import type { RunOptions } from './run/plan.ts'
import { publish } from './run/publish.ts'
import { type RedateHooks, redate } from './run/redate.ts'
import { type RemovalOptions, removeBackup } from './run/removal.ts'
import { type RewriteOptions, rewrite } from './run/rewrite.ts'
import { backUp, type RunHooks } from './run/run.ts'
import { findFiles } from './run/search.ts'
import { changeSchedule, removeSchedule, type ScheduleChange } from './schedules/changes.ts'
import { removedLockedStates, restoreRemovedStates, type StateHooks } from './states/locks.ts'
import { checkedEstimate, exclusionsOf, type PlannedRun } from './states/next-run.ts'
import { remainsOfBackup } from './states/partial.ts'
import { allBackups } from './states/states.ts'

export type BackupTasks = ReturnType<typeof createBackups>

export function createBackups(host: BackupHost) {
  const context = contextOf(host)
  const { client, signal } = context
  return {
    // `Backups`, with hooks for a terminal
    run: (
      paths: string | readonly string[],
      { signal, onEvent, ...options }: RunOptions & CallOptions,
      hooks?: RunHooks
    ) => call(host, { signal, onEvent }, (one) => backUp(one, [paths].flat(), options, hooks)),
    restore: (
      source: string,
      { signal, onEvent, ...options }: RestoreOptions & CallOptions,
      hooks?: RestoreHooks
    ) => call(host, { signal, onEvent }, (one) => restore(one, source, options, hooks)),
    names: (options: CallOptions = {}) =>
      call(host, options, async ({ signal }) =>
        [...(await allBackups(await client(), signal)).keys()].sort()
      ),
    states: (name: string, options: CallOptions = {}): Promise<StateInfo[]> =>
      call(host, options, async (one) =>
        (await listStates(one, name)).states.map(({ name: title, root, atMs, bytes, ...state }) => {
          return { title, root, atMs, bytes, isIncomplete: state.incomplete, isLost: state.lost }
        })
      ),

    // Reading
    dryRun: (paths: readonly string[], options: RunOptions, onChange: (change: Change) => void) =>
      dryRun(context, paths, options, onChange),
    dryRestore: (source: string, options: RestoreOptions) => restoreChanges(context, source, options),
    list: () => listBackups(context),
    history: (name: string) => listAllStates(context, name),
    versions: (path: string) => listVersions(context, path),
    find: (pattern: string, name: string | undefined) => findFiles(context, pattern, name),
    diff: (first: string, second: string | undefined) => diffStates(context, first, second),
    removedStates: async () => removedLockedStates(await client(), signal),
    remains: async (name: string) => remainsOfBackup(await client(), name, signal),

    // Changing
    rewrite: (name: string, options: RewriteOptions) => rewrite(context, name, options),
    remove: (name: string, options: RemovalOptions) => removeBackup(context, name, options),
    bringBack: (name: string, hooks?: StateHooks) => restoreRemovedStates(context, name, hooks),
    redate: (name: string, hooks: RedateHooks) => redate(context, name, hooks),
    schedule: (name: string, change: ScheduleChange) => changeSchedule(context, name, change),
    unschedule: (name: string) => removeSchedule(host.home, name),

    // The jobs of the scheduler
    publish: (name: string) => publish(context, name),
    isLatestSafe: (name: string) => isLatestSafe(context, name),
    testRestore: (name: string) => restoreSample(context, name),

    // Without a node
    findOnDisk: (disk: Disk) => findOnDisk(context, disk),
    restoreFromDisk: (disk: Disk, source: string, options: DiskRestoreOptions) =>
      restoreFromDisk(context, disk, source, options),

    // The web UI
    cards: () => listStored(context),
    estimate: (plan: PlannedRun) => checkedEstimate(context, plan),
    exclusions: (name: string, folders: readonly string[]) => exclusionsOf(context, name, folders),
    destination: (source: Source) => defaultDestination(context, source),
    prepareRestore: (source: Source, request: RestoreRequest) => prepareRestore(context, source, request)
  }
}
