/** Entry point of quotas: in a public network, wraps the store in accounts and the uploads in a gate. */

import { chargeOf, freeQuota, quotaExceeded, seatHere, sized } from '@cairn/core'
import type { CairnNode } from '../api/node.ts'
import type { Shell } from '../shell/shell.ts'
import type { Quotas } from '../shell/subsystems.ts'
import { createAccounts } from './accounts.ts'
import { withQuotaGate } from './gate.ts'
import { createHolderQuotas } from './holder.ts'
import { leastCharge, measureUsage, quotaLimits, serveCharges } from './owner.ts'
import { createPersons, type PersonsDeps } from './persons.ts'

export function withQuotas(
  shell: () => PersonsDeps & Pick<Shell, 'during'>,
  parts: Pick<Shell, 'network' | 'store' | 'uploads' | 'rpcHandlers' | 'log'>
): Pick<Shell, 'store' | 'uploads' | 'quotas'> {
  const { network, store, uploads } = parts
  const rules = network.genesis?.rules
  if (rules === undefined) return { store, uploads, quotas: undefined }
  const known = createPersons(shell, parts)
  const accounts = createAccounts(store, known.persons)
  const holder = createHolderQuotas(shell, { accounts, known, rules })
  serveCharges(parts, holder)
  const quotas: Quotas = {
    admit: holder.admit,
    exchangeSiblings: known.exchangeSiblings,
    limits: () => quotaLimits(shell(), rules),
    measure: async () => ({ usedBytes: await measureUsage(shell(), holder), ...quotas.limits() }),
    leastCharge: (blocks, replicas) => leastCharge(shell(), blocks, replicas)
  }
  return { store: accounts.store, uploads: withQuotaGate(uploads, quotas, parts), quotas }
}

export function quotaApi({
  core,
  quotas
}: Pick<Shell, 'core' | 'quotas'>): Pick<CairnNode, 'standing' | 'checkQuota'> {
  return {
    standing() {
      const seat = seatHere(core)
      return seat && quotas && { seat, quota: quotas.limits() }
    },
    async checkQuota(blocks, { replicas, earlierBytes = 0 } = {}) {
      if (quotas === undefined) return { neededBytes: 0, overheadBytes: 0 }
      const [quota, charge] = await Promise.all([quotas.measure(), quotas.leastCharge(blocks, replicas)])
      const [freeBytes, neededBytes] = [freeQuota(quota), earlierBytes + charge]
      if (neededBytes <= freeBytes) return { freeBytes, neededBytes, overheadBytes: chargeOf(0) }
      throw quotaExceeded(`it needs at least ${sized(neededBytes)}, and ${sized(freeBytes)} are free`, quota)
    }
  }
}
