/** The calls that a browser with local authority makes to this machine. */
import {
  type Context,
  checkedEstimate,
  defaultDestination,
  exclusionsOf,
  listStored,
  redate,
  restoreRemovedStates,
  type Scheduler
} from '@cairn/backup'
import { phraseOf } from '@cairn/client'
import type { LocalCallTable } from '@cairn/gateway/local'
import { openHost } from '../session/host.ts'
import { parseName } from '../session/parse.ts'
import { isPhraseUnseen, ownSecret, recordPhraseSeen } from '../session/secret.ts'
import { correctionCalls, type Restart } from './corrections.ts'
import { absolutePath, absolutePaths, listFolders } from './folders.ts'
import { openRestores, type Restoring } from './restores.ts'
import { browse, listRemoved, parseSource, search, versionsOf } from './states.ts'

export interface MachineOptions extends Restoring {
  scheduler: Scheduler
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
  const { home, url, scheduler } = options
  const restores = await openRestores(options)
  const contextOf = async (signal: AbortSignal): Promise<Context> => ({
    ...(await openHost({ home, node: [url] })),
    signal,
    reporter: SILENT
  })
  const calls: LocalCallTable = {
    ...correctionCalls({ home, contextOf, restart: options.restart }),
    folders: ({ path }, signal) => listFolders(path, signal),
    measure: async (plan, signal) =>
      checkedEstimate(await contextOf(signal), { ...plan, paths: absolutePaths(plan.paths) }),
    exclusions: async ({ name, paths }, signal) => ({
      exclude: await exclusionsOf(await contextOf(signal), name, paths.map(absolutePath))
    }),
    async phrase() {
      const { secret } = await ownSecret(home)
      return (await isPhraseUnseen(home)) ? { phrase: phraseOf(secret) } : {}
    },
    'confirm-phrase': () => recordPhraseSeen(home),
    activity: async () => ({ ...(await scheduler.list(contextOf)), restores: restores.list() }),
    async schedule(plan) {
      const name = plan.isNew ? parseName(plan.name.trim().normalize('NFC')) : plan.name
      await scheduler.save({ ...plan, name, paths: absolutePaths(plan.paths) })
    },
    unschedule: ({ name }) => scheduler.unschedule(name),
    run: ({ name, option }) => scheduler.runNow(name, option),
    pause: ({ name }) => scheduler.pause(name),
    cancel: ({ name }) => scheduler.cancel(name),
    'remove-damaged': () => scheduler.removeDamaged(),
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
    destination: async (source, signal) => defaultDestination(await contextOf(signal), parseSource(source)),
    restore: async (request, signal) => restores.start(await contextOf(signal), request),
    'stop-restore': ({ id }) => restores.stop(id),
    'dismiss-restore': ({ id }) => restores.dismiss(id)
  }
  return { calls, finished: restores.finished }
}
