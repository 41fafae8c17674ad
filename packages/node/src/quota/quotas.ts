/** Entry point of quotas, which apply where each person owns their data: accounts, a policy and a gate. */

import { chargeOf, freeQuota, quotaExceeded, seatHere, sized } from '@cairn/core'
import { nodesOfPerson } from '@cairn/core/internal'
import type { CairnNode } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'
import type { Quotas } from '../shell/subsystems.ts'
import { createAccounts } from './accounts.ts'
import { fairPolicy } from './fair-policy.ts'
import { withQuotaGate } from './gate.ts'
import { createHolderQuotas } from './holder.ts'
import { leastCharge } from './owner.ts'
import { createPersons, type PersonsDeps } from './persons.ts'
import type { QuotaPolicy } from './policy.ts'
import { seatPolicy } from './seat-policy.ts'

export function withQuotas(
  shell: () => PersonsDeps & Pick<Shell, 'during'>,
  parts: Pick<Shell, 'network' | 'store' | 'uploads' | 'rpcHandlers' | 'log'>
): Pick<Shell, 'store' | 'uploads' | 'quotas'> {
  const { network, store, uploads, rpcHandlers } = parts
  if (!network.personal) return { store, uploads, quotas: undefined }
  const known = createPersons(shell, parts)
  const { persons } = known
  const accounts = createAccounts(store, persons)
  const refusal: QuotaPolicy['refusal'] = () => policy.refusal()
  const isAmongFriends = network.genesis === undefined
  const { admit, charges } = createHolderQuotas(shell, { accounts, known, refusal, isAmongFriends })
  const policy: QuotaPolicy =
    network.genesis === undefined
      ? fairPolicy(shell, { rpcHandlers, charges, persons })
      : seatPolicy(shell, { rpcHandlers, charges, rules: network.genesis.rules })
  const quotas: Quotas = {
    admit,
    exchangeSiblings: known.exchangeSiblings,
    nodesOfPerson: (node) => nodesOfPerson(persons, node),
    limits: policy.limits,
    report: policy.report,
    measure: async () => (await policy.report()).quota,
    leastCharge: (blocks, replicas) => leastCharge(shell(), blocks, replicas)
  }
  return { store: accounts.store, uploads: withQuotaGate(uploads, quotas, parts), quotas }
}

export function quotaApi({
  core,
  quotas,
  uploads
}: Pick<Shell, 'core' | 'quotas' | 'uploads'>): Pick<CairnNode, 'standing' | 'checkQuota'> {
  return {
    standing() {
      const seat = seatHere(core)
      return seat && quotas && { seat, quota: quotas.limits() }
    },
    async checkQuota(blocks, { replicas, earlierBytes = 0 } = {}) {
      if (quotas === undefined) return { neededBytes: 0, overheadBytes: 0 }
      const [quota, charge] = await Promise.all([quotas.measure(), quotas.leastCharge(blocks, replicas)])
      // A refused upload gives way to this put, and only the put itself can find out how much that frees.
      const freeBytes = (await uploads.hasRefused()) ? quota.bytes : freeQuota(quota)
      const neededBytes = earlierBytes + charge
      if (neededBytes <= freeBytes) return { freeBytes, neededBytes, overheadBytes: chargeOf(0) }
      const why = `it needs at least ${sized(neededBytes)}, and ${sized(freeQuota(quota))} are free`
      throw quotaExceeded(why, quota)
    }
  }
}
