/**
 * Grace period for recent writes. A write reaches each holder at a different moment, and only anti-entropy
 * confirms that all have it. A new write to an in-sync slot is therefore not reported as under-replicated
 * until a holder that has had time to report it is found without it, or the grace period ends.
 */
import type { SlotSummary } from '../claims/fingerprint.ts'
import { type Place, placeOf } from '../placement/place.ts'
import { REST_MS_PER_PLACE } from './scheduler.ts'
import type { Peer, Reconciler } from './state.ts'

/** Base grace period, ms. Idle members reconcile a new write within 1.4 s; a loaded machine takes longer. */
const FRESH_MS = 3_000
/**
 * Additional grace per thousand places, ms. When all of them change, a full pass takes eight rounds with each
 * of about five peers, with a pause after each round.
 */
const PASS_MS = 8 * 5 * 1_000 * REST_MS_PER_PLACE

/** The time within which other holders summarise a write that reached them together with us, ms. */
function propagationMs({ mine }: Reconciler): number {
  return FRESH_MS + Math.floor(2 * REST_MS_PER_PLACE * mine.size)
}

function graceMs(state: Reconciler): number {
  return propagationMs(state) + PASS_MS * Math.floor(state.mine.size / 1_000)
}

export function isFresh(state: Reconciler, place: Place, nowMs: number): boolean {
  const fresh = state.fresh.get(place)
  return fresh?.view === state.viewVersion && nowMs < fresh.sinceMs + graceMs(state)
}

/**
 * Records a write to a place. Repeated writes extend the grace period only if anti-entropy confirmed the
 * place in between.
 */
export function noteFresh(state: Reconciler, value: SlotSummary, blocksBefore: number, nowMs: number): void {
  // Summaries lag behind writes, so these blocks may have been sent to the member that was just lost.
  if (nowMs < state.lostMs + propagationMs(state)) return
  const place = placeOf(value)
  const fresh = state.fresh.get(place)
  const isOpen = ({ differing, changed }: Peer): boolean =>
    differing.has(place)
      ? (differing.get(place)?.blocks ?? 0) <= blocksBefore // otherwise the peer was only ahead of us
      : fresh !== undefined && changed.has(place)
  if (blocksBefore === 0 || ![...state.peers.values()].some(isOpen)) {
    state.fresh.delete(place)
    state.fresh.set(place, { sinceMs: nowMs, lastMs: nowMs, blocks: value.blocks, view: state.viewVersion })
  } else if (fresh !== undefined) fresh.lastMs = nowMs
}

/** Records a holder's differing block count for a place. */
export function notePeerCount(state: Reconciler, place: Place, blocks: number, nowMs: number): void {
  const fresh = state.fresh.get(place)
  // A holder with more blocks reports the place itself.
  if (fresh === undefined || blocks > (state.mine.get(place)?.blocks ?? 0)) return
  const cameMs = blocks < fresh.blocks ? fresh.sinceMs : fresh.lastMs
  if (nowMs >= cameMs + propagationMs(state)) state.fresh.delete(place)
}

export function forgetFresh(state: Reconciler, nowMs: number): void {
  for (const [place, { sinceMs }] of state.fresh) {
    if (nowMs < sinceMs + graceMs(state)) return // ordered oldest first
    state.fresh.delete(place)
  }
}
