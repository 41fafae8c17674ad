/** The voters of a name that is to be recovered, and the forced recovery that bypasses them. */
import type { Client, PeerInfo, Ref } from '@cairn/client'
import { CairnError } from '@cairn/core'

/** Undefined if no committed record is known. The name's creation may be pending, and can be recovered. */
export function committedState(reading: Promise<Ref>): Promise<Ref | undefined> {
  return reading.catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return undefined
  })
}

export function onlineNodes(peers: readonly PeerInfo[]): Set<string> {
  return new Set(peers.filter(({ state }) => state !== 'dead' && state !== 'left').map(({ id }) => id))
}

export const offlineVoters = ({ electorate }: Pick<Ref, 'electorate'>, online: ReadonlySet<string>) =>
  electorate.filter(({ peer }) => !online.has(peer))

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
