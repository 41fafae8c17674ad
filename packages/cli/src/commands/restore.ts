/** `cairn restore`: `cairn get` with a target that must be named, as other backup tools have it. */
import type { Ref } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { incompleteText } from '../output/backups.ts'
import { operand, safe } from '../output/format.ts'
import { readSecret } from '../session/secret.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { backupRef, isIncomplete, readBackupRecord, skippedOf } from '../trees/backup-record.ts'
import { allBackups, type BackupState, findState, latestState, parseTitle } from '../trees/backup-states.ts'
import { type GetFlags, toDisk, writeFlags } from './get.ts'

export function addRestore(parent: Command, program: Program): void {
  const command = parent
    .command('restore')
    .argument('<NAME[@TIME][/PATH]>')
    .summary('restore a backup, or a part of it')
    .description(
      'Restore the latest state of a backup, or with NAME@2026-01-31 or NAME@yesterday the last one until ' +
        'then. Every block is verified. Run the command again to resume.'
    )
    .option('-o, --target <PATH>', 'where to restore it (required)')
  writeFlags(command).action(act(program, restore, { again: 'run the same command again to resume' }))
}

async function restore(session: Session, what: string, command: Command): Promise<void> {
  const { target, ...flags } = command.opts<GetFlags & { target?: string }>()
  if (target === undefined || target === '-') {
    throw new CairnError('BAD_REQUEST', 'cairn restore needs a path to write to', {
      hint: `cairn restore --target PATH ${operand(what)}; cairn get writes to the current folder or stdout`
    })
  }
  await toDisk(session, what, { ...flags, output: target })
  await warnOfState(session, what).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    session.out.warn(
      `restored, but could not check whether the state is complete and the latest: ${safe(error.message)}`
    )
  })
}

/** Warns if the restored state is incomplete, or if its name is behind the latest state. */
async function warnOfState(session: Session, what: string): Promise<void> {
  const { out, signal } = session
  if (/^\s*https?:/i.test(what)) return
  const client = await session.client()
  const dated = (await findState(what, client, signal))?.state
  if (dated !== undefined) {
    const name = parseTitle(dated.name)?.name ?? dated.name
    return await warnIfIncomplete(session, dated, await backupRef(client, name, signal))
  }
  for (const [name, states] of await allBackups(client, signal)) {
    if (!`${what}/`.startsWith(`${name}/`)) continue
    const [latest, ref] = [latestState(states, Date.now()), await backupRef(client, name, signal)]
    const restored = states.find(({ root }) => root.equals(ref?.root))
    if (restored !== undefined) await warnIfIncomplete(session, restored, ref)
    // A backup without a quorum saves its state, and leaves the name at the previous one.
    if (latest === undefined || restored === undefined || restored.atMs >= latest.atMs) continue
    const newer = operand(latest.name + what.slice(name.length))
    out.warn(
      `restored ${safe(restored.name)}, but ${safe(name)} has a newer state, ${safe(latest.name)}.\n` +
        `  To restore that one, run: cairn restore --target PATH ${newer}`
    )
  }
}

/** Only the last run's record has the paths. */
async function warnIfIncomplete(
  { home, out }: Session,
  state: BackupState,
  ref: Ref | undefined
): Promise<void> {
  if (ref === undefined || !isIncomplete(state.root, ref.metadata)) return
  const record = await readBackupRecord(ref.metadata, await readSecret(home))
  const unread = state.root.equals(ref.root) ? skippedOf(ref, record)?.unread : undefined
  const text =
    unread === undefined
      ? `the backup ${safe(state.name)} is incomplete: some entries could not be read`
      : incompleteText(state.name, unread)
  out.warn(
    `restored, but ${text}.\n  Those entries are in an older version, or are missing. ` +
      `To list the versions of one, run: cairn backup versions ${operand(`${ref.name}/PATH`)}`
  )
}
