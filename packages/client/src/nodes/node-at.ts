/** A node as a client addresses it. */
import type { Block, CarSection } from '@cairn/blocks'
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** Replaces the blocks that are worth it by their frames. It learns from the earlier blocks of its upload. */
export type BlockCompressor = (blocks: readonly Block[]) => Promise<CarSection[]>

export interface Compression {
  createCompressor(): BlockCompressor
  /** The block in a frame, unverified. @throws CairnError BLOCK_CORRUPT unless it has exactly this size */
  decompress(cid: CID, frame: Uint8Array, size: number): Uint8Array
}

export interface NodeAt {
  readonly url: string
  readonly token: string | undefined
  /** Until this time the node is ranked last. */
  avoidUntilMs: number
  hasAnswered: boolean
  /** Set if blocks should travel compressed to and from this node. */
  readonly compression?: Compression | undefined
  /** Whether its last response to an upload offered to store frames. */
  acceptsCompressed?: boolean
  /** The id that it reported together with the other members. */
  id?: PeerId
  /** Set on `Nodes.first`: the node whose health it shares. */
  readonly sameAs?: NodeAt
}
