/** `cairn forget`: a machine that is gone for good is told of no more. */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addForget(root: Command, program: Program): void {
  root
    .command('forget')
    .argument('<NAME|ID>', 'a member that `cairn peers` shows as dead')
    .summary('tell no more of a machine that will not come back')
    .description(
      'This node tells of the member no more, until it comes back. Nothing else changes: its copies were ' +
        'made up for when it died, and the other members forget it by themselves after a week.'
    )
    .action(act(program, forget))
}

async function forget(session: Session, text: string): Promise<void> {
  const client = await session.firstClient()
  const meant = (await client.peers()).filter(({ id, name }) => id === text || name === text)
  const [member] = meant
  if (member === undefined || meant.length > 1) {
    const what = meant.length > 1 ? `${meant.length} members are called` : 'no member is called'
    throw new CairnError(meant.length > 1 ? 'BAD_REQUEST' : 'NOT_FOUND', `${what} ${text}`, {
      hint: 'cairn peers shows them with their ids'
    })
  }
  await client.forget(member.id)
  session.out.result({ id: member.id, name: member.name, forgotten: true }, () => safe(member.name ?? text))
}
