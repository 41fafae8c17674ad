/**
 * An owner's view of its own lease. Holders delete expired data without telling the owner, which is offline
 * then. So the owner notes when it was last in contact, and distrusts its data after a long gap.
 */
import type { SeatRules } from './rules.ts'

/**
 * Half of the shortest lease leaves a margin for clock drift, and for the time that a node takes to notice a
 * partition. A clock that was set back hides the length of the gap.
 * @param contactMs the wall clock at the last contact, if it is known
 */
export function mayHaveLostLease(
  { leaseLeastMs }: Pick<SeatRules, 'leaseLeastMs'>,
  contactMs: number | undefined,
  wallMs: number
): boolean {
  return contactMs === undefined || wallMs < contactMs || wallMs - contactMs >= leaseLeastMs / 2
}
