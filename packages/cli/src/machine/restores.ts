/** A browser's restores. Each is `cairn restore --wait` in a child process, and outlasts the page. */
import { randomUUID } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type Context, type MachinesToSwitchOn, machinesText, pathBelow } from '@cairn/backup/internal'
import { syncPaths } from '@cairn/blocks/internal/node'
import { CairnError } from '@cairn/core'
import type { LocalCalls, Progress, Restore, RestoreStatus } from '@cairn/gateway/internal/local'
import { EXIT } from '../output/failure.ts'
import { checkOutsideHome, conflictsOf, formerPlan, targetOf } from './destination.ts'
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
    context: Context,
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
  const begin = (restore: Restore, replace: boolean): void => {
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
    const finished = run({ ...options, signal }, restore, replace)
      .then(save)
      .finally(() => running.delete(id))
    running.set(id, { stop: controller, finished })
  }
  return {
    list: () => restores,
    async start(context, { replace, ...request }) {
      const { name, atMs, what } = parseSource(request)
      const target = targetOf(request)
      await checkOutsideHome(context, what, target)
      // A restore that continues finds its own files. Without `replace` it overwrites none, but fails.
      const earlier = restores.find((one) => one.target === target && parseSource(one).what === what)
      const needsCheck = !replace && earlier?.status.type !== 'stopped'
      const conflicts = needsCheck ? await conflictsOf(context, request, request) : undefined
      if (conflicts !== undefined) return { conflicts }
      const former = request.path.length === 0 ? await formerPlan(context, request, target) : undefined
      context.signal.throwIfAborted()
      await makeFolders(dirname(target))
      const status = { type: 'running' } as const
      begin({ ...request, id: randomUUID(), name, atMs, target, status, formerPlan: former }, replace)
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

/** Durably, because the restore syncs only from its target's parent down. */
async function makeFolders(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true })
  if (first === undefined) return
  const names = pathBelow(dirname(first), path) ?? []
  await syncPaths(names.map((_, depth) => join(dirname(first), ...names.slice(0, depth))))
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

/** Keeps the restore's status current. Never rejects. */
async function run({ runCommand, signal }: Restoring, restore: Restore, replace: boolean): Promise<void> {
  let progress: Progress | undefined
  let result = { files: 0, bytes: 0 }
  const onLine = ({ waiting, files, bytes, ...line }: TransferLine): void => {
    if (files !== undefined && bytes !== undefined) result = { files, bytes }
    if (line.progress === undefined && waiting === undefined) return
    progress = line.progress ?? progress
    restore.status = { type: 'running', progress, waitingFor: waiting && machinesText(waiting) }
  }
  const flags = [`--target=${restore.target}`, '--wait', ...(replace ? ['--force'] : [])]
  const args = ['restore', ...flags, '--', parseSource(restore).what]
  restore.status = await runCommand(restore.name, args, { signal, onLine }).then(
    ({ exit, error = `exit code ${exit}` }): RestoreStatus =>
      exit === EXIT.ok ? { type: 'done', ...result } : { type: 'failed', error },
    ({ message }: Error) => (signal.aborted ? { type: 'stopped' } : { type: 'failed', error: message })
  )
}
