/** `cairn backup unlock`, and what other commands say and do about locked states that were removed. */
import { createBackups } from '@cairn/backup'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { momentText, operand, plural, safe } from '../output/format.ts'
import { confirm } from '../session/confirm.ts'
import type { Session } from '../session/session.ts'

export async function unlock(session: Session, node: string, command: Command): Promise<number> {
  const { out, signal } = session
  if (command.opts().yes !== true) {
    await confirm(
      session,
      `Whatever ${safe(node)} has removed will be deleted for good.\n` +
        'Make sure that its owner asks for this, and not a thief.'
    )
  }
  const lifted = await (await session.client()).admin.locks.lift(node, { signal })
  out.result(lifted, () => `unlocked ${plural(lifted.states, 'state')} of ${safe(node)}`)
  if (lifted.refusedBy.length === 0) {
    out.info('Machines that are off follow when they wake. The newest state of each backup is locked again.')
    return EXIT.ok
  }
  out.warn(
    `the locks still hold on ${safe(lifted.refusedBy.join(', '))}, ` +
      'because this machine has joined after they were made.\n' +
      '  Ask a friend who has been a member for longer to run this command.'
  )
  return EXIT.failure
}

/**
 * Tells the user of the removed states that their locks still retain.
 * @param isWanted selects the backups
 */
export async function reportRemovedStates(
  session: Session,
  isWanted: (name: string) => boolean = () => true
): Promise<number> {
  const { out } = session
  const removed = [...(await createBackups(session).removedStates())].filter(([name]) => isWanted(name))
  for (const [name, states] of removed) {
    out.info(
      `Your friends' machines still have ${plural(states.length, 'removed state')} of ${safe(name)}, ` +
        `locked ${untilText(states)}.\n` +
        `  To bring that back: cairn trash restore ${operand(name)}`
    )
  }
  if (removed.length > 0) {
    const machine = operand((await (await session.client()).node()).name)
    out.info(
      `  To free that part of your quota now, ask a friend to run on their machine: ` +
        `cairn backup unlock ${machine}`
    )
  }
  return removed.length
}

function untilText(states: readonly { endsMs?: number | undefined }[]): string {
  const ends = states.flatMap(({ endsMs }) => endsMs ?? [])
  return ends.length < states.length ? 'for at least 14 days' : `until ${momentText(Math.max(...ends))}`
}

/** Returns how many there were. */
export function bringBackStates(session: Session, name: string): Promise<number> {
  const { out } = session
  return createBackups(session).bringBack(name, {
    onStart: (state) => out.live.show(() => `restoring ${safe(state.name)}`),
    onRestored: ({ name: title, root }) =>
      out.result({ name, state: title, root: `${root}` }, () => `restored: ${safe(title)}`)
  })
}
