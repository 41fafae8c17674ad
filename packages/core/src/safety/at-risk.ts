/**
 * The keys of blocks that would have no copy left among their holders if some members were lost. Each member
 * tells them in pages. A tally does not count spare copies and mirrors. With the keys these can be asked,
 * too, and only what nobody has is lost.
 */

import type { Listed } from '../anti-entropy/messages.ts'
import { type BlockKey, blockKeyCodec } from '../base/block.ts'
import { bool, list, struct, type Tagged, tagged, u8, varint } from '../base/codec.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { peerIdCodec } from '../membership/member.ts'
import { fromPlace, type Place } from '../placement/place.ts'

/** Places on one page. Most hold one or two blocks. */
export const PLACES_MAX = 256

export const AT_RISK_MESSAGES = {
  /** "Which of your blocks would have no copy left without these members, from this place on?" */
  'ask-doomed': tagged(34, { token: varint, without: list(peerIdCodec, LIMITS.lossMembers), from: varint }),
  /** `next`: the place to go on from, if there is more. If a place has too many keys, some are left out. */
  'tell-doomed': tagged(35, {
    token: varint,
    keys: list(struct({ key: blockKeyCodec, size: varint, replicas: u8 }), LIMITS.inquiryKeys),
    more: bool,
    next: varint
  })
}

export type AtRiskMessage = Tagged<typeof AT_RISK_MESSAGES>

export interface AtRiskKey {
  key: BlockKey
  size: number
  /** Its N. */
  replicas: number
}

/** A page. The keys are undefined if the member did not answer. */
export interface AtRiskPage {
  keys: readonly AtRiskKey[] | undefined
  next: Place | undefined
}

/**
 * As many keys of these places as one page takes.
 * @param after the place behind them
 */
export function pageOf(
  places: readonly Place[],
  lists: readonly (readonly (Listed & { replicas: number })[])[],
  after: Place | undefined
): { keys: AtRiskKey[]; more: boolean; next: Place } {
  const keys: AtRiskKey[] = []
  for (const [i, place] of places.entries()) {
    const { replicas } = fromPlace(place)
    const some = (lists[i] ?? []).filter((one) => one.replicas === replicas)
    if (keys.length > 0 && keys.length + some.length > LIMITS.inquiryKeys)
      return { keys, more: true, next: place }
    for (const { key, size } of some.slice(0, LIMITS.inquiryKeys)) keys.push({ key, size, replicas })
  }
  return { keys, more: after !== undefined, next: after ?? 0 }
}
