/** `cairn recover`: forced reconfiguration of every name of the network that has lost its quorum for good. */
import type { Client, Ref } from '@cairn/client'
import { CairnError, DIRECTORY_NAME, fromRefName, KEYS_BUCKET } from '@cairn/core'
import type { Command } from 'commander'
import { plural, safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

const LABELS = new Map([
  [KEYS_BUCKET, '(S3 keys)'],
  [DIRECTORY_NAME, '(directory of names)']
])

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
  const owners: string[] = await client.refs.owners(signal)
  const listed = all.filter((ref) => 2 * offlineVoters(ref).length >= ref.electorate.length)
  const lost = [...(await unlisted(client, signal)), ...listed]
  const ours = lost.filter(({ owner }) => owners.includes(owner))
  for (const { name, owner } of lost.filter((ref) => !ours.includes(ref))) {
    out.warn(`${safe(name)} has no quorum and belongs to ${owner}: run cairn ref recover with that key`)
  }
  const isConfirmed = command.opts<{ yes?: boolean }>().yes === true
  // Offline nodes go first, so that the new configurations leave them out.
  const gone = new Map(ours.flatMap(offlineVoters).map(({ peer, name }) => [peer, name]))
  if (isConfirmed) {
    await forgetAll(client, [...gone.keys()])
    for (const { name } of ours) await client.refs.set(name, 'same', { recover: true, signal })
    // Removed names are only reported once their voters are forgotten. They could not be used again.
    for (const { name, owner } of await unlisted(client, signal)) {
      if (owners.includes(owner)) await client.refs.set(name, 'same', { recover: true, signal })
    }
  }
  // The first client has no keys, so that it never needs a quorum to rule out an encrypted form of a name.
  const readable = ours.length === 0 ? [] : await (await session.client()).refs.list({ all: true, signal })
  const plainNames = new Map(readable.map(({ hiddenAs, name }) => [hiddenAs, name]))
  const rows = ours.map((ref) => {
    const { owner, sequence } = ref
    const name = plainNames.get(ref.name) ?? ref.name
    const offline = offlineVoters(ref).map((voter) => voter.name)
    return { name, owner, sequence, offline, recovered: isConfirmed }
  })
  await out.list(rows, ['NAME', '>SEQ', 'OFFLINE VOTERS'], ({ name, sequence, offline }) => [
    LABELS.get(name) ?? safe(name),
    String(sequence),
    safe(offline.join(', '))
  ])
  const names = plural(ours.filter(({ name }) => name !== DIRECTORY_NAME).length, 'name')
  const hasDirectory = ours.some(({ name }) => name === DIRECTORY_NAME)
  if (ours.length === 0) out.note('Nothing to recover.')
  else if (isConfirmed) out.note(`Recovered ${names}${hasDirectory ? ' and the directory of names' : ''}.`)
  else {
    throw new CairnError('BAD_REQUEST', 'nothing was recovered: updates after these sequences may be lost', {
      hint: `start ${safe([...gone.values()].join(', '))}; if they are lost for good, run cairn recover --yes`
    })
  }
}

/** The refs without a quorum that no listing has: the directory and removed names. */
async function unlisted(client: Client, signal: AbortSignal | undefined): Promise<Ref[]> {
  const { nameProblems = [] } = await client.status()
  const refs: Ref[] = []
  for (const { name, owner, problem } of nameProblems) {
    const ref =
      problem === 'no-quorum' ? await client.refs.get(fromRefName(name), { owner, signal }) : undefined
    if (ref !== undefined && ref.root === undefined) refs.push(ref)
  }
  return refs
}

async function forgetAll(client: Client, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await client.forget(id).catch((error: unknown) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error // NOT_FOUND: it was forgotten earlier
    })
  }
}
