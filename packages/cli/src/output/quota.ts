/** Quota summary for a node in a public network: the space that it offers and may use. */
import type { SeatRules } from '@cairn/core'
import { duration, plural, size } from './format.ts'

export interface Offer {
  /** The replication factor. */
  replicas: number
  rules: SeatRules
  /** The node's capacity, bytes. */
  capacity: number
}

/** The eventual quota in bytes of content. Each byte is stored on N disks. */
export function eventualQuota({ replicas, rules, capacity }: Offer): number {
  return Math.floor((capacity * rules.quotaPercent) / 100 / replicas)
}

export function offerLines(offer: Offer): string[] {
  const { replicas, rules, capacity } = offer
  const later = eventualQuota(offer)
  const grows = ` now, ${size(later)} after at least ${duration(rules.ageingMs)}`
  const copies = `in ${plural(replicas, 'copy', 'copies')}`
  return [
    `  you offer  up to ${size(capacity)} of this disk to others (--capacity)`,
    `  your quota ${size(rules.newcomerBytes)}${later > rules.newcomerBytes ? grows : ''}, ${copies}`
  ]
}
