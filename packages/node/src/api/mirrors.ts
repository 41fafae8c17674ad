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
  /** Makes a copy with this name. Default: the mirrored ref fails over, or is copied without its key. */
  name?: string
  /** The key of a client, which must then sign the returned draft. */
  owner?: PeerId
}

export type Promotion =
  | { type: 'promoted'; ref: RefView; from: Promoted }
  /** A record for its owner to sign and propose. It continues or copies the signed record `mirrored`. */
  | { type: 'draft'; body: Uint8Array; mirrored: Uint8Array; from: Promoted }
