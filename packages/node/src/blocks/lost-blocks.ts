/**
 * Proof that blocks are lost: every node of the roster has answered that it has no claimed replica, and a
 * read has failed. While a node is offline and not known to be gone, nothing is lost.
 */
import { keyOf } from '@cairn/blocks'
import { CairnError, isPeerOnline, isUnreadable, type PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Shell } from '../shell/shell.ts'
import { type ClaimCheckDeps, checkedClaims } from './known-claims.ts'

export type LostBlocksDeps = ClaimCheckDeps & Pick<Shell, 'id' | 'core' | 'store' | 'transport' | 'reads'>

export type OtherNodes = Record<'online' | 'offline', PeerId[]>

/** Concurrent reads that confirm a loss. Each block has at most 2 MiB. */
const READS_AT_ONCE = 32

/**
 * The lost ones of these blocks. A network without a roster can only try to read them.
 * @param gone offline nodes that the user has declared lost for good
 * @throws CairnError UNREACHABLE if an offline node may have one; the error of a node that does not answer
 */
export async function lostAmong(
  shell: LostBlocksDeps,
  cids: readonly CID[],
  gone: readonly PeerId[] = [],
  { online, offline } = otherNodes(shell)
): Promise<CID[]> {
  const heads = await shell.store.heads(cids.map((cid) => keyOf(cid)))
  const unclaimed = new Map(cids.filter((_, i) => heads[i] === undefined).map((cid) => [keyOf(cid), cid]))
  for (const peer of online) {
    await shell.transport.fetchBlocks(peer, [...unclaimed.keys()], {
      claimsOnly: true,
      onBlock(fetched) {
        if (checkedClaims(shell, fetched, peer).some(({ live }) => live)) unclaimed.delete(fetched.key)
      }
    })
  }
  const lost: CID[] = []
  const read = (cid: CID) =>
    shell.reads.uncached.get(cid).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error
      lost.push(cid)
    })
  for (const left = [...unclaimed.values()]; left.length > 0;)
    await Promise.all(left.splice(0, READS_AT_ONCE).map(read))
  const names = offline.filter((peer) => !gone.includes(peer)).map((peer) => shell.nameOf(peer))
  if (lost.length === 0 || names.length === 0) return lost
  throw new CairnError(
    'UNREACHABLE',
    `some blocks are on no online node, but may be on ${names.join(', ')}`,
    {
      hint: 'start those nodes; for each that is lost for good: cairn forget NODE'
    }
  )
}

/** Whether a read failed because its block is lost. @throws as `lostAmong` does */
export async function isLost(
  shell: LostBlocksDeps,
  cid: CID,
  error: unknown,
  gone?: readonly PeerId[]
): Promise<boolean> {
  return isUnreadable(error) && (await lostAmong(shell, [cid], gone)).length > 0
}

export function otherNodes({ id, core: { refs, holders } }: Pick<Shell, 'id' | 'core'>): OtherNodes {
  if (refs.roster === undefined) return { online: [], offline: [] }
  const isOnline = (peer: PeerId) => isPeerOnline(holders, peer)
  // A node that is leaving is off the roster, but still has blocks.
  const others = [...new Set([...refs.roster.nodes.keys(), ...[...holders.standing.keys()].filter(isOnline)])]
  return {
    online: others.filter((peer) => peer !== id && isOnline(peer)),
    offline: others.filter((peer) => peer !== id && !isOnline(peer))
  }
}
