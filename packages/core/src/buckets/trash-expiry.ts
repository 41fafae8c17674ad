/**
 * Expiry of a trash entry. With peers, the median clock decides, so one wrong clock expires nothing early. A
 * node without trusted peers cannot check its clock, so an implausible date restarts the lifetime instead.
 * So does a date that no second clock has confirmed.
 */
import { predatesCorrection } from '../base/clock.ts'
import type { AgreedTime } from './agreed-time.ts'

const DAY_MS = 86_400_000
/** How long deleted files can be restored, by default and at most, ms. */
export const TRASH_LIFETIME_MS = 7 * DAY_MS
export const TRASH_LIFETIME_MS_MAX = 366 * DAY_MS
/** The largest plausible distance of the clock from an entry's lifetime, ms. */
const PLAUSIBLE_MS = DAY_MS

export function trashVerdict(
  {
    expiresMs,
    lifetimeMs,
    unconfirmed = false
  }: { expiresMs: number; lifetimeMs: number; unconfirmed?: boolean },
  { earliestMs }: AgreedTime,
  hasTrustedPeers: boolean
): 'retain' | 'expire' | 'restart' {
  if (unconfirmed || predatesCorrection(expiresMs, earliestMs)) return 'restart'
  const overdueMs = earliestMs - expiresMs
  if (!hasTrustedPeers && (overdueMs > PLAUSIBLE_MS || overdueMs < -lifetimeMs - PLAUSIBLE_MS))
    return 'restart'
  return overdueMs >= 0 ? 'expire' : 'retain'
}
