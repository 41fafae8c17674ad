/** Lookup of a block's claims on its holders. The claims decide whether it is retained or collected. */
import {
  type BlockKey,
  CairnError,
  type HeldClaim,
  type PeerId,
  reachableHolders,
  replicasOf,
  sharedClaims,
  slotOf
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { FetchedBlock } from '../net/bulk.ts'
import type { Shell } from '../shell/shell.ts'
import { type ReadDeps, readPeerClaim } from './claim-versions.ts'

export type ClaimCheckDeps = ReadDeps & Pick<Shell, 'nameOf' | 'log'>
export type KnownClaimsDeps = ClaimCheckDeps & Pick<Shell, 'id' | 'core' | 'store' | 'transport'>

/** Asks the holders in turn, including this node. An unreachable holder counts as having no claims. */
export async function* knownClaims(
  shell: KnownClaimsDeps,
  key: BlockKey,
  replicas: number
): AsyncGenerator<readonly HeldClaim[], void> {
  for (const holder of reachableHolders(shell.core.holders, slotOf(key), replicas)) {
    yield holder === shell.id
      ? ((await shell.store.known(key))?.claims ?? [])
      : await claimsAt(shell, holder, key)
  }
}

/** The claim of one of these claimants on a block. The first holder that knows such a claim decides. */
export async function claimOf(
  shell: KnownClaimsDeps,
  key: BlockKey,
  { claimants, replicas }: { claimants: readonly string[]; replicas: number }
): Promise<HeldClaim | undefined> {
  for await (const known of knownClaims(shell, key, replicas)) {
    const own = known.find(({ claimant }) => claimants.includes(claimant))
    if (own !== undefined) return own
  }
  return undefined
}

/** The replication factor that a block's claims request. Undefined if no holder has a claim. */
export async function claimedReplicas(shell: KnownClaimsDeps, key: BlockKey): Promise<number | undefined> {
  for await (const claims of knownClaims(shell, key, shell.network.replicas)) {
    const live = sharedClaims(claims).filter((claim) => claim.live)
    if (live.length > 0) return replicasOf(live)
  }
  return undefined
}

async function claimsAt(shell: KnownClaimsDeps, holder: PeerId, key: BlockKey): Promise<HeldClaim[]> {
  const found: HeldClaim[] = []
  try {
    await shell.transport.fetchBlocks(holder, [key], {
      claimsOnly: true,
      onBlock: async (fetched) => void found.push(...checkedClaims(shell, fetched, holder))
    })
  } catch (error) {
    if (!CairnError.is(error)) throw error
  }
  return found
}

/** The valid claims among those that came with a block. */
export function checkedClaims(shell: ClaimCheckDeps, fetched: FetchedBlock, from: PeerId): HeldClaim[] {
  const claims: HeldClaim[] = []
  for (const proof of fetched.proofs) {
    try {
      claims.push(readPeerClaim(shell, fetched.key, proof))
    } catch (error) {
      shell.log('warn', `${shell.nameOf(from)} sent a bad claim: ${asCairnError(error).message}`)
    }
  }
  return claims
}
