/** The calls that a browser with local authority makes to this machine. */
import { createBackups, type Scheduler } from '@cairn/backup'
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

export async function openMachine(options: MachineOptions): Promise<Machine> {
  const { home, url, scheduler } = options
  const restores = await openRestores(options)
  // The host has no reporter, because the responses carry the outcomes.
  const hostOf = async (signal: AbortSignal) => ({ ...(await openHost({ home, node: [url] })), signal })
  const backupsOf = async (signal: AbortSignal) => createBackups(await hostOf(signal))
  const calls: LocalCallTable = {
    ...correctionCalls({ home, hostOf, restart: options.restart }),
    folders: ({ path }, signal) => listFolders(path, signal),
    measure: async (plan, signal) =>
      (await backupsOf(signal)).estimate({ ...plan, paths: absolutePaths(plan.paths) }),
    exclusions: async ({ name, paths }, signal) => ({
      exclude: await (await backupsOf(signal)).exclusions(name, paths.map(absolutePath))
    }),
    async phrase() {
      const { secret } = await ownSecret(home)
      return (await isPhraseUnseen(home)) ? { phrase: phraseOf(secret) } : {}
    },
    'confirm-phrase': () => recordPhraseSeen(home),
    activity: async () => ({
      ...(await scheduler.list(() => hostOf(options.signal))),
      restores: restores.list()
    }),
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
      (await backupsOf(signal)).redate(name, { async confirm() {}, onRedated() {} }),
    stored: async (_, signal) => ({ backups: await (await backupsOf(signal)).cards() }),
    removed: async (_, signal) => ({ backups: await listRemoved(await backupsOf(signal)) }),
    async 'bring-back'({ name }, signal) {
      await (await backupsOf(signal)).bringBack(name)
    },
    browse: async (request, signal) => browse(await hostOf(signal), request),
    search: async (request, signal) => search(await backupsOf(signal), request),
    versions: async ({ name, path }, signal) => ({
      versions: await versionsOf(await backupsOf(signal), name, path)
    }),
    destination: async (source, signal) => (await backupsOf(signal)).destination(parseSource(source)),
    restore: async (request, signal) => restores.start(await backupsOf(signal), request),
    'stop-restore': ({ id }) => restores.stop(id),
    'dismiss-restore': ({ id }) => restores.dismiss(id)
  }
  return { calls, finished: restores.finished }
}
