/** The voters of a name that is to be recovered, and the forced recovery that bypasses them. */
import type { Client, PeerInfo, Ref } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { undefinedOn } from '../api/errors.ts'

/** Concurrent quorum reads. One that fails may take half a minute. */
const READS_MAX = 16

/** Undefined if no committed record is known. The name's creation may be pending, and can be recovered. */
export function committedState(reading: Promise<Ref>): Promise<Ref | undefined> {
  return reading.catch(undefinedOn('NOT_FOUND', 'TOO_FEW_REPLICAS'))
}

export function onlineNodes(peers: readonly PeerInfo[]): Set<string> {
  return new Set(peers.filter(({ state }) => state !== 'dead' && state !== 'left').map(({ id }) => id))
}

export const offlineVoters = ({ electorate }: Pick<Ref, 'electorate'>, online: ReadonlySet<string>) =>
  electorate.filter(({ peer }) => !online.has(peer))

/**
 * The names whose owner's machine is offline, and whose other voters are online but form no quorum. A
 * friend's node that was restored from a snapshot may not vote on them, and reports that in no status.
 */
export async function blockedWithoutOwner(
  client: Client,
  refs: readonly Ref[],
  { online, signal }: { online: ReadonlySet<string>; signal: AbortSignal }
): Promise<Ref[]> {
  const ownerless = refs.filter((ref) => offlineVoters(ref, online).some(({ peer }) => peer === ref.owner))
  const blocked = new Set<Ref>()
  const unread = ownerless.values()
  const readNext = async (): Promise<void> => {
    for (const ref of unread) {
      await client.refs.get(ref.name, { owner: ref.owner, latest: true, signal }).catch((error: unknown) => {
        if (CairnError.is(error, 'TOO_FEW_REPLICAS')) blocked.add(ref)
        else if (!CairnError.is(error, 'NOT_FOUND')) throw error // NOT_FOUND: it was removed meanwhile
      })
    }
  }
  await Promise.all(Array.from({ length: READS_MAX }, readNext))
  return ownerless.filter((ref) => blocked.has(ref))
}

/** The voters of a pending creation are unknown here. @throws NOT_FOUND if a quorum knows no such name */
export async function votersToBypass(
  client: Client,
  name: string,
  signal: AbortSignal
): Promise<Pick<Ref, 'electorate'>> {
  const committed = await committedState(client.refs.get(name, { signal }))
  if (committed !== undefined) return committed
  try {
    return await client.refs.get(name, { latest: true, signal })
  } catch (error) {
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return { electorate: [] }
  }
}

/** Continues a name with new voters. @throws CairnError NOT_FOUND if a quorum knows no such name */
export async function bypassVoters(client: Client, name: string, signal: AbortSignal) {
  try {
    return await client.refs.set(name, 'same', { recover: true, signal })
  } catch (error) {
    // No online node has a record. Only a quorum can say that there is no such name.
    if (CairnError.is(error, 'NOT_FOUND')) await client.refs.get(name, { latest: true, signal })
    throw error
  }
}
