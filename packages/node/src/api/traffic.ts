/** The connections between nodes, and the repair that flows over them. */
import type { PeerInfo } from '@cairn/blocks'
import type { PeerId } from '@cairn/core'

/** An open connection, as the node at one end has measured it. */
export interface NodePath extends Pick<PeerInfo, 'via' | 'rttMs' | 'bytesPerSecond'> {
  to: PeerId
}

/** The repair that one node is receiving. */
export interface NodeRepair {
  id: PeerId
  /** From all sources, over the last seconds. */
  bytesPerSecond: number
  /** The three fastest sources. */
  sources: { peer: PeerId; bytesPerSecond: number }[]
}

export interface Traffic {
  /** Absent if the node did not answer, or is another node of an open network. */
  paths?: NodePath[] | undefined
  /** Has only the nodes that are repairing and report it. */
  repairs: NodeRepair[]
}
