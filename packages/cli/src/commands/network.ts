/** `cairn network`: show the network, change its settings, or export its peers. */
import { changeCopies } from '@cairn/client/internal'
import { CairnError, hasOneOwner, type MinCopies, networkKind, offersSpace, REPLICAS_MAX } from '@cairn/core'
import type { Command } from 'commander'
import { dnsRecords } from '../local/find-network.ts'
import { plural, safe, size } from '../output/format.ts'
import { confirm } from '../session/confirm.ts'
import { parseReplicas } from '../session/parse.ts'
import { formatPeers } from '../session/peers-file.ts'
import { showRules } from '../session/seat-rules.ts'
import { act, type Program, type Session } from '../session/session.ts'

type Client = Awaited<ReturnType<Session['client']>>

export function addNetwork(root: Command, program: Program): void {
  const network = root
    .command('network')
    .summary('show or configure the network: show, set, peers')
    .helpCommand(false)
  network
    .command('show', { isDefault: true })
    .summary("show the network's id, kind and replication factor")
    .action(act(program, show))
  network
    .command('set')
    .argument('<KEY>', 'replicas, min-copies or compression')
    .argument('<VALUE>', 'replicas: a number; min-copies: a number or majority; compression: on or off')
    .summary('change the replication factor, the copies that S3 needs, or compression')
    .description(
      'replicas: show the cost and ask for confirmation, then change the factor of every name and pin. ' +
        'Copies are added or dropped in the background; follow this with cairn status. Nodes of older ' +
        'versions keep using the old factor for data written through them.\n\n' +
        'min-copies: S3 and the file server refuse a write that cannot get this many copies. Deletes are ' +
        'exempt. The default is a majority; with 1, losing one node can lose acknowledged writes.\n\n' +
        'compression: compress blocks with zstd, on disk and between nodes. With off, compressed blocks ' +
        'stay as they are.\n\n' +
        'Unless the network is private, min-copies and compression apply to this node only.'
    )
    .option('--yes', 'do not ask for confirmation')
    .action(act(program, set, { again: 'run the same command again to resume' }))
  network
    .command('peers')
    .summary('print a peers file for joining: cairn network peers > NAME.toml')
    .option('--dns', 'print TXT records for _dnsaddr.NAME instead')
    .action(act(program, peers))
}

async function show(session: Session): Promise<void> {
  const client = await session.client()
  const { network } = await client.node()
  const members = (await client.peers()).filter(({ state }) => state === 'alive').length
  session.out.report({ ...network, members }, () => {
    const kind = networkKind(network)
    const copies = plural(network.replicas, 'copy', 'copies')
    const first = `${network.id}  ${kind}, ${copies} of every block, ${plural(members, 'node')} online`
    const lines = [first, ...(network.rules === undefined ? [] : showRules(network.rules))]
    if (typeof network.minCopies === 'number' && 2 * network.minCopies <= network.replicas)
      lines.push(`${minCopiesText(network.minCopies)}; for a majority: cairn network set min-copies majority`)
    if (!network.compression)
      lines.push('compression is off; to save space: cairn network set compression on')
    return lines.join('\n  ')
  })
}

/** @throws CairnError FORBIDDEN in a private network, whose invite is a secret */
async function peers({ client, out }: Session, command: Command): Promise<void> {
  const { parseInvite } = await import('@cairn/node')
  const { secret, key, addresses, ...known } = parseInvite(await (await client()).invite())
  if (secret !== undefined || key !== undefined) {
    throw new CairnError('FORBIDDEN', 'this network is private: addresses alone are not enough to join', {
      hint: 'give people you trust the output of cairn invite'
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
  if (key === 'compression') return await setCompression(session, text)
  if (key === 'min-copies') return await setMinCopies(session, text)
  if (key !== 'replicas') {
    throw new CairnError('BAD_REQUEST', `unknown network setting "${safe(key)}"`, {
      hint: 'cairn network set replicas 2, min-copies 1 or compression on · node settings: cairn config show'
    })
  }
  const replicas = parseReplicas(text)
  const client = await session.client()
  if (command.opts<{ yes?: boolean }>().yes !== true) await confirm(session, await costOf(client, replicas))
  const { changed, others } = await changeCopies(client, replicas, {
    signal,
    onProgress: ({ done, of }) => out.live.show(() => `${done} of ${plural(of, 'name')} changed`)
  })
  out.result({ replicas, changed, others }, () => {
    return `${plural(replicas, 'copy', 'copies')} of every block; ${plural(changed, 'name')} changed`
  })
  for (const name of others) out.warn(`${safe(name)} was not changed: it is signed with its owner's key`)
  out.info('Copies are adjusted in the background; see cairn status.')
}

async function setCompression({ out, signal, ...session }: Session, value: string): Promise<void> {
  if (value !== 'on' && value !== 'off') {
    throw new CairnError('BAD_REQUEST', `compression is on or off, not "${safe(value)}"`, {
      hint: 'cairn network set compression on'
    })
  }
  const client = await session.client()
  await client.admin.setCompression(value === 'on', { signal })
  const scope = await scopeOf(client)
  out.result({ compression: value === 'on' }, () => `compression is ${value} for new data ${scope}`)
}

async function setMinCopies({ out, signal, ...session }: Session, value: string): Promise<void> {
  const minCopies = value === 'majority' ? value : Number(value)
  if (minCopies !== 'majority' && !(/^[1-9]\d*$/.test(value) && minCopies <= REPLICAS_MAX)) {
    throw new CairnError(
      'BAD_REQUEST',
      `min-copies is majority or 1 to ${REPLICAS_MAX}, not "${safe(value)}"`,
      {
        hint: 'cairn network set min-copies majority'
      }
    )
  }
  const client = await session.client()
  await client.admin.setMinCopies(minCopies, { signal })
  const scope = await scopeOf(client)
  out.result({ minCopies }, () => `${minCopiesText(minCopies)} ${scope}`)
}

function minCopiesText(copies: MinCopies): string {
  const needed = copies === 'majority' ? 'a majority of their copies' : plural(copies, 'copy', 'copies')
  return `S3 writes need ${needed}`
}

async function scopeOf(client: Client): Promise<string> {
  return hasOneOwner((await client.node()).network) ? 'in this network' : 'on this node'
}

/** Describes the change in disk usage and fault tolerance. */
async function costOf(client: Client, replicas: number): Promise<string> {
  const [{ network }, { bytes }, peers] = await Promise.all([client.node(), client.status(), client.peers()])
  const alive = peers.filter((peer) => peer.state === 'alive' && offersSpace(peer))
  const more = replicas - network.replicas
  const totalCapacity = alive.reduce((sum, { capacity }) => sum + capacity, 0)
  const lines = [
    `${plural(replicas, 'copy', 'copies')} of every block instead of ${network.replicas}.`,
    more >= 0
      ? `This uses about ${size(more * bytes)} more, of a total capacity of ${size(totalCapacity)}.`
      : `This frees about ${size(-more * bytes)}, and ${lossText(replicas)}.`
  ]
  if (alive.length < replicas) {
    lines.push(`Only ${plural(alive.length, 'node')} online: the other copies wait for more nodes.`)
  }
  return lines.join('\n')
}

function lossText(replicas: number): string {
  return replicas === 1 ? 'losing any one node loses data' : `losing ${replicas} nodes at once can lose data`
}
