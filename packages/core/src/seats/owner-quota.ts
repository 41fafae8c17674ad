/**
 * An owner's view of its quota. It estimates its usage from the accounts of some holders, and refuses its own
 * writes at the quota. Holders tolerate more (`quota.ts`), so a put fails as a whole, not holder by holder.
 */
import { CairnError } from '../base/errors.ts'
import { sized } from '../base/format.ts'
import { BLOCK_OVERHEAD_BYTES, withTolerance } from './quota.ts'

/** In bytes as they are charged, before replication. */
export interface OwnerQuota {
  bytes: number
  /** Undefined if no holder has reported it. */
  usedBytes?: number | undefined
  /** What the quota grows to as the node ages, with the capacity that it offers now. */
  eventualBytes: number
}

/** What one holder charges an owner, and the fraction of all slots that it holds. */
export interface HolderReport {
  readonly bytes: number
  readonly share: number
}

/** Exact if all holders report. Outliers are capped near the median, so a few liars cannot block an owner. */
export function estimateUsage(reports: readonly HolderReport[]): number | undefined {
  const estimates = reports.map(({ bytes, share }) => bytes / share).sort((a, b) => a - b)
  const median = estimates[Math.floor((estimates.length - 1) / 2)]
  if (median === undefined) return undefined
  const sum = { bytes: 0, share: 0 }
  for (const { bytes, share } of reports) {
    sum.bytes += Math.min(bytes, withTolerance(median * share))
    sum.share += share
  }
  return Math.round(sum.bytes / sum.share)
}

/** While the usage is unknown, the holders decide. */
export function freeQuota({ bytes, usedBytes = 0 }: OwnerQuota): number {
  return Math.max(0, bytes - usedBytes)
}

/** `12.0 MB of 268 MB used; it grows to 8.2 GB as this node ages`. */
export function quotaText({ bytes, usedBytes, eventualBytes }: OwnerQuota): string {
  const now = usedBytes === undefined ? sized(bytes) : `${sized(usedBytes)} of ${sized(bytes)} used`
  return eventualBytes > bytes ? `${now}; it grows to ${sized(eventualBytes)} as this node ages` : now
}

/** @param why what did not fit */
export function quotaExceeded(why: string, quota: OwnerQuota): CairnError {
  return new CairnError('QUOTA_EXCEEDED', `${why} (your quota: ${quotaText(quota)})`, {
    hint:
      'store less, remove data and empty the trash (cairn trash purge --all), or offer more ' +
      `space (--capacity). Each block, and so each file, counts ${sized(BLOCK_OVERHEAD_BYTES)} extra`
  })
}
