/** The correction of a wrong recovery phrase. It is possible while nothing depends on the present key. */
import { hasSchedules } from '@cairn/backup'
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { isPersonal, KEYS_BUCKET } from '@cairn/core'

/** Whether the user has a name or pin, other than those of another key. A plain name may hold ciphertext. */
export async function hasOwnData(client: Client, signal: AbortSignal): Promise<boolean> {
  const isOwn = ({ name = '' }) => !name.startsWith(HIDDEN_PREFIX) && name !== KEYS_BUCKET
  const refs = await client.refs.list({ trusted: true, signal })
  if (refs.some((ref) => ref.root !== undefined && isOwn(ref))) return true
  for await (const pin of client.pins.list({ signal })) if (isOwn(pin)) return true
  return false
}

/**
 * Never true in a private network, where other nodes and S3 keys may rely on the key.
 * @param client of this data directory's node, with its key
 */
export async function isKeyUnused(home: string, client: Client, signal: AbortSignal): Promise<boolean> {
  if (!isPersonal((await client.node()).network)) return false
  return !(await hasSchedules(home)) && !(await hasOwnData(client, signal))
}
