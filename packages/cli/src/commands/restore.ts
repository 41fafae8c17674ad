/** `cairn restore`: `cairn get` with a target that must be named, as other backup tools have it. */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { operand } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { type GetFlags, toDisk, writeFlags } from './get.ts'
import { withLatestState } from './restore-state.ts'
import { warnOfState } from './state-warnings.ts'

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
    .option('--wait', 'wait for machines that are asleep, and continue as each comes online')
  writeFlags(command).action(act(program, restore, { again: 'run the same command again to resume' }))
}

async function restore(session: Session, what: string, command: Command): Promise<void> {
  const { target, wait = false, ...flags } = command.opts<GetFlags & { target?: string }>()
  if (target === undefined || target === '-') {
    throw new CairnError('BAD_REQUEST', 'cairn restore needs a path to write to', {
      hint: `cairn restore --target PATH ${operand(what)}; cairn get writes to the current folder or stdout`
    })
  }
  const source = await withLatestState(session, what)
  await toDisk(session, source, { ...flags, wait, output: target })
  await warnOfState(session, source, { isBackup: true })
}
