/**
 * Anti-entropy scheduler. Only a few rounds start per second, so in a large network peers wait their turn. A
 * peer that must receive a block's last replica goes first.
 */
import type { DataConfig } from '../base/config.ts'
import { IDLE_COMPARE_FACTOR } from '../membership/idle.ts'
import type { Peer, Reconciler } from './state.ts'

type Schedule = Pick<Reconciler, 'config' | 'version' | 'isIdle'>

/** When the next round with a peer is due: sooner if it differs or has not seen our latest changes. */
export function dueFor({ config, version, isIdle }: Schedule, peer: Peer): number {
  const { compareIntervalMs, compareChangedMs, compareIdleMs } = config
  if (isIdle() && isSettled(peer, version)) return peer.comparedMs + IDLE_COMPARE_FACTOR * compareIdleMs
  let waitMs = peer.agreedVersion === version ? compareIdleMs : Math.min(compareChangedMs, compareIdleMs)
  if (peer.differing.size > 0) {
    // Back off from differences that lead to no transfer: the peer may be full.
    waitMs = Math.min(compareIntervalMs * 2 ** peer.fruitless, compareIdleMs)
  }
  const dueMs = Math.min(
    peer.comparedMs + waitMs,
    Math.max(peer.offerDueMs, peer.comparedMs + compareIntervalMs)
  )
  const restedMs = peer.comparedMs + (peer.isLastHope ? 0 : peer.restMs)
  return Math.max(dueMs, restedMs, peer.round?.untilMs ?? dueMs)
}

/** Whether the last round has ended in agreement, and no offer waits for a confirmation. */
function isSettled({ agreedVersion, differing, round, offered, unheeded }: Peer, version: number): boolean {
  return agreedVersion === version && round === undefined && differing.size + offered.size + unheeded === 0
}

/** A round takes this many round trips on a fast line. The pause is a multiple of the time beyond that. */
const SLOW_ROUND = { roundTrips: 6, restFactor: 10, restMsMax: 30_000 }

/** Rounds bypass the send scheduler, so their pauses must leave a slow line to the blocks. */
export function recordRoundEnd(
  { isDistant }: Pick<Reconciler, 'isDistant'>,
  peer: Peer,
  nowMs: number
): void {
  const elapsedMs = nowMs - peer.comparedMs
  if (peer.round === undefined || !Number.isFinite(elapsedMs)) return
  peer.shortestRoundMs = Math.min(peer.shortestRoundMs, elapsedMs)
  const excessMs = isDistant(peer.id) ? elapsedMs - SLOW_ROUND.roundTrips * peer.shortestRoundMs : 0
  peer.restMs = Math.min(SLOW_ROUND.restMsMax, SLOW_ROUND.restFactor * Math.max(0, excessMs))
}

/**
 * Pause per partition read, ms. Reading one costs a hundredth of that, and handling a difference on both
 * sides ten times as much as reading. So a member with 100,000 constantly changing blocks leaves most of its
 * time to writers, and one with a thousand is unaffected.
 */
export const REST_MS_PER_PARTITION = 0.1

/** When the next round may begin. */
export function nextRoundAt({
  nextRoundMs,
  lastRoundMs,
  partitionsRead
}: Pick<Reconciler, 'nextRoundMs' | 'lastRoundMs' | 'partitionsRead'>): number {
  return Math.max(nextRoundMs, lastRoundMs + Math.floor(REST_MS_PER_PARTITION * partitionsRead))
}

/** Priority multiplier for the waiting time of a differing peer. An estimate. */
const DIFFERING_WEIGHT = 4

/** The longest wait of a differing peer for its round, given the number of partners, ms. */
export function roundWaitMs(
  config: Pick<DataConfig, 'compareChangedMs' | 'compareIntervalMs'>,
  partners: number
): number {
  return Math.max(config.compareChangedMs, (partners * config.compareIntervalMs) / DIFFERING_WEIGHT)
}

/** The next peer: one that a last replica is waiting for, else the one that has waited longest. */
export function nextPeer(state: Schedule, partners: readonly Peer[], nowMs: number): Peer | undefined {
  const due = partners.filter((peer) => dueFor(state, peer) <= nowMs)
  const hopes = due.filter(({ isLastHope }) => isLastHope)
  let best: Peer | undefined
  let mostMs = Number.NEGATIVE_INFINITY
  for (const peer of hopes.length > 0 ? hopes : due) {
    const waitedMs = (nowMs - peer.comparedMs) * (peer.differing.size > 0 ? DIFFERING_WEIGHT : 1)
    if (waitedMs <= mostMs) continue
    best = peer
    mostMs = waitedMs
  }
  return best
}
