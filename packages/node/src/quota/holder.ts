/**
 * A holder's side of the quota: admits pushed blocks by the policy, and keeps its accounts fresh. A recount
 * follows a change of the placement late, so balances are only compared with the share that they cover.
 */

import {
  type BlockKey,
  chargeOf,
  isActingHolder,
  ownerOfClaim,
  type PeerId,
  shareWithSurplus,
  slotOf,
  slotShares
} from '@cairn/core'
import type { Quotas } from '../shell/people.ts'
import type { Shell } from '../shell/shell.ts'
import { type Accounts, addTo, type Balances } from './accounts.ts'
import type { KnownPersons } from './persons.ts'
import type { QuotaPolicy } from './policy.ts'
import { type RecountDeps, type Recounts, scheduleRecounts } from './recounts.ts'
import type { CountBasis } from './saved-accounts.ts'

type Ports = RecountDeps & Pick<Shell, 'id'>

interface HolderParts {
  accounts: Accounts
  known: KnownPersons
  refusal: QuotaPolicy['refusal']
  isAmongFriends: boolean
  /** Set if the accounts were restored. */
  saved?: CountBasis | undefined
}

const KINDS = ['all', 'held'] as const
type Sums = Pick<Balances, (typeof KINDS)[number]>
const emptySums = (): Sums => ({ all: new Map(), held: new Map() })

/** Each owner's charge in the slots that this node held at its last count. */
export interface Charges {
  readonly byOwner: ReadonlyMap<PeerId, number>
  /** The fraction of all slots that those are. */
  readonly share: number
}

export interface HolderQuotas extends Pick<Quotas, 'admit'>, Pick<Recounts, 'basis'> {
  /** Undefined until they have been counted. */
  charges(): Promise<Charges | undefined>
}

export function createHolderQuotas(
  shell: Ports,
  { accounts, known, refusal, isAmongFriends, saved }: HolderParts
): HolderQuotas {
  const isHeld = (slot: number): boolean => {
    const { id, core } = shell
    return isActingHolder(core.holders, id, slot, core.config.replicas)
  }
  const { refresh, basis } = scheduleRecounts(shell, { accounts, known, isHeld, saved })
  const currentShare = (): number => {
    const { id, core } = shell
    return slotShares(core.holders, core.config.replicas).get(id) ?? 0
  }
  /** Admitted, and not yet stored. */
  const reserved = emptySums()
  /** What was stored before the first count has ended. It stands in for the balances until then. */
  const uncounted = emptySums()
  const withReserved = (balances: Sums, kind: keyof Sums) => {
    const sums = new Map(balances[kind])
    for (const [owner, bytes] of reserved[kind]) addTo(sums, owner, bytes)
    return sums
  }
  return {
    basis,
    async charges() {
      await refresh()
      const balances = accounts.balances()
      return balances && { byOwner: balances.held, share: balances.share }
    },
    async admit(entries) {
      const blocks = entries.filter(({ bytes }) => bytes !== undefined)
      const refused = new Map<BlockKey, string>()
      const admitted = emptySums()
      const release = (): void => {
        for (const kind of KINDS) {
          for (const [owner, bytes] of admitted[kind]) {
            addTo(reserved[kind], owner, -bytes)
            if (accounts.balances() === undefined) addTo(uncounted[kind], owner, bytes)
          }
        }
      }
      if (blocks.length === 0) return { refused, release }
      const refreshed = refresh()
      if (accounts.balances() === undefined) await refreshed
      const payers = await accounts.payers(blocks.map(({ key }) => key))
      const shareNow = currentShare()
      const balances = accounts.balances() ?? { ...uncounted, isHeld, share: shareNow }
      const charged = { all: withReserved(balances, 'all'), held: withReserved(balances, 'held') }
      const share = Math.max(balances.share, shareNow)
      const whyRefused = refusal()
      const whyNotOutside = (slot: number, owner: PeerId, charge: number): string | undefined => {
        const allowed = shareWithSurplus({ isAmongFriends, isHeldNow: isHeld(slot), share })
        return (
          whyRefused({ charged: charged.held, share: balances.share }, owner, 0) ??
          whyRefused({ charged: charged.all, share: allowed }, owner, charge)
        )
      }
      for (const [i, { key, claims, bytes, uncompressedSize }] of blocks.entries()) {
        const claim = claims.find(({ live }) => live)
        const owner = claim && ownerOfClaim(claim.proof)
        if (owner === undefined || payers[i]?.has(owner)) continue
        const charge = chargeOf(uncompressedSize ?? (bytes as Uint8Array).length)
        const isCounted = balances.isHeld(slotOf(key))
        const why = isCounted
          ? whyRefused({ charged: charged.held, share: balances.share }, owner, charge)
          : whyNotOutside(slotOf(key), owner, charge)
        if (why !== undefined) {
          refused.set(key, why)
          continue
        }
        for (const sums of [charged, reserved, admitted]) {
          addTo(sums.all, owner, charge)
          if (isCounted) addTo(sums.held, owner, charge)
        }
      }
      return { refused, release }
    }
  }
}
