/** `cairn forget`: removes a dead node from the node list. */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addForget(root: Command, program: Program): void {
  root
    .command('forget')
    .argument('<NAME|ID>', 'a node that `cairn peers` shows as dead')
    .summary('remove a dead node from the list')
    .description(
      'Removes the node from the lists of all nodes, also those that are offline now (in a public network, ' +
        'of this node only), until it comes back. No data moves: repair replaced its copies when it died. ' +
        'To keep a node out for good, use cairn expel.'
    )
    .action(act(program, forget))
}

async function forget(session: Session, text: string): Promise<void> {
  const client = await session.firstClient()
  const meant = (await client.peers()).filter(({ id, name }) => id === text || name === text)
  const [member] = meant
  if (member === undefined || meant.length > 1) {
    const what = meant.length > 1 ? `${meant.length} nodes are called` : 'no node is called'
    throw new CairnError(meant.length > 1 ? 'BAD_REQUEST' : 'NOT_FOUND', `${what} ${text}`, {
      hint: 'cairn peers lists the nodes and their ids'
    })
  }
  await client.forget(member.id)
  session.out.result({ id: member.id, name: member.name, forgotten: true }, () => safe(member.name ?? text))
}
