/** Transfer counters and gauges of a node. */

export interface Flow {
  /** Bytes of puts held in memory. A put is held until its last transfer ends. */
  puttingBytes: number
  /** Bytes pushed by peers that are not yet on disk. */
  receivingBytes: number
  /** Bytes read for peers that the operating system has not yet accepted for sending. */
  readingBytes: number
  /** Total bytes served to peers that fetched them. */
  servedBytes: number
  /** Total bytes pushed to their holders. */
  pushedBytes: number
  /** Total bytes that peers pushed to this node as a holder. */
  receivedBytes: number
  /** Total bytes fetched from peers. */
  fetchedBytes: number
  /** Pushes and fetches in progress. */
  transfers: number
  /** Total that repair has copied to this disk. */
  repaired: { blocks: number; bytes: number }
  /**
   * Block requests sent to peers for readers. `hedged`: also sent to a second peer, because the first
   * exceeded the 95th percentile of latency. `again`: retried on another peer, because the first did not
   * answer or lacked the block.
   */
  asked: { first: number; hedged: number; again: number }
}
