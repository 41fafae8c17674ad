/** The interface of `../locks`: the locked backup states of a network of friends. */
import type { PeerId } from '@cairn/core'
import type { StateLock, StateLocks } from '../api/locks.ts'

export interface Locks extends StateLocks {
  /** The locks of any of these keys. */
  of(owners: readonly PeerId[]): StateLock[]
  /** The nodes that guard all backups of these keys. Undefined if this node's replicas protect no lock. */
  guardiansOf(owners: readonly PeerId[]): PeerId[] | undefined
  /** Learns the statements that these nodes have, by default the online ones. Never rejects. */
  sync(peers?: readonly PeerId[]): Promise<void>
  /** Call when a pin has changed. Locks the user's states that are due, in the background. */
  review(): void
  start(): void
  stop(): void
}
