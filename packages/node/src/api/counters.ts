/** Work counters of a node since its start. They measure cost without depending on the machine's speed. */

export interface Counters {
  /** Blocks read from segments, except by the scrub. */
  blocksRead: number
  /** Likewise. */
  indexRowsRead: number
  indexRowsWritten: number
  /** Bytes appended to segments and to the write-ahead log of names. */
  bytesAppended: number
  /** Syncs of segments and of that log. */
  syncs: number
  /** Control messages, RPC requests and responses, and block transfers. Periodic messages are excluded. */
  messagesSent: number
  /** Those that begin a round trip: RPC requests, block transfers, and the queries and proposals of names. */
  requestsSent: number
  /** The size of the messages, and of the blocks and claims that were sent. */
  messageBytesSent: number
  /**
   * Messages that a timer sends: probes, gossip, voters' rollback counters, and the root hashes of
   * anti-entropy.
   */
  periodicMessagesSent: number
  /** Hole punches that this node started. `Impossible`: an end was too old or had no outside address. */
  punchesSucceeded: number
  punchesFailed: number
  punchesImpossible: number
  /** Walks of all retained trees that preceded a deletion. */
  marks: number
  /** Unclaimed blocks that such a walk has reached, and so saved from deletion. */
  blocksRescued: number
  signaturesMade: number
  /** Includes those whose result was cached. */
  signaturesVerified: number
}
