/**
 * Paged listing of the blocks whose holders would all be gone if given nodes were lost. Tallies ignore
 * surplus replicas and mirrors, so the caller looks these keys up on all nodes before it calls them lost.
 */

import type { Listed } from '../anti-entropy/messages.ts'
import { type BlockKey, blockKeyCodec } from '../base/block.ts'
import { bool, list, struct, type Tagged, tagged, u8, varint } from '../base/codec.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { peerIdCodec } from '../membership/member.ts'
import { fromPartition, type Partition } from '../placement/partition.ts'

/** Partitions per page. Most hold one or two blocks. */
export const PARTITIONS_MAX = 256

export const AT_RISK_MESSAGES = {
  /** Requests the at-risk keys from partition `from` onwards. */
  'list-at-risk': tagged(34, { token: varint, without: list(peerIdCodec, LIMITS.lossMembers), from: varint }),
  /** `next` is the cursor of the following page. A partition with too many keys is truncated. */
  'at-risk-page': tagged(35, {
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
  /** The block's replication factor. */
  replicas: number
}

/** One page of the listing. The keys are undefined if the node did not answer. */
export interface AtRiskPage {
  keys: readonly AtRiskKey[] | undefined
  next: Partition | undefined
}

/**
 * Fills one page from these partitions.
 * @param after the partition that follows them
 */
export function pageOf(
  partitions: readonly Partition[],
  lists: readonly (readonly (Listed & { replicas: number })[])[],
  after: Partition | undefined
): { keys: AtRiskKey[]; more: boolean; next: Partition } {
  const keys: AtRiskKey[] = []
  for (const [i, partition] of partitions.entries()) {
    const { replicas } = fromPartition(partition)
    const some = (lists[i] ?? []).filter((one) => one.replicas === replicas)
    if (keys.length > 0 && keys.length + some.length > LIMITS.inquiryKeys)
      return { keys, more: true, next: partition }
    for (const { key, size } of some.slice(0, LIMITS.inquiryKeys)) keys.push({ key, size, replicas })
  }
  return { keys, more: after !== undefined, next: after ?? 0 }
}
