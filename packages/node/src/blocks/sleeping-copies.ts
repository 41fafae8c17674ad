/**
 * The part of a put that sleepers cover. Their copies need no stand-in, and count as receipts, if a claim of
 * this node's user protects them.
 */
import { actingHolders, type BlockKey, type SettledBlock, slotOf } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'
import type { ClaimRequest, ListedCopies } from '../shell/sleep.ts'

type SleepingCopiesDeps = Pick<Shell, 'core' | 'sleepers'>

const ASLEEP_REASON = 'its only copies are on sleeping nodes'

export interface SleepingPart {
  /** Whether the block's claim or tombstone waits for a sleeper, so that nothing is sent now. */
  isDeferred(key: BlockKey): boolean
  /** The copies to place on online nodes. Every online holder gets one. */
  onlineReplicas(key: BlockKey): number
  /**
   * Adds the sleepers' copies and the deferred blocks to the result of the online nodes, and defers the
   * tombstones that none of them has stored.
   */
  complete(settled: readonly SettledBlock[]): Promise<SettledBlock[]>
}

/**
 * @param request its `keys` are those without bytes
 * @param counted the blocks for which sleepers may count
 */
export async function sleepingPartOf(
  { core, sleepers }: SleepingCopiesDeps,
  request: ClaimRequest,
  counted: readonly BlockKey[]
): Promise<SleepingPart> {
  const { replicas, claimants } = request
  const isLive = claimants[0].live
  const copies = isLive ? await sleepers.sleepingCopies(counted) : new Map<BlockKey, ListedCopies>()
  const deferred = await sleepers.deferClaims(request, copies)
  const asleepWith = (key: BlockKey) => copies.get(key)?.claimedAsleep ?? []
  const settledLater = (key: BlockKey): SettledBlock => {
    const receipts = [...asleepWith(key)]
    return { key, receipts, wanted: isLive ? replicas : 0, needed: 0, absent: false, reason: ASLEEP_REASON }
  }
  return {
    isDeferred: (key) => deferred.has(key),
    onlineReplicas(key) {
      const asleep = asleepWith(key).length
      if (asleep === 0) return replicas
      const holders = actingHolders(core.holders, slotOf(key), replicas).length
      return Math.min(replicas, Math.max(1, replicas - asleep, holders))
    },
    async complete(settled) {
      const missed = isLive ? [] : settled.filter(({ absent, receipts }) => absent && receipts.length === 0)
      if (missed.length > 0)
        await sleepers.deferTombstones({ ...request, keys: missed.map(({ key }) => key) })
      return [...settled.map(withSleepers), ...[...deferred].map(settledLater)]
    }
  }

  /** A claim must have reached an online node. Otherwise the block is absent, and its bytes are sent. */
  function withSleepers(block: SettledBlock): SettledBlock {
    const asleep = asleepWith(block.key)
    if (asleep.length === 0) return block
    const receipts = block.receipts.length === 0 ? [] : [...new Set([...block.receipts, ...asleep])]
    return { ...block, receipts, wanted: replicas }
  }
}
