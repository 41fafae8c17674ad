/** `cairn restore`: `cairn get` with a target that must be named, as other backup tools have it. */

import { createBackups, type RestoreOptions } from '@cairn/backup'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { printChanges } from '../output/changes.ts'
import { operand } from '../output/format.ts'
import { confirm } from '../session/confirm.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { printWritten, writeFlags } from './get.ts'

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
    .option('--delete', 'like --force, and delete what the state lacks, unless the backup leaves it out')
    .option('-y, --yes', 'with --delete: do not ask if the state was made from another folder')
    .option('-n, --dry-run', 'list what would be added, changed and removed, and write nothing')
    .option('--wait', 'wait for machines that are asleep, and continue as each comes online')
  writeFlags(command).action(act(program, run, { again: 'run the same command again to resume' }))
}

async function run(session: Session, what: string, command: Command): Promise<void> {
  const { target, dryRun, ...flags } = command.opts<Partial<RestoreOptions> & { dryRun?: boolean }>()
  if (target === undefined || target === '-') {
    throw new CairnError('BAD_REQUEST', 'cairn restore needs a path to write to', {
      hint: `cairn restore --target PATH ${operand(what)}; cairn get writes to the current folder or stdout`
    })
  }
  const backups = createBackups(session)
  const options = { ...flags, target }
  if (dryRun === true) return await printChanges(session.out, backups.dryRestore(what, options))
  await backups.restore(what, options, {
    confirm: (consequence) => confirm(session, consequence),
    onWritten: (result) => printWritten(session.out, result)
  })
}
