/**
 * Detects that garbage collection is working off a backlog. It deletes in key order, so all segments of a
 * mass deletion become half dead together, and compacting them then would copy blocks that are about to go.
 * A backlog cannot shrink forever, so waiting for that does not starve compaction.
 */

/** The trend is taken over one or two of these intervals, ms. Each has several rounds of collection. */
const SAMPLE_MS = 10_000
/** A smaller backlog or decrease is not worth waiting for. */
const BLOCKS_MIN = 1_024

export class BacklogTrend {
  #older = 0
  #newer = 0
  #sampledMs = Number.NEGATIVE_INFINITY

  /** @param blocks the number of blocks that await collection */
  isShrinking(blocks: number, nowMs: number): boolean {
    if (nowMs >= this.#sampledMs + SAMPLE_MS) {
      this.#older = this.#newer
      this.#newer = blocks
      this.#sampledMs = nowMs
    }
    return blocks >= BLOCKS_MIN && blocks <= this.#older - BLOCKS_MIN
  }
}
