/**
 * Rival backups: those of one name under different signing keys. A state is a pin of the node or the network,
 * and does not record its key, so their states cannot be told apart. A second backup is therefore refused.
 * Where one exists, neither removes a state.
 */
import type { Client, Ref } from '@cairn/client'
import { BACKUP_SETTINGS, CairnError, operand, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { BackupState } from './states.ts'

/** Another owner's backup of this name that has saved one of these states. */
export async function rivalBackup(
  context: Context,
  name: string,
  states: readonly BackupState[]
): Promise<Ref | undefined> {
  if (states.length === 0) return undefined
  const client = await context.client()
  const own = await client.refs.owners(context.signal)
  const roots = new Set(states.map(({ root }) => `${root}`))
  const isRival = (ref: Ref): boolean =>
    !own.includes(ref.owner) &&
    `${BACKUP_SETTINGS}0` in ref.metadata &&
    [ref, ...ref.history].some(({ root }) => roots.has(`${root}`))
  return (await namesOfUsers(context, client, name)).find(isRival)
}

/** The names with this spelling whose owners may store their states through the user's nodes. */
async function namesOfUsers(
  { signal, signingKeyIds }: Context,
  client: Client,
  name: string
): Promise<Ref[]> {
  const { id, network } = await client.node()
  if (network.owner !== undefined) return await client.refs.list({ all: true, name, signal })
  // A stranger could imitate a backup, so only the user's own keys count.
  const owners = [id, ...(network.siblings ?? []), ...(await signingKeyIds())]
  return (await Promise.all(owners.map((owner) => client.refs.list({ owner, name, signal })))).flat()
}

export const rivalText = ({ owner, name }: Ref): string =>
  `the key ${owner} also has a backup named ${safe(name)}, whose states cannot be told from yours`

/** @param advice what the user can do without changing the key */
export function rivalError(rival: Ref, advice: string): CairnError {
  return new CairnError('BAD_REQUEST', rivalText(rival), {
    hint: `${advice}, or use the same --key as that backup; cairn key ls lists your keys`
  })
}

export const rivalPauseText = (rival: Ref): string =>
  `no old states were removed: ${rivalText(rival)}.\n` +
  `  Continue one of them under another --name, and remove its old name with cairn rm ${operand(rival.name)}`
