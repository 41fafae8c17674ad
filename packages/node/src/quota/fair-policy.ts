/** Quotas among friends (core's `seats/fair-share.ts`): one per person, and members see all accounts. */
import {
  bool,
  type FairShare,
  fairShares,
  list,
  MEMBER_LIMITS,
  nodesOfPerson,
  type OwnerQuota,
  offersOf,
  overFairShare,
  type PeerId,
  type Persons,
  type PersonUsage,
  peerIdCodec,
  personsAmong,
  shareOf,
  struct,
  varint
} from '@cairn/core'
import type { QueryDeps } from '../shell/queries.ts'
import { serveAccounts } from './account-query.ts'
import type { HolderQuotas } from './holder.ts'
import { usageIn } from './owner.ts'
import type { QuotaPolicy } from './policy.ts'

const CHARGED = {
  subject: 'charged-owners-2',
  response: struct({
    isCounted: bool,
    owners: list(struct({ id: peerIdCodec, bytes: varint }), MEMBER_LIMITS.members)
  }),
  answerTo(_: PeerId, charged: ReadonlyMap<PeerId, number> | undefined) {
    const largest = [...(charged ?? [])].sort(([, a], [, b]) => b - a).slice(0, MEMBER_LIMITS.members)
    return { isCounted: charged !== undefined, owners: largest.map(([id, bytes]) => ({ id, bytes })) }
  }
}

interface Parts extends Pick<QueryDeps, 'rpcHandlers'>, Pick<HolderQuotas, 'charges'> {
  persons: Persons
}

export function fairPolicy(shell: QueryDeps, { rpcHandlers, charges, persons }: Parts): QuotaPolicy {
  const askHolders = serveAccounts(shell, { rpcHandlers, charges }, CHARGED)
  const shares = (): FairShare[] => fairShares(offersOf(shell.core), persons, shell.core.config.replicas)
  const limits = (): OwnerQuota => {
    const { quotaBytes } = shareOf(shares(), shell.id)
    return { bytes: quotaBytes, eventualBytes: quotaBytes }
  }
  return {
    limits,
    async report() {
      const { id: self, core, nameOf } = shell
      const all = await askHolders()
      const reports = all.filter(({ isCatchingUp }) => !isCatchingUp)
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
      const former = personsAmong(persons, core.roster?.removed ?? [])
        .filter((nodes) => !nodes.some((id) => core.roster?.nodes.has(id)))
        .map((nodes) => usageOf({ nodes, offeredBytes: 0 }))
      return {
        quota: { usedBytes: usedBy(nodesOfPerson(persons, self)), ...limits() },
        isProvisional: reports.length < all.length,
        people: [...current.toReversed().map(usageOf), ...former.filter(({ usedBytes }) => usedBytes)]
      }
    },
    refusal() {
      const all = shares()
      return (account, owner, charge) => overFairShare(account, shareOf(all, owner), charge)
    }
  }
}
