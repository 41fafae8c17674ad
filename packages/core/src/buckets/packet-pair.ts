/**
 * Packet-pair estimate of this node's uplink, which needs no upload to have filled it. A padded request
 * follows an empty one. Both meet the same queues, so the gap between their arrivals is the time that the
 * padding takes on the line. The peer's clock measures it, because a full downlink bunches the replies.
 */
import type { PeerId } from '../base/block.ts'
import { startTask, type Task } from '../base/task.ts'

/** It fits into TCP's initial window, bytes. */
const PADDING_BYTES = 12_000
/** Pairs for each peer, of which the median counts. */
const PAIRS = 3
/** On a new connection, TCP's pacing spreads the padding over this share of a round trip. */
const PACING_SHARE = 1 / 3

export interface PairPorts {
  shortestMs(peer: PeerId): number
  /** Returns the time of the arrival on the peer's clock. */
  echo(peer: PeerId, paddingBytes: number): Task<number>
}

/** The best rate to any peer, because a downlink may be the slower. Infinite if none shows a limit. */
export function* probeBytesPerMs(ports: PairPorts, peers: readonly PeerId[]): Task<number> {
  let leastMs = Number.POSITIVE_INFINITY
  for (const peer of peers) {
    const gaps: number[] = []
    while (gaps.length < PAIRS) gaps.push(yield* gapMs(ports, peer))
    leastMs = Math.min(leastMs, gaps.sort((a, b) => a - b)[PAIRS >> 1] as number)
    if (leastMs <= 0) return Number.POSITIVE_INFINITY
  }
  return PADDING_BYTES / leastMs
}

function* gapMs({ echo, shortestMs }: PairPorts, peer: PeerId): Task<number> {
  let firstMs: number | undefined
  const onFirst = (arrivedMs: number): void => {
    firstMs = arrivedMs
  }
  startTask(echo(peer, 0), onFirst, () => {})
  const secondMs = yield* echo(peer, PADDING_BYTES)
  if (firstMs === undefined) return 0 // without its reply, the pair shows no gap
  return Math.max(0, secondMs - firstMs - PACING_SHARE * shortestMs(peer))
}
