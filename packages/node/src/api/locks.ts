/** API types of locked backup states, which exist only among friends. */
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** A state that the other machines retain, whatever its owner's keys request. */
export interface StateLock {
  owner: PeerId
  /** Whether this node has the owner's key. */
  isOwn: boolean
  root: CID
  /** The title of the state's pin, encrypted if the backup is. */
  title: string
  bytes: number
  replicas: number
  /** Undefined for the newest lock of a backup, which ends 14 days after the next one or a removal. */
  endsMs: number | undefined
}

export interface LiftedLocks {
  /** The number of states that were locked. */
  states: number
  /** The online nodes that still enforce those locks, because they have not known this node long enough. */
  refusedBy: string[]
}

export interface StateLocks {
  /** The locks that this node knows, of all persons. */
  list(): StateLock[]
  /**
   * Ends the locks of another person, who is given by the name or id of one of their machines.
   * @throws NOT_FOUND, BAD_REQUEST if the name is ambiguous, FORBIDDEN for this node's own person
   */
  lift(node: string): Promise<LiftedLocks>
}
