/** What the quotas of a public network and those among friends differ in. */
import type { OwnerQuota, PeerId } from '@cairn/core'
import type { Quotas } from '../shell/subsystems.ts'

/** The reason to refuse `charge` more bytes from an owner, given the bytes charged to each owner here. */
export type Refusal = (
  charged: ReadonlyMap<PeerId, number>,
  owner: PeerId,
  charge: number
) => string | undefined

export interface QuotaPolicy extends Pick<Quotas, 'report'> {
  limits(): OwnerQuota
  /** The rule of a holder of this fraction of the slots, as the network is now. */
  refusal(share: number): Refusal
}
