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
import type { QueryDeps } from '../shell/queries.ts'
import { serveAccounts } from './account-query.ts'
import type { HolderQuotas } from './holder.ts'
import { usageIn } from './owner.ts'
import type { QuotaPolicy } from './policy.ts'

const CHARGED = {
  subject: 'charged-bytes-2',
  response: struct({ isCounted: bool, bytes: varint }),
  answerTo(owner: PeerId, charged: ReadonlyMap<PeerId, number> | undefined) {
    return { isCounted: charged !== undefined, bytes: charged?.get(owner) ?? 0 }
  }
}

interface Parts extends Pick<QueryDeps, 'rpcHandlers'>, Pick<HolderQuotas, 'charges'> {
  rules: SeatRules
}

export function seatPolicy(shell: QueryDeps, { rpcHandlers, charges, rules }: Parts): QuotaPolicy {
  const askHolders = serveAccounts(shell, { rpcHandlers, charges }, CHARGED)
  const limits = (): OwnerQuota => {
    const { id, core } = shell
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
      const reports = await askHolders()
      // Some of many strangers are always catching up, and the median of all resists liars best.
      const usedBytes = usageIn(reports, ({ bytes }) => bytes)
      return { quota: { usedBytes, ...limits() }, isProvisional: false }
    },
    refusal() {
      const { id: self, core } = shell
      const { seating } = core.holders
      const { capacity } = core.placementRecord
      const { replicas } = core.config
      return ({ charged, share }, owner, charge) =>
        seating && overQuota({ rules, seating, self, replicas, share, capacity, charged }, owner, charge)
    }
  }
}
