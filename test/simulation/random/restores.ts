/** Restores over the user's files, each after its dry run. */
import { posix } from 'node:path'
import type { DocumentState } from '../oracle/document-states.ts'
import type { Permission } from '../oracle/user-files.ts'
import { Violation } from '../oracle/violation.ts'
import type { Files, Host } from '../scenario/host.ts'
import { tryCommand } from './commands.ts'
import { rowsOf } from './json-rows.ts'
import { isEverybodyOn } from './run.ts'
import type { Restore, RestoreTarget } from './steps.ts'
import { addFiles, below, FOLDER, filesIn, guarded, HOME, isMounted, MOUNT_POINTS } from './user-folder.ts'
import { mustSucceed, type Writer } from './write.ts'

const PART = '2024'

interface Placement {
  /** The part of the state that is restored, with a final slash, or else empty. */
  readonly part: string
  readonly directory: string
  /** Whether that part was made from this directory. */
  readonly isOwn: boolean
}

const PLACEMENTS: Record<RestoreTarget, Placement> = {
  own: { part: '', directory: FOLDER, isOwn: true },
  'own part': { part: `${PART}/`, directory: `${FOLDER}/${PART}`, isOwn: true },
  parent: { part: '', directory: HOME, isOwn: false },
  'above part': { part: `${PART}/`, directory: FOLDER, isOwn: false },
  copy: { part: '', directory: `${HOME}/copy`, isOwn: false }
}

/** The files of a state, under the paths that the restore gives them. */
function placed(files: Files, { part, directory }: Placement): Files {
  const inPart = Object.entries(files).filter(([path]) => path.startsWith(part))
  return below(directory, Object.fromEntries(inPart.map(([path, bytes]) => [path.slice(part.length), bytes])))
}

/** @param planned the paths that the dry run would remove, or undefined if it has failed */
function permissionOf(
  host: Host,
  { content, coverage }: DocumentState,
  { target, flags }: Restore,
  planned: readonly string[] | undefined
): Permission {
  const placement = PLACEMENTS[target]
  const { part, directory, isOwn } = placement
  const stored = placed(content.files, placement)
  const mounted = MOUNT_POINTS.filter((disk) => isMounted(host, disk)).map((disk) => `${FOLDER}/${disk}/`)
  const isSaved = (disk: string) => isOwn && Object.keys(stored).some((path) => path.startsWith(disk))
  const otherDisks = mounted.filter((disk) => !isSaved(disk))
  const mayAct = isOwn || flags.includes('--yes') || flags === '--force' || !planned?.length
  return {
    replacements:
      flags === '' || !mayAct ? {} : { ...placed(content.optionalFiles ?? {}, placement), ...stored },
    mayResume: true,
    objectionTo(path) {
      if (!flags.includes('--delete')) return 'it has no --delete'
      if (!path.startsWith(`${directory}/`)) return 'that is outside the target'
      if (!isOwn && !flags.includes('--yes')) return 'the state was made from another folder'
      if (otherDisks.some((disk) => path.startsWith(disk))) return 'that is on another disk'
      if (path in stored) return 'the state has that file'
      if (coverage(part + posix.relative(directory, path)) === 'left out')
        return 'the state does not cover it'
      return planned?.includes(path) === false ? 'its dry run has not listed it' : undefined
    }
  }
}

export async function restoreDocuments(writer: Writer, restore: Restore): Promise<void> {
  const { run, host } = writer
  const { documents } = run
  const state = documents.states.at(restore.state === 'oldest' ? 0 : -1)
  if (run.splitOff !== undefined || state === undefined) return
  const placement = PLACEMENTS[restore.target]
  const { part, directory, isOwn } = placement
  if (restore.target === 'copy') addFiles(host, directory, filesIn(host, FOLDER))
  const source = posix.join(state.title, part).replace(/\/$/, '')
  const command = `restore ${source} --target ${directory} ${restore.flags}`.trim()

  const dryRun = await guarded(host, `${command} --dry-run`, () =>
    tryCommand(host, `${command} --dry-run --json`)
  )
  const changes = rowsOf<{ what?: string; path: string }>(dryRun.stdout)
  const removals = changes.flatMap(({ what, path }) => (what === 'removed' ? `${directory}/${path}` : []))
  const planned = dryRun.exit === 0 ? removals : undefined
  const permission = permissionOf(host, state, restore, planned)
  const { exit, stderr } = await guarded(host, command, () => tryCommand(host, command), permission)

  const isAgreed = restore.flags !== '' && ((isOwn && state.host === host) || restore.flags !== '--delete')
  const mustRestore = isAgreed && documents.isOwed(state) && mustSucceed(run) && isEverybodyOn(run)
  if (exit !== 0 && mustRestore)
    throw new Violation('a sound network is available', `cairn ${command}: ${stderr}`)
  if (exit === 0) checkRestored(host, command, placed(state.content.files, placement), planned ?? [])
}

/** The command has reported success, so its plan must be carried out, and survive a power cut. */
function checkRestored(host: Host, command: string, files: Files, planned: readonly string[]): void {
  const { disk } = host.machine
  const present = below(HOME, host.readFiles(HOME))
  const left = planned.find((path) => disk.lookup(path) !== undefined)
  if (left !== undefined)
    throw new Violation('a restore follows its plan', `cairn ${command} has left ${left}`)
  for (const [path, bytes] of Object.entries(files)) {
    if (!present[path]?.equals(bytes))
      throw new Violation('a restore follows its plan', `cairn ${command} has not restored ${path}`)
    if (!disk.isSynced(disk.lookup(path)!, 0, bytes.length))
      throw new Violation('durable', `cairn ${command} has not synced ${path}`)
  }
}
