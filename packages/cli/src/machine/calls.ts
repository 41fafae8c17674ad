/** The calls that a browser with local authority makes to this machine. */
import { type Context, listStored, redate, removeDamagedRecords, restoreRemovedStates } from '@cairn/backup'
import { phraseOf } from '@cairn/client'
import type { LocalCallTable } from '@cairn/gateway/local'
import { openHost } from '../session/host.ts'
import { isPhraseUnseen, ownSecret, recordPhraseSeen } from '../session/secret.ts'
import { correctionCalls, type Restart } from './corrections.ts'
import { defaultDestination } from './destination.ts'
import { listFolders } from './folders.ts'
import { openRestores, type Restoring } from './restores.ts'
import { listSchedules, pause, runNow, type Scheduling, saveSchedule, unschedule } from './schedules.ts'
import { checkNotEmpty, estimate, exclusionsOf } from './selection.ts'
import { browse, listRemoved, search, versionsOf } from './states.ts'

export interface MachineOptions extends Scheduling, Restoring {
  /** That of the node's HTTP API. */
  url: string
  restart?: Restart | undefined
}

export interface Machine {
  calls: LocalCallTable
  /** Resolves once the signal has stopped all restores. */
  finished(): Promise<unknown>
}

/** The responses carry the outcomes, so a listing's remarks for a terminal are not needed. */
const SILENT: Context['reporter'] = { info() {}, warn() {}, emit() {}, showsProgress: false }

export async function openMachine(options: MachineOptions): Promise<Machine> {
  const { home, url, runs } = options
  const restores = await openRestores(options)
  const contextOf = async (signal: AbortSignal): Promise<Context> => ({
    ...(await openHost({ home, node: [url] })),
    signal,
    reporter: SILENT
  })
  const measure: LocalCallTable['measure'] = async (plan, signal) => estimate(await contextOf(signal), plan)
  const calls: LocalCallTable = {
    ...correctionCalls({ home, contextOf, restart: options.restart }),
    folders: ({ path }, signal) => listFolders(path, signal),
    async measure(plan, signal) {
      await checkNotEmpty(home, plan)
      return await measure(plan, signal)
    },
    exclusions: async ({ name, paths }, signal) => ({
      exclude: await exclusionsOf(await contextOf(signal), name, paths)
    }),
    async phrase() {
      const { secret } = await ownSecret(home)
      return (await isPhraseUnseen(home)) ? { phrase: phraseOf(secret) } : {}
    },
    'confirm-phrase': () => recordPhraseSeen(home),
    activity: async () => ({ ...(await listSchedules(options, measure)), restores: restores.list() }),
    schedule: (plan) => saveSchedule(options, plan),
    unschedule: ({ name }) => unschedule(options, name),
    run: ({ name, option }) => runNow(options, name, option),
    pause: ({ name }) => pause(options, name),
    cancel: ({ name }) => runs.stop(name, 'cancelled'),
    'remove-damaged': () => removeDamagedRecords(home),
    // The page has asked the user.
    redate: async ({ name }, signal) =>
      redate(await contextOf(signal), name, { async confirm() {}, onRedated() {} }),
    stored: async (_, signal) => ({ backups: await listStored(await contextOf(signal)) }),
    removed: async (_, signal) => ({ backups: await listRemoved(await contextOf(signal)) }),
    async 'bring-back'({ name }, signal) {
      await restoreRemovedStates(await contextOf(signal), name)
    },
    browse: async (request, signal) => browse(await contextOf(signal), request),
    search: async (request, signal) => search(await contextOf(signal), request),
    versions: async ({ name, path }, signal) => ({
      versions: await versionsOf(await contextOf(signal), name, path)
    }),
    destination: async (source, signal) => defaultDestination(await contextOf(signal), source),
    restore: async (request, signal) => restores.start(await contextOf(signal), request),
    'stop-restore': ({ id }) => restores.stop(id),
    'dismiss-restore': ({ id }) => restores.dismiss(id)
  }
  return { calls, finished: restores.finished }
}
