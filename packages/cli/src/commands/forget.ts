/** `cairn forget`: removes a dead node from the node list. */
import type { PeerInfo } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addForget(root: Command, program: Program): void {
  root
    .command('forget')
    .argument('<NAME|ID>', 'a node that `cairn peers` shows as dead or asleep')
    .summary('remove a dead node from the list')
    .description(
      'Removes the node from the list until it comes back. In a private network that applies to all nodes, ' +
        'also those that are offline now; among friends and in a public network, only to this one. If it ' +
        'was asleep, its copies stop counting on all nodes, and are replaced. To keep a node out for good, ' +
        'use cairn expel.'
    )
    .action(act(program, forget))
}

async function forget(session: Session, text: string): Promise<void> {
  const client = await session.firstClient()
  const member = nodeToForget(text, await client.peers())
  await client.admin.forget(member.id)
  session.out.result({ id: member.id, name: member.name, forgotten: true }, () => safe(member.name ?? text))
  session.out.info('The node was removed from the list. It reappears if it comes back online.')
  if (member.asleep) session.out.info('Its copies no longer count, and are being replaced.')
}

/** A replacement often has the name of the node that it replaces. Only the offline one can be meant. */
export function nodeToForget<P extends Pick<PeerInfo, 'id' | 'name' | 'state'>>(
  text: string,
  peers: readonly P[]
): P {
  const named = peers.filter(({ id, name }) => id === text || name === text)
  const inState = (state: P['state']) => named.filter((one) => one.state === state)
  const matches = [inState('dead'), inState('left')].find((some) => some.length > 0) ?? named
  const [match] = matches
  if (match === undefined)
    throw new CairnError('NOT_FOUND', `no node is called ${text}`, { hint: 'cairn peers lists the nodes' })
  if (matches.length === 1) return match
  const ids = matches.map(({ id, state }) => `${id} (${state})`).join(', ')
  throw new CairnError('BAD_REQUEST', `${matches.length} nodes are called ${text}`, {
    hint: `name one by its id: ${ids}`
  })
}
