/** Quotas of a public network: each node has its own, by its seat, and learns only its own account. */
import {
  bool,
  eventualQuota,
  type OwnerQuota,
  overQuota,
  type PeerId,
  quotaOf,
  type SeatRules,
  struct,
  varint
} from '@cairn/core'
import { NO_CONTENT, type QueryDeps, serveQuery } from '../shell/queries.ts'
import type { HolderQuotas } from './holder.ts'
import { askHolders, usageIn } from './owner.ts'
import type { QuotaPolicy } from './policy.ts'

const CHARGED = {
  subject: 'charged-bytes',
  request: NO_CONTENT,
  response: struct({ isCounted: bool, bytes: varint })
}

interface Parts extends Pick<QueryDeps, 'rpcHandlers'>, Pick<HolderQuotas, 'charges'> {
  rules: SeatRules
}

export function seatPolicy(shell: () => QueryDeps, { rpcHandlers, charges, rules }: Parts): QuotaPolicy {
  const accountOf = async (owner: PeerId) => {
    const charged = await charges()
    return { isCounted: charged !== undefined, bytes: charged?.get(owner) ?? 0 }
  }
  serveQuery({ rpcHandlers }, CHARGED, (_, from) => accountOf(from))
  const limits = (): OwnerQuota => {
    const { id, core } = shell()
    const { seating } = core.holders
    const { replicas } = core.config
    return {
      bytes: seating === undefined ? rules.newcomerBytes : quotaOf({ rules, seating, replicas }, id),
      eventualBytes: eventualQuota({ rules, replicas, capacity: core.placementRecord.capacity })
    }
  }
  return {
    limits,
    async report() {
      const reports = await askHolders(shell(), CHARGED, accountOf(shell().id))
      return { quota: { usedBytes: usageIn(reports, ({ bytes }) => bytes), ...limits() } }
    },
    refusal(share) {
      const { id: self, core } = shell()
      const { seating } = core.holders
      const { capacity } = core.placementRecord
      const { replicas } = core.config
      return (charged, owner, charge) =>
        seating && overQuota({ rules, seating, self, replicas, share, capacity, charged }, owner, charge)
    }
  }
}
