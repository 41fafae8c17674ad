/**
 * Ownership check of `cairn rm`. Removals address a name or title without its owner, so one that was resolved
 * as another owner's would hit the user's own of the same spelling.
 */
import type { Client, Meant } from '@cairn/client'
import { CairnError, hasOneOwner } from '@cairn/core'
import { safe } from '../output/format.ts'

/** @throws CairnError UNAUTHORIZED */
export async function checkOwner(
  client: Client,
  { ref, pin }: Pick<Meant, 'ref' | 'pin'>,
  signal: AbortSignal
): Promise<void> {
  if (ref !== undefined) {
    const isOwn = (await client.refs.owners(signal)).includes(ref.owner)
    if (!isOwn || (await client.refs.get(ref.name, { signal })).owner !== ref.owner) throw notOwner(ref)
  } else if (pin !== undefined && !hasOneOwner((await client.node()).network)) {
    if (!(await client.pins.list({ cid: pin.root, signal })).some(({ owner }) => owner === pin.owner))
      throw notOwner(pin)
  }
}

/** Files are removed by the node, from the bucket that it can sign for. @throws CairnError UNAUTHORIZED */
export async function checkBucketOwner(
  client: Client,
  ref: NonNullable<Meant['ref']>,
  signal: AbortSignal
): Promise<void> {
  const { id, network } = await client.node()
  if (ref.owner === (network.owner ?? id)) return
  await checkOwner(client, { ref }, signal)
  if (network.siblings?.includes(ref.owner)) return
  const message = `nothing was removed: ${safe(ref.name)} belongs to a key, not to the network`
  throw new CairnError('UNAUTHORIZED', message, {
    hint: 'replace the whole name instead: cairn put DIR --name NAME'
  })
}

function notOwner({
  owner = 'another node',
  name = 'the pin'
}: {
  owner?: string
  name?: string | undefined
}): CairnError {
  return new CairnError('UNAUTHORIZED', `${safe(name)} belongs to ${owner}; only its owner can remove it`, {
    hint: 'run the command on that node, or add --key NAME if the key is yours'
  })
}
