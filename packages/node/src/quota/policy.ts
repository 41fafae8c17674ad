/** What the quotas of a public network and those among friends differ in. */
import type { OwnerQuota, PeerId } from '@cairn/core'
import type { Quotas } from '../shell/people.ts'

/**
 * The reason to refuse `charge` more bytes from an owner.
 * @param account the bytes charged to each owner here, and the fraction of a quota that they may reach
 */
export type Refusal = (
  account: { charged: ReadonlyMap<PeerId, number>; share: number },
  owner: PeerId,
  charge: number
) => string | undefined

export interface QuotaPolicy extends Pick<Quotas, 'report'> {
  limits(): OwnerQuota
  /** The rule of a holder, as the network is now. */
  refusal(): Refusal
}
