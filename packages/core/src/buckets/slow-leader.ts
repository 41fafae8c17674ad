/**
 * Detection of a slow leader. A node that is offered batches compares its commit time with that of the
 * others, and declines to lead while a majority is much faster. It decides alone, so all senders agree. The
 * times exclude load, and the verdict has hysteresis and a minimum duration, so leadership does not flap.
 */
import type { PeerId } from '../base/block.ts'
import { type Runtime, startTask } from '../base/task.ts'
import type { Distances } from './distances.ts'
import type { BatchTransport } from './forwarding.ts'

/** A node declines above the first multiple of the others' time, and leads again below the second. */
const FACTORS = { decline: 2, resume: 1.5 }
/** A smaller difference is not worth a change of leader, ms. */
const MARGIN_MS = 30
/** Minimum time between comparisons, and for which a node declines, ms. */
const COMPARE_MS = 30_000
const DECLINE_MS = 300_000
/** The nodes that are compared: all voters of a small network, and a sample of a large one. */
const SAMPLE_NODES = 4

type View = Pick<Distances, 'commitMs' | 'isDistant'> & { readonly self: PeerId; online(): readonly PeerId[] }

/** Returns a function that gives the verdict, and renews it in the background when that is due. */
export function createSlownessCheck(
  runtime: Pick<Runtime, 'nowMs'>,
  view: View,
  { commitMs }: Pick<BatchTransport<unknown>, 'commitMs'>
): () => boolean {
  let isSlow = false
  let dueMs = Number.NEGATIVE_INFINITY

  function compare(ask: NonNullable<typeof commitMs>): void {
    const limitMs = (view.commitMs('least') - MARGIN_MS) / (isSlow ? FACTORS.resume : FACTORS.decline)
    const others = view
      .online()
      .filter((peer) => peer !== view.self)
      .slice(0, SAMPLE_NODES)
    let [waiting, faster] = [others.length, 0]
    const onAnswer = (ms: number | undefined): void => {
      if (ms !== undefined && ms < limitMs) faster++
      if (--waiting > 0) return
      isSlow = 2 * faster > others.length + 1
      if (isSlow) dueMs = runtime.nowMs() + DECLINE_MS
    }
    if (limitMs <= 0 || others.length === 0 || !view.isDistant()) isSlow = false
    else for (const peer of others) startTask(ask(peer), onAnswer, () => onAnswer(undefined))
  }
  return () => {
    if (commitMs !== undefined && runtime.nowMs() >= dueMs) {
      dueMs = runtime.nowMs() + COMPARE_MS
      compare(commitMs)
    }
    return isSlow
  }
}
