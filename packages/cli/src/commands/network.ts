/** `cairn network`: how many copies it keeps, and another number for one that runs. */
import { createInterface } from 'node:readline/promises'
import { changeCopies } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { dnsRecords } from '../local/find-network.ts'
import { plural, safe, size } from '../output/format.ts'
import { parseReplicas } from '../session/parse.ts'
import { formatPeers } from '../session/peers-file.ts'
import { showRules } from '../session/seat-rules.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addNetwork(root: Command, program: Program): void {
  const network = root.command('network').summary('how many copies it keeps: show, set').helpCommand(false)
  network.command('show', { isDefault: true }).summary('what it is').action(act(program, show))
  network
    .command('set')
    .argument('<KEY>', 'replicas')
    .argument('<VALUE>', 'copies of every block')
    .summary('keep another number of copies, of what is there and of what comes')
    .description(
      'Tells what it costs, and asks. Then every name and pin wants so many copies, which are made or let ' +
        'go of from then on: cairn status tells how far that is. Members of older versions go on with ' +
        'the old number for what is put through them.'
    )
    .option('--yes', 'do not ask')
    .action(act(program, set, { again: 'the same command goes on from here' }))
  network
    .command('peers')
    .summary('known members, as a file by which others join: cairn network peers > NAME.toml')
    .option('--dns', 'as TXT records instead, for _dnsaddr.NAME in your zone')
    .action(act(program, peers))
}

async function show(session: Session): Promise<void> {
  const client = await session.client()
  const { network } = await client.node()
  const members = (await client.peers()).filter(({ state }) => state === 'alive').length
  session.out.result({ ...network, members }, () => {
    const kind = network.rules === undefined ? (network.open ? 'open' : 'private') : 'public'
    const copies = plural(network.replicas, 'copy', 'copies')
    const first = `${network.id}  ${kind}, ${copies} of every block, ${plural(members, 'member')} alive`
    return network.rules === undefined ? first : [first, ...showRules(network.rules)].join('\n  ')
  })
}

/** @throws CairnError FORBIDDEN in a private network, whose invite is a secret */
async function peers({ client, out }: Session, command: Command): Promise<void> {
  const { parseInvite } = await import('@cairn/node')
  const { secret, addresses, ...known } = parseInvite(await (await client()).invite())
  if (secret !== undefined) {
    throw new CairnError('FORBIDDEN', 'this network is private: addresses of its members let nobody in', {
      hint: 'cairn invite prints what does, for one whom you trust'
    })
  }
  const file = { members: addresses, ...known }
  const { dns } = command.opts<{ dns?: boolean }>()
  out.result(file, () =>
    dns === true
      ? dnsRecords(file)
          .map((text) => `TXT "${text}"`)
          .join('\n')
      : formatPeers(file)
  )
}

async function set(session: Session, key: string, text: string, command: Command): Promise<void> {
  const { out, signal } = session
  if (key !== 'replicas') {
    throw new CairnError('BAD_REQUEST', `a network has no setting "${safe(key)}"`, {
      hint: 'cairn network set replicas 2 · settings of a node: cairn config show'
    })
  }
  const replicas = parseReplicas(text)
  const client = await session.client()
  if (command.opts<{ yes?: boolean }>().yes !== true) await ask(session, await costOf(client, replicas))
  const { changed, others } = await changeCopies(client, replicas, {
    signal,
    onProgress: ({ done, of }) => out.live.show(() => `${done} of ${plural(of, 'name')} changed`)
  })
  out.result({ replicas, changed, others }, () => {
    return `${plural(replicas, 'copy', 'copies')} of every block; ${plural(changed, 'name')} changed`
  })
  for (const name of others) out.warn(`${safe(name)} has a key of its own: only its owner can change it`)
  out.note('the copies follow by themselves: cairn status')
}

/** The cost in words: what the members' disks hold more or less, and what would be missing. */
async function costOf(client: Awaited<ReturnType<Session['client']>>, replicas: number): Promise<string> {
  const [{ network }, { bytes }, peers] = await Promise.all([client.node(), client.status(), client.peers()])
  const alive = peers.filter(({ state }) => state === 'alive')
  const more = replicas - network.replicas
  const room = alive.reduce((sum, { capacity }) => sum + capacity, 0)
  const lines = [
    `${plural(replicas, 'copy', 'copies')} of every block, in the place of ${network.replicas}.`,
    more >= 0
      ? `The members' disks take some ${size(more * bytes)} more, of ${size(room)} that they offer in all.`
      : `The members' disks hold some ${size(-more * bytes)} less, and ${lossText(replicas)}.`
  ]
  if (alive.length < replicas) {
    lines.push(`Only ${plural(alive.length, 'member')} can hold one now: the rest waits for others to join.`)
  }
  return lines.join('\n')
}

function lossText(replicas: number): string {
  return replicas === 1 ? 'the loss of any one loses data' : `${replicas} lost at once can lose data`
}

/** @throws CairnError BAD_REQUEST where nobody can answer, or the answer is no */
async function ask({ out, signal }: Session, cost: string): Promise<void> {
  const { stdin, stderr } = out.streams
  if (stdin.isTTY !== true || out.json) {
    throw new CairnError('BAD_REQUEST', `this must be confirmed: ${cost.replaceAll('\n', ' ')}`, {
      hint: 'the same with --yes'
    })
  }
  const lines = createInterface({ input: stdin, output: stderr })
  try {
    const answer = await lines.question(`${cost}\nGo on? [y/N] `, { signal })
    if (!/^y(es)?$/i.test(answer.trim())) throw new CairnError('BAD_REQUEST', 'nothing was changed')
  } finally {
    lines.close()
  }
}
