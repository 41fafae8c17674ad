/**
 * The loss token: a hash that changes with every event that may have removed a copy of a block. If the
 * network has the same token at two times, every copy that counted at the first counts at the second,
 * and so does every copy written in between, unless it was deleted on purpose.
 *
 * Each node has a history of its own losses and of the peers that it has seen online. Its digest covers its
 * latest loss, and the latest visit of each peer that is gone now. The token covers the digests of all
 * online and sleeping nodes. So a node that returns with its store restores the earlier token, and a node
 * that never returns is remembered by every node that has met it.
 */
import type { PeerId } from '../base/block.ts'
import { toHex, toUtf8 } from '../base/bytes.ts'
import type { Crypto } from '../base/crypto.ts'

/** Length of a digest and of a token. */
export const LOSS_TOKEN_BYTES = 16
/** The digest of a node that knows of no event, and the token of a network of such nodes. */
export const NO_LOSSES = '00'.repeat(LOSS_TOKEN_BYTES)
/** Absent peers that a history lists. More are replaced by one loss. */
export const ABSENT_PEERS_MAX = 1_000

export interface LossHistory {
  /** The id of the node's latest loss. Random, because a restored node would repeat a counter. */
  latestLoss: string | undefined
  /** The number of each peer's latest visit. A visit begins when the peer comes online. */
  readonly visits: Map<PeerId, number>
  visitCount: number
}

export function createLossHistory(): LossHistory {
  return { latestLoss: undefined, visits: new Map(), visitCount: 0 }
}

export function recordVisit(history: LossHistory, peer: PeerId): void {
  history.visits.set(peer, ++history.visitCount)
}

/** Bounds the history. @param lossId the id for the loss that replaces the absent peers */
export function limitAbsentPeers(history: LossHistory, online: ReadonlySet<PeerId>, lossId: string): void {
  const absent = [...history.visits.keys()].filter((peer) => !online.has(peer))
  if (absent.length <= ABSENT_PEERS_MAX) return
  for (const peer of absent) history.visits.delete(peer)
  history.latestLoss = lossId
}

/** @param doubts further facts of this node whose change calls for a new walk */
export function lossDigest(
  { latestLoss, visits }: LossHistory,
  { online, doubts }: { online: ReadonlySet<PeerId>; doubts: readonly string[] },
  sha256: Crypto['sha256']
): string {
  const absent = [...visits].flatMap(([peer, visit]) => (online.has(peer) ? [] : `${peer} ${visit}`))
  return hashOf([...(latestLoss === undefined ? [] : [latestLoss]), ...absent, ...doubts], sha256)
}

/** Nodes without events are left out, so that a join does not change the token. */
export function lossTokenOf(digests: ReadonlyMap<PeerId, string>, sha256: Crypto['sha256']): string {
  const lines = [...digests].flatMap(([peer, digest]) => (digest === NO_LOSSES ? [] : `${peer} ${digest}`))
  return hashOf(lines, sha256)
}

function hashOf(lines: readonly string[], sha256: Crypto['sha256']): string {
  if (lines.length === 0) return NO_LOSSES
  return toHex(sha256(toUtf8(lines.toSorted().join('\n'))).subarray(0, LOSS_TOKEN_BYTES))
}
