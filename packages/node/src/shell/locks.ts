/** The interface of `../locks`: the locked backup states of a network of friends. */
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { StateLock, StateLocks } from '../api/locks.ts'

export interface LockedStates {
  /** Whether the user has a lock on this state of the backup with this claim group. */
  isLocked(group: string, root: CID): boolean
}

export interface Locks extends StateLocks, LockedStates {
  /** The locks of any of these keys. */
  of(owners: readonly PeerId[]): StateLock[]
  /** The names of the claim groups in which the user has locked states. */
  lockedGroups(): string[]
  /** The nodes that guard all backups of these keys. Undefined if this node's replicas protect no lock. */
  guardiansOf(owners: readonly PeerId[]): PeerId[] | undefined
  /** Learns the statements that these nodes have, by default the online ones. Never rejects. */
  sync(peers?: readonly PeerId[]): Promise<void>
  /** Call when a pin has changed. Locks the user's states that are due, and claims the locked ones. */
  review(): void
  /**
   * Ends the claims of the user's removed, locked states before the node leaves, because nobody could end
   * them afterwards. The marks still retain those blocks. If the departure fails, they are claimed again.
   */
  duringDeparture(depart: () => Promise<void>): Promise<void>
  start(): void
  stop(): void
}
