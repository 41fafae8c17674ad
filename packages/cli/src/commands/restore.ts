/** `cairn restore`: `cairn get` with a target that must be named, as other backup tools have it. */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { operand, safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { backupRef } from '../trees/backup-record.ts'
import { allBackups, latestState, parseNameAtState } from '../trees/backup-states.ts'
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
  await warnOfNewerState(session, what).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    session.out.warn(`restored, but could not look for a newer state: ${safe(error.message)}`)
  })
}

/** A backup without a quorum saves its state, and leaves the name at the previous one. */
async function warnOfNewerState({ out, signal, ...session }: Session, what: string): Promise<void> {
  if (/^\s*https?:/i.test(what) || parseNameAtState(what) !== undefined) return
  const client = await session.client()
  for (const [name, states] of await allBackups(client, signal)) {
    if (!`${what}/`.startsWith(`${name}/`)) continue
    const [latest, ref] = [latestState(states, Date.now()), await backupRef(client, name, signal)]
    const restored = states.find(({ root }) => root.equals(ref?.root))
    if (latest === undefined || restored === undefined || restored.atMs >= latest.atMs) continue
    const newer = operand(latest.name + what.slice(name.length))
    out.warn(
      `restored ${safe(restored.name)}, but ${safe(name)} has a newer state, ${safe(latest.name)}.\n` +
        `  To restore that one, run: cairn restore --target PATH ${newer}`
    )
  }
}
