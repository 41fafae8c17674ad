/** What a member of a network for strangers gives and may keep, in two lines. */
import type { SeatRules } from '@cairn/core'
import { duration, plural, size } from './format.ts'

export interface Offer {
  /** Copies of every block. */
  replicas: number
  rules: SeatRules
  /** Bytes of its disk that this node may fill. */
  capacity: number
}

/** What a member may keep in the end, as content: each byte of it lies on N disks. */
export function mayKeep({ replicas, rules, capacity }: Offer): number {
  return Math.floor((capacity * rules.quotaPercent) / 100 / replicas)
}

export function offerLines(offer: Offer): string[] {
  const { replicas, rules, capacity } = offer
  const later = mayKeep(offer)
  const grows = `, and up to ${size(later)} later: after ${duration(rules.ageingMs)} at the least`
  const copies = `in ${plural(replicas, 'copy', 'copies')}`
  return [
    `  you give   up to ${size(capacity)} of this disk to others (--capacity)`,
    `  you keep   up to ${size(rules.newcomerBytes)}${later > rules.newcomerBytes ? grows : ''}, ${copies}`
  ]
}
