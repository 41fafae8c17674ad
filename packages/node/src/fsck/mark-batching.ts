/** The wait for a batch of garbage that is worth a mark. Only a network of friends has it. */
import { mayWaitForBatch, slotOf } from '@cairn/core'
import type { KnownCopy } from '@cairn/store'
import { isAmongFriends } from '../home/network.ts'
import type { Runtime } from '../shell/runtime.ts'

/** Unclaimed blocks whose age is read. The collector offers the others later, with their own ages. */
const SAMPLE_BLOCKS = 256

/**
 * Returns a test of whether these blocks may still wait. It follows the store and the wall clock, which also
 * counts the time that a laptop is suspended.
 */
export async function batchWaitOf(
  { store, network }: Pick<Runtime, 'store' | 'network'>,
  due: readonly KnownCopy[]
): Promise<() => boolean> {
  if (!isAmongFriends(network)) return () => false
  const fromSlot = Math.min(...due.map(({ key }) => slotOf(key)))
  const { blocks } = await store.ended({ collected: false, fromSlot, limit: SAMPLE_BLOCKS })
  const unclaimedSinceMs = Date.now() - Math.max(0, ...blocks.map(({ forMs }) => forMs))
  return () =>
    mayWaitForBatch(store.usage(), { bytes: store.endedTotal().bytes, ageMs: Date.now() - unclaimedSinceMs })
}
