/** Quotas among friends (core's `seats/fair-share.ts`): one per person, and members see all accounts. */
import {
  bool,
  list,
  MEMBER_LIMITS,
  type OwnerQuota,
  type PeerId,
  peerIdCodec,
  struct,
  varint
} from '@cairn/core'
import {
  type FairShare,
  fairShares,
  nodesOfPerson,
  offersOf,
  overFairShare,
  type Persons,
  type PersonUsage,
  shareOf
} from '@cairn/core/internal'
import { NO_CONTENT, type QueryDeps, serveQuery } from '../shell/queries.ts'
import type { HolderQuotas } from './holder.ts'
import { askHolders, usageIn } from './owner.ts'
import type { QuotaPolicy } from './policy.ts'

const CHARGED = {
  subject: 'charged-owners',
  request: NO_CONTENT,
  response: struct({
    isCounted: bool,
    owners: list(struct({ id: peerIdCodec, bytes: varint }), MEMBER_LIMITS.members)
  })
}

interface Parts extends Pick<QueryDeps, 'rpcHandlers'>, Pick<HolderQuotas, 'charges'> {
  persons: Persons
}

export function fairPolicy(shell: () => QueryDeps, { rpcHandlers, charges, persons }: Parts): QuotaPolicy {
  const accounts = async () => {
    const charged = await charges()
    const largest = [...(charged ?? [])].sort(([, a], [, b]) => b - a).slice(0, MEMBER_LIMITS.members)
    return { isCounted: charged !== undefined, owners: largest.map(([id, bytes]) => ({ id, bytes })) }
  }
  serveQuery({ rpcHandlers }, CHARGED, accounts)
  const shares = (): FairShare[] => fairShares(offersOf(shell().core), persons, shell().core.config.replicas)
  const limits = (): OwnerQuota => {
    const { quotaBytes } = shareOf(shares(), shell().id)
    return { bytes: quotaBytes, eventualBytes: quotaBytes }
  }
  return {
    limits,
    async report() {
      const { id: self, core, nameOf } = shell()
      const reports = await askHolders(shell(), CHARGED, accounts())
      const usedBy = (nodes: readonly PeerId[]) =>
        usageIn(reports, ({ owners }) =>
          owners.reduce((sum, { id, bytes }) => (nodes.includes(id) ? sum + bytes : sum), 0)
        )
      const usageOf = ({ nodes, offeredBytes }: Omit<FairShare, 'quotaBytes'>): PersonUsage => {
        const used = usedBy(nodes)
        return {
          nodes: nodes.map((id) => ({ id, name: nameOf(id) })),
          isSelf: nodes.includes(self),
          offeredBytes,
          usedBytes: used && used * core.config.replicas
        }
      }
      const current = shares()
      // The data of those who were expelled or have left stays, and so they stay in the list.
      const former = [...new Set([...(core.roster?.removed ?? [])].map((id) => nodesOfPerson(persons, id)))]
        .filter((nodes) => !nodes.some((id) => core.roster?.nodes.has(id)))
        .map((nodes) => usageOf({ nodes, offeredBytes: 0 }))
      return {
        quota: { usedBytes: usedBy(nodesOfPerson(persons, self)), ...limits() },
        people: [...current.toReversed().map(usageOf), ...former.filter(({ usedBytes }) => usedBytes)]
      }
    },
    refusal(share) {
      const all = shares()
      return (charged, owner, charge) => overFairShare({ share, charged }, shareOf(all, owner), charge)
    }
  }
}
