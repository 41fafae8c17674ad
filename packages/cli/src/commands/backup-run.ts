/** `cairn backup PATH`: the output and the exit code of one run, or of a dry run. */

import {
  type BackupEvent,
  type BackupOptions,
  createBackups,
  type SavedState,
  type SettingFlags,
  settingsOf,
  settingsText,
  summaryText
} from '@cairn/backup'
import { omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { outputOfCommand } from '../local/command-input.ts'
import { printChange } from '../output/changes.ts'
import { describeFailure, EXIT, printFailure } from '../output/failure.ts'
import { safe } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import type { GlobalOptions, Session } from '../session/session.ts'
import { confirmPhrase, offerEncryption, remindOfPhrase } from './backup-phrase.ts'
import { report } from './put-report.ts'

export interface BackupFlags
  extends SettingFlags,
    Pick<BackupOptions, 'name' | 'encrypt' | 'replicas' | 'allowShrink' | 'cache'> {
  dryRun?: boolean
  /** The operands are a command, not paths. */
  stdinFromCommand?: boolean
  /** The signing key, from the global option. */
  key?: string
}

interface ScheduleFlags {
  every?: number
  at?: number
  before?: string
  after?: string
  ping?: string
}

export function flagsOf(command: Command): BackupFlags & ScheduleFlags {
  const key = command.optsWithGlobals<GlobalOptions>().key ?? process.env.CAIRN_KEY
  // Commander sets `cache` by default, but there is no `--cache` that a schedule could repeat.
  const { cache, ...flags } = command.opts<BackupFlags>()
  return { ...flags, ...(cache === false ? { cache } : {}), ...(key ? { key } : {}) }
}

const pathsIn = (operands: readonly string[], flags: BackupFlags): readonly string[] =>
  flags.stdinFromCommand === true ? ['-'] : operands

function optionsOf(flags: BackupFlags) {
  const { name, encrypt, replicas, allowShrink, cache } = flags
  const liftsPurged = flags.exclude === false
  return {
    name,
    liftsPurged,
    ...settingsOf(flags),
    ...omitUndefined({ encrypt, replicas, allowShrink, cache })
  }
}

/** Prints the outcome, failures included. Exit codes 0, 6 and 10 always mean that the state was saved. */
export async function runBackup(
  session: Session,
  operands: readonly string[],
  flags: BackupFlags
): Promise<number> {
  const { out, signal } = session
  try {
    let restoreHint = ''
    const onEvent = (event: BackupEvent): void => {
      if (event.type === 'saved') printSaved(out, event.state, restoreHint)
    }
    const backups = createBackups({ ...session, offerEncryption: () => offerEncryption(session) })
    const options = { ...optionsOf(flags), onEvent }
    const result = await backups.run(pathsIn(operands, flags), options, {
      openInput: () =>
        flags.stdinFromCommand === true ? outputOfCommand(operands, signal) : out.streams.stdin,
      onStart: () => remindOfPhrase(session),
      onEncrypt: () => confirmPhrase(session),
      onStored(uploaded) {
        restoreHint = uploaded.restoreHint
        report(out, { ack: 'all', isBackup: true }, uploaded)
      }
    })
    if (result.retentionError === undefined) return exitOf(result)
    return fail(out, 'backup saved, but old states were not removed', result.retentionError)
  } catch (error) {
    signal.throwIfAborted()
    return fail(out, 'backup NOT saved', error)
  }
}

function exitOf({ skipped, copies, wantedCopies, isPending }: SavedState): number {
  if (skipped.unread.count > 0) return EXIT.incomplete
  return copies < wantedCopies || isPending ? EXIT.underReplicated : EXIT.ok
}

function fail(out: Output, outcome: string, error: unknown): number {
  const failure = describeFailure(error)
  printFailure({ ...failure, message: `${outcome}: ${failure.message}` }, out)
  return failure.exit
}

function printSaved(out: Output, state: SavedState, restoreHint: string): void {
  const { title, root, skipped, summary } = state
  const text = () => `${safe(title)}  ${summaryText(summary)} added`
  if (state.isPending) {
    out.result({ title, root, pending: true, skipped, summary }, text)
    return
  }
  out.info(restoreHint)
  if (state.isNew) out.result({ title, root, skipped, summary }, text)
  else if (out.json) out.result({ latest: title, skipped, summary }, () => '')
}

export async function runDry(
  session: Session,
  paths: readonly string[],
  flags: BackupFlags
): Promise<number> {
  const { out } = session
  const { expiring, retention, skipped, summary } = await createBackups(session).dryRun(
    pathsIn(paths, flags),
    optionsOf(flags),
    (change) => printChange(out, change)
  )
  const rules = settingsText({ ...(retention && { retention }) })
  for (const title of expiring)
    out.result(
      { expires: title, retention },
      () => `would remove ${safe(title)}, which expires under ${rules}`
    )
  out.result(
    { dryRun: true, skipped, summary },
    () => `dry run, nothing saved: ${summaryText(summary)} to read`
  )
  return skipped.unread.count > 0 ? EXIT.incomplete : EXIT.ok
}
