/** Entry point of quotas, which apply where each person owns their data: accounts, a policy and a gate. */

import { chargeOf, freeQuota, nodesOfPerson, quotaExceeded, seatHere, sized } from '@cairn/core'
import type { CairnNode } from '../api/node.ts'
import { isAmongFriends } from '../home/network.ts'
import type { Quotas, Siblings } from '../shell/people.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Shell } from '../shell/shell.ts'
import { createAccounts } from './accounts.ts'
import { fairPolicy } from './fair-policy.ts'
import { createHolderQuotas } from './holder.ts'
import { confirmedReport, leastCharge } from './owner.ts'
import { createPersons } from './persons.ts'
import type { QuotaPolicy } from './policy.ts'
import { type SavedAccounts, saveAccounts } from './saved-accounts.ts'
import { seatPolicy } from './seat-policy.ts'

interface QuotasComponents extends Runtime {
  readonly siblings: Siblings
}

/** Every write must go to the returned store, which keeps the accounts. */
export function createQuotas(
  components: QuotasComponents,
  saved: SavedAccounts | undefined
): Pick<Shell, 'store' | 'quotas'> {
  const { network, store, rpcHandlers, home, log } = components
  if (!network.personal) return { store, quotas: undefined }
  const known = createPersons(components, saved?.persons)
  const { persons } = known
  const accounts = createAccounts(store, persons, { saved: saved?.totals })
  const shell = { ...components, store: accounts.store }
  const refusal: QuotaPolicy['refusal'] = () => policy.refusal()
  const { admit, charges, basis } = createHolderQuotas(shell, {
    accounts,
    known,
    refusal,
    isAmongFriends: isAmongFriends(network),
    saved
  })
  const policy: QuotaPolicy =
    network.genesis === undefined
      ? fairPolicy(shell, { rpcHandlers, charges, persons })
      : seatPolicy(shell, { rpcHandlers, charges, rules: network.genesis.rules })
  const quotas: Quotas = {
    admit,
    exchangeSiblings: known.exchangeSiblings,
    onProofs: known.onProofs,
    nodesOfPerson: (node) => nodesOfPerson(persons, node),
    limits: policy.limits,
    report: policy.report,
    confirm: () => confirmedReport(policy.report),
    measure: async () => (await policy.report()).quota,
    leastCharge: (blocks, replicas) => leastCharge(shell, blocks, replicas),
    async save() {
      const [counted, totals] = [basis(), accounts.totals()]
      if (counted === undefined || totals === undefined) return
      await saveAccounts(home.path, { ...counted, totals, persons }, (text) => log('warn', text))
    }
  }
  return { store: accounts.store, quotas }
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
      const [first, charge] = await Promise.all([quotas.report(), quotas.leastCharge(blocks, replicas)])
      const neededBytes = earlierBytes + charge
      const isInDoubt = first.isProvisional && neededBytes > freeQuota(first.quota)
      const { quota } = isInDoubt ? await quotas.confirm() : first
      // A refused upload gives way to this put, and only the put itself can find out how much that frees.
      const freeBytes = (await uploads.hasRefused()) ? quota.bytes : freeQuota(quota)
      if (neededBytes <= freeBytes) return { freeBytes, neededBytes, overheadBytes: chargeOf(0) }
      const why = `it needs at least ${sized(neededBytes)}, and ${sized(freeQuota(quota))} are free`
      throw quotaExceeded(why, quota)
    }
  }
}
