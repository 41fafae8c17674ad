/**
 * Rollback detection. A node's disk holds the history of its runs, and each peer stores the last rollback
 * counter that the node has announced. A counter is durable before it is announced, so one that is missing
 * from the history proves that the disk is older than what the node has done. Counters are signed, so no peer
 * can invent one.
 */

import { toUtf8 } from '../../base/bytes.ts'
import { bool, bytes, type Decoded, hex, list, struct, u8, varint } from '../../base/codec.ts'
import { SIGNATURE_BYTES } from '../../base/crypto.ts'
import { peerIdCodec } from '../../membership/member.ts'
import { START_BYTES } from './ballot.ts'

/** Runs in a history. A peer that has missed more restarts than this cannot detect a rollback. */
export const RUNS_MAX = 64
/** Peers whose counters a node stores, at about 130 bytes each. */
export const COUNTERS_MAX = 1_024

const COUNTER = { start: hex(START_BYTES), count: varint }
/** A point in a node's history: the random id of a run, and a counter that rises within and across runs. */
export const counterCodec = struct(COUNTER)
export type Counter = Decoded<typeof counterCodec>

export const signedCounterCodec = struct({ ...COUNTER, signature: bytes(SIGNATURE_BYTES) })
export type SignedCounter = Decoded<typeof signedCounterCodec>

/** The last counter of each run, oldest first. */
export const historyCodec = list(counterCodec, RUNS_MAX)

/** A node's history and its peers' counters, as they are on disk. */
export const voterStateCodec = struct({
  version: u8,
  isBehind: bool,
  history: historyCodec,
  counters: list(struct({ peer: peerIdCodec, counter: signedCounterCodec }), COUNTERS_MAX)
})
export const VOTER_STATE_VERSION = 1

export function counterStatement(network: string, { start, count }: Counter): Uint8Array {
  return toUtf8(`cairn/mark/1\n${network}\n${start}\n${count}`)
}

/** Whether the history has reached this counter, or is too short to tell. */
export function includesCounter(history: readonly Counter[], counter: Counter): boolean {
  if (history.some(({ start, count }) => start === counter.start && count >= counter.count)) return true
  return history.length >= RUNS_MAX && history.every(({ count }) => count > counter.count)
}

/** The history with this counter as its latest. */
export function withCounter(history: readonly Counter[], { start, count }: Counter): Counter[] {
  return [...history.filter((one) => one.start !== start), { start, count }].slice(-RUNS_MAX)
}
