/**
 * Detection of a slow leader. A node that is offered batches compares its commit time with that of the
 * others, and declines to lead while a majority is much faster. It decides alone, so all senders agree. The
 * times exclude load, and the verdict has hysteresis and a minimum duration, so leadership does not flap.
 */
import type { PeerId } from '../base/block.ts'
import { type Runtime, startTask, suspend, type Task } from '../base/task.ts'
import type { Distances } from './distances.ts'
import type { BatchTransport } from './forwarding.ts'
import { type PairPorts, probeBytesPerMs } from './packet-pair.ts'

/** A node declines above the first multiple of the others' time, and leads again below the second. */
const FACTORS = { decline: 2, resume: 1.5 }
/** A smaller difference is not worth a change of leader, ms. */
const MARGIN_MS = 30
/** Minimum time between comparisons, and for which a node declines, ms. */
const COMPARE_MS = 30_000
const DECLINE_MS = 300_000
/** The same while there is nothing to compare, as in the seconds after a join, ms: one round of probes. */
const RECHECK_MS = 1_000
/** The nodes that are compared: all voters of a small network, and a sample of a large one. */
const SAMPLE_NODES = 4
/** The nodes to which the uplink is probed, and how long the result is used, ms. */
const PROBE = { nodes: 2, lifetimeMs: 120_000 }

type View = Pick<Distances, 'commitMs' | 'isDistant' | 'shortestMs'> & {
  readonly self: PeerId
  online(): readonly PeerId[]
}

export interface SlownessCheck {
  /** Gives the verdict, and renews it in the background when that is due. */
  isSlow(): boolean
  /** This node's commit time. @throws if a probe is not answered */
  commitMs(): Task<number>
}

export function createSlownessCheck(
  { nowMs }: Pick<Runtime, 'nowMs'>,
  view: View,
  { timing }: Pick<BatchTransport<unknown>, 'timing'>
): SlownessCheck {
  let isSlow = false
  let dueMs = Number.NEGATIVE_INFINITY
  let probed = { bytesPerMs: Number.POSITIVE_INFINITY, untilMs: Number.NEGATIVE_INFINITY }
  /** The callers that wait for the probe in progress. */
  const waiters: { resolve(): void; reject(error: unknown): void }[] = []
  const sample = (count: number) =>
    view
      .online()
      .filter((peer) => peer !== view.self)
      .slice(0, count)

  const probe = (ports: PairPorts) =>
    suspend<void>((resolve, reject) => {
      if (waiters.push({ resolve, reject }) > 1) return
      const onRate = (bytesPerMs: number): void => {
        probed = { bytesPerMs, untilMs: nowMs() + PROBE.lifetimeMs }
        for (const waiter of waiters.splice(0)) waiter.resolve()
      }
      startTask(probeBytesPerMs(ports, sample(PROBE.nodes)), onRate, (error) => {
        for (const waiter of waiters.splice(0)) waiter.reject(error)
      })
    })
  function* commitMs(): Task<number> {
    if (timing !== undefined && nowMs() >= probed.untilMs) yield* probe({ ...view, ...timing })
    return view.commitMs(probed.bytesPerMs)
  }
  function compare(ask: NonNullable<typeof timing>['commitMs'], ownMs: number): void {
    const limitMs = (ownMs - MARGIN_MS) / (isSlow ? FACTORS.resume : FACTORS.decline)
    const others = sample(SAMPLE_NODES)
    let [waiting, faster] = [others.length, 0]
    const onAnswer = (ms: number | undefined): void => {
      if (ms !== undefined && ms < limitMs) faster++
      if (--waiting > 0) return
      isSlow = 2 * faster > others.length + 1
      if (isSlow) dueMs = nowMs() + DECLINE_MS
    }
    for (const peer of others) startTask(ask(peer), onAnswer, () => onAnswer(undefined))
  }
  const resume = (): void => {
    isSlow = false
  }
  return {
    commitMs,
    isSlow() {
      if (timing === undefined || nowMs() < dueMs) return isSlow
      // It takes two other nodes to form a majority without this one.
      const isComparable = view.isDistant() && sample(2).length === 2
      dueMs = nowMs() + (isComparable ? COMPARE_MS : RECHECK_MS)
      if (isComparable) startTask(commitMs(), (ownMs) => compare(timing.commitMs, ownMs), resume)
      else resume()
      return isSlow
    }
  }
}
