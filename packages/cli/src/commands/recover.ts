/** `cairn recover`: forced reconfiguration of every name of the network that has lost its quorum for good. */
import type { Client, Ref } from '@cairn/client'
import { CairnError, KEYS_BUCKET } from '@cairn/core'
import type { Command } from 'commander'
import { plural, safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addRecover(root: Command, program: Program): void {
  root
    .command('recover')
    .summary('restore names, buckets and S3 keys whose quorum is lost for good')
    .description(
      'Lists the names that have no quorum. With --yes, continues each from the latest state that an ' +
        'online node knows, with new voters, and forgets its offline voters. Updates that only those nodes ' +
        'had are missing; if they return, such updates are kept and shown as a fork.'
    )
    .option('--yes', 'the offline voters are lost for good')
    .action(act(program, recover))
}

async function recover({ out, signal, ...session }: Session, command: Command): Promise<void> {
  const client = await session.firstClient()
  const peers = await client.peers()
  const online = new Set<string>(
    peers.filter(({ state }) => state !== 'dead' && state !== 'left').map(({ id }) => id)
  )
  const offlineVoters = ({ electorate }: Ref) => electorate.filter(({ peer }) => !online.has(peer))
  const all = await client.refs.list({ all: true, signal })
  const lost = all.filter((ref) => 2 * offlineVoters(ref).length >= ref.electorate.length)
  const owners: string[] = await client.refs.owners(signal)
  const ours = lost.filter(({ owner }) => owners.includes(owner))
  for (const { name, owner } of lost.filter((ref) => !ours.includes(ref))) {
    out.warn(`${safe(name)} has no quorum and belongs to ${owner}: run cairn ref recover with that key`)
  }
  const isConfirmed = command.opts<{ yes?: boolean }>().yes === true
  // Offline nodes go first, so that the new configurations leave them out.
  const gone = new Map(ours.flatMap(offlineVoters).map(({ peer, name }) => [peer, name]))
  if (isConfirmed) await forgetAll(client, [...gone.keys()])
  const rows = []
  for (const ref of ours) {
    const { name, owner, sequence } = ref
    if (isConfirmed) await client.refs.set(name, 'same', { recover: true, signal })
    const offline = offlineVoters(ref).map((voter) => voter.name)
    rows.push({ name, owner, sequence, offline, recovered: isConfirmed })
  }
  await out.list(rows, ['NAME', '>SEQ', 'OFFLINE VOTERS'], ({ name, sequence, offline }) => [
    name === KEYS_BUCKET ? '(S3 keys)' : safe(name),
    String(sequence),
    safe(offline.join(', '))
  ])
  if (ours.length === 0) out.note('Nothing to recover.')
  else if (isConfirmed) out.note(`Recovered ${plural(ours.length, 'name')}.`)
  else {
    throw new CairnError('BAD_REQUEST', 'nothing was recovered: updates after these sequences may be lost', {
      hint: `start ${safe([...gone.values()].join(', '))}; if they are lost for good, run cairn recover --yes`
    })
  }
}

async function forgetAll(client: Client, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await client.forget(id).catch((error: unknown) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error // NOT_FOUND: it was forgotten earlier
    })
  }
}
