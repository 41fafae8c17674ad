/** Public types for mirrors, the read replicas of refs. */
import type { Promoted } from '@cairn/blocks'
import type { PeerId } from '@cairn/core'
import type { RefView } from './refs.ts'

export interface MirrorRequest {
  /** Maximum replication lag, ms. Default: 5 s. */
  lagMs?: number
  /**
   * Mirror the ref only while it is read heavily, and for this long afterwards, ms. Default: always mirror.
   */
  leaseMs?: number
}

export interface PromoteRequest {
  /** The name of the new ref. Default: the name of the mirrored ref. */
  name?: string
  /** The owner of the new ref. Default: this node. Any other owner must sign the returned draft. */
  owner?: PeerId
}

export type Promotion =
  | { type: 'promoted'; ref: RefView; from: Promoted }
  /** The first record, which its owner must sign and propose. The mirror can be removed after that. */
  | { type: 'draft'; body: Uint8Array; from: Promoted }
