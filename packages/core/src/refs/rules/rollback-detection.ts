/**
 * Rollback detection. A node's disk holds the history of its runs, and each peer stores the last mark that
 * the node has announced. A mark is durable before it is announced, so one that is missing from the history
 * proves that the disk is older than what the node has done. Marks are signed, so no peer can invent one.
 */

import { toUtf8 } from '../../base/bytes.ts'
import { bool, bytes, type Decoded, hex, list, struct, u8, varint } from '../../base/codec.ts'
import { SIGNATURE_BYTES } from '../../base/crypto.ts'
import { peerIdCodec } from '../../membership/member.ts'
import { START_BYTES } from './ballot.ts'

/** Runs in a history. A peer that has missed more restarts than this cannot detect a rollback. */
export const RUNS_MAX = 64
/** Peers whose marks a node stores, at about 130 bytes each. */
export const MARKS_MAX = 1_024

const MARK = { start: hex(START_BYTES), count: varint }
/** A point in a node's history: the random id of a run, and a counter that rises within and across runs. */
export const markCodec = struct(MARK)
export type Mark = Decoded<typeof markCodec>

export const signedMarkCodec = struct({ ...MARK, signature: bytes(SIGNATURE_BYTES) })
export type SignedMark = Decoded<typeof signedMarkCodec>

/** The last mark of each run, oldest first. */
export const historyCodec = list(markCodec, RUNS_MAX)

/** A node's history and its peers' marks, as they are on disk. */
export const voterStateCodec = struct({
  version: u8,
  isBehind: bool,
  history: historyCodec,
  marks: list(struct({ peer: peerIdCodec, mark: signedMarkCodec }), MARKS_MAX)
})
export const VOTER_STATE_VERSION = 1

export function markStatement(network: string, { start, count }: Mark): Uint8Array {
  return toUtf8(`cairn/mark/1\n${network}\n${start}\n${count}`)
}

/** Whether the history has reached this mark, or is too short to tell. */
export function includesMark(history: readonly Mark[], mark: Mark): boolean {
  if (history.some(({ start, count }) => start === mark.start && count >= mark.count)) return true
  return history.length >= RUNS_MAX && history.every(({ count }) => count > mark.count)
}

/** The history with this mark as its latest. */
export function withMark(history: readonly Mark[], { start, count }: Mark): Mark[] {
  return [...history.filter((one) => one.start !== start), { start, count }].slice(-RUNS_MAX)
}
