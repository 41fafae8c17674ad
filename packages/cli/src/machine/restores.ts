/** A browser's restores. Each is `cairn restore --wait` in a child process, and outlasts the page. */
import { randomUUID } from 'node:crypto'
import { type BackupTasks, type MachinesToSwitchOn, machinesText, type Part } from '@cairn/backup'
import { pathBelow } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import type { LocalCalls, Progress, Restore } from '@cairn/gateway/local'
import { EXIT } from '../output/failure.ts'
import { absolutePath } from './folders.ts'
import { readRestores, writeRestores } from './restore-list.ts'
import { parseSource } from './states.ts'

/** The most restores at once, which bounds their memory. */
const RUNNING_MAX = 4
/** The most restores in the list. The oldest that has finished makes way. */
const LISTED_MAX = 20

/** The fields of a command's JSON lines that describe a transfer. */
export interface TransferLine {
  progress?: Progress
  waiting?: MachinesToSwitchOn
  /** With `bytes`: the result of a restore. */
  files?: number
  bytes?: number
}

export interface Restoring {
  home: string
  warn(text: string): void
  /** Stops all restores. */
  signal: AbortSignal
  /** Runs a command of the CLI against this node. It rejects if it is stopped. */
  runCommand(
    name: string,
    args: readonly string[],
    options: { signal: AbortSignal; onLine(line: TransferLine): void }
  ): Promise<{ exit: number; error: string | undefined }>
}

export interface Restores {
  /** Newest first. */
  list(): Restore[]
  start(
    backups: BackupTasks,
    request: LocalCalls['restore']['request']
  ): Promise<LocalCalls['restore']['response']>
  stop(id: string): Promise<void>
  dismiss(id: string): Promise<void>
  /** Resolves once no restore is running. */
  finished(): Promise<unknown>
}

export async function openRestores(options: Restoring): Promise<Restores> {
  const { home, warn } = options
  let restores = await readRestores(home, warn)
  const running = new Map<string, { stop: AbortController; finished: Promise<void> }>()
  let saved = Promise.resolve()
  const save = (): Promise<void> => {
    saved = saved
      .then(() => writeRestores(home, restores))
      .catch(({ message }: Error) => warn(`cannot save the list of restores: ${message}`))
    return saved
  }
  const stop = async (id: string): Promise<void> => {
    running.get(id)?.stop.abort()
    await running.get(id)?.finished
  }
  const begin = (restore: Restore, parts: readonly Part[]): void => {
    const { id, target } = restore
    checkMayBegin(
      target,
      restores.filter((one) => running.has(one.id))
    )
    const others = restores.filter((one) => one.target !== target)
    const evicted = others.length < LISTED_MAX ? undefined : others.findLast((one) => !running.has(one.id))
    restores = [restore, ...others.filter((one) => one !== evicted)]
    const controller = new AbortController()
    const signal = AbortSignal.any([options.signal, controller.signal])
    const finished = run({ ...options, signal }, restore, parts)
      .then(save)
      .finally(() => running.delete(id))
    running.set(id, { stop: controller, finished })
  }
  return {
    list: () => restores,
    async start(backups, request) {
      const source = parseSource(request)
      const { name, atMs, what } = source
      const isSame = (one: Restore, target: string) => one.target === target && parseSource(one).what === what
      const prepared = await backups.prepareRestore(source, {
        ...request,
        folder: absolutePath(request.folder),
        wasStopped: (target) => restores.some((one) => isSame(one, target) && one.status.type === 'stopped')
      })
      if (prepared.conflicts !== undefined) return { conflicts: prepared.conflicts }
      const { target, parts, formerPlan } = prepared
      const status = { type: 'running' } as const
      begin({ ...request, id: randomUUID(), name, atMs, target, status, formerPlan }, parts)
      await save()
      return {}
    },
    stop,
    async dismiss(id) {
      await stop(id)
      restores = restores.filter((one) => one.id !== id)
      await save()
    },
    finished: () => Promise.all([...running.values()].map(({ finished }) => finished))
  }
}

/** @throws CairnError BAD_REQUEST */
function checkMayBegin(target: string, running: readonly Restore[]): void {
  const overlapping = running.find((one) => pathBelow(one.target, target) ?? pathBelow(target, one.target))
  if (overlapping !== undefined)
    throw new CairnError(
      'BAD_REQUEST',
      `a restore to ${overlapping.target} is running; wait for it, or stop it`
    )
  if (running.length >= RUNNING_MAX)
    throw new CairnError('BAD_REQUEST', `${RUNNING_MAX} restores are running; wait for one, or stop it`)
}

/** Keeps the restore's status current. A part that fails does not hold up the others. Never rejects. */
async function run(
  { runCommand, signal }: Restoring,
  restore: Restore,
  parts: readonly Part[]
): Promise<void> {
  const done = { files: 0, bytes: 0 }
  let progress: Progress | undefined
  let failure: string | undefined
  const onLine = ({ waiting, files, bytes, progress: ofPart }: TransferLine): void => {
    if (files !== undefined && bytes !== undefined) {
      done.files += files
      done.bytes += bytes
    }
    if (ofPart === undefined && waiting === undefined) return
    progress = ofPart === undefined ? progress : withBytesDone(ofPart, done.bytes)
    restore.status = { type: 'running', progress, waitingFor: waiting && machinesText(waiting) }
  }
  try {
    for (const { what, target } of parts) {
      const flags = [`--target=${target}`, '--wait', ...(restore.replace === true ? ['--force'] : [])]
      const args = ['restore', ...flags, '--', what]
      const { exit, error } = await runCommand(restore.name, args, { signal, onLine })
      if (exit !== EXIT.ok) failure ??= error ?? `exit code ${exit}`
    }
    restore.status = failure === undefined ? { type: 'done', ...done } : { type: 'failed', error: failure }
  } catch (error) {
    restore.status = signal.aborted
      ? { type: 'stopped' }
      : { type: 'failed', error: (error as Error).message }
  }
}

/** Adds the bytes of the earlier parts. */
function withBytesDone({ doneBytes, totalBytes, bytesPerSecond }: Progress, bytes: number): Progress {
  return { doneBytes: doneBytes + bytes, totalBytes: totalBytes && totalBytes + bytes, bytesPerSecond }
}
