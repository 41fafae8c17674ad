/**
 * A random run as plain data: a network and a list of steps. A step that cannot be played, such as the loss
 * of one disk too many, is skipped, so any subset of the steps is a plan too.
 */
import type { Router } from '../machine/machine.ts'

export const FOLDERS = ['photos', 'site']
/** A name with one copy, so that a lost disk takes some of its blocks and leaves the others. */
export const SCRATCH = 'scratch'
/** The folder that is put without a name. */
export const UNNAMED = 'scans'
export const BACKUP = 'letters'
export const BUCKET = 'bkt'
export const VERSIONED_BUCKET = 'versions'
export const KEYS = ['k0', 'k1', 'k2', 'k3']

export interface NodePlan {
  readonly capacity: string
  readonly router: Router['kind'] | undefined
  readonly bitsPerSecond: number
  readonly latencyMs: number
}

export interface NetworkPlan {
  /** Except in a private network, the second node owns all data. Only its sibling shares the work. */
  readonly kind: 'private' | 'friends' | 'public'
  readonly replicas: number
  /** Whether folders and backups are encrypted. Objects never are. */
  readonly encrypts: boolean
  /** The first can always be dialled, and keeps its disk and address. */
  readonly nodes: readonly NodePlan[]
}

export type Crash = 'kill' | 'power-cut' | 'blackout'

/**
 * `one-file` always adds a block. `edits` copies, moves, deletes and reverts (`support/edits.ts`). `revert`
 * returns to an earlier version of the folder.
 */
export type Change = 'none' | 'one-file' | 'edits' | 'revert'

export type FolderWork =
  | { type: 'put'; name: string; change: Change | 'large' }
  | { type: 'backup'; change: Change }
  | { type: 'get' | 'remove' | 'raise-keep'; name: string }

export type PinWork =
  | { type: 'pin' | 'pin-untitled'; name: string }
  | { type: 'put-unnamed'; change: Change }
  /** Removes the newest pin. */
  | { type: 'unpin' }

/** Another machine of the same person saves the backup: alone, or some time after this one has begun to. */
export type SecondMachineWork = { type: 'backup-elsewhere' } | { type: 'backup-race'; afterMs: number }

export type ObjectWork =
  | { type: 's3-put' | 's3-multipart' | 's3-version' | 's3-race' | 'library-put'; key: string; bytes: number }
  | { type: 's3-get' | 's3-delete' | 's3-delete-version' | 'trash'; key: string }

export type Administration =
  | { type: 'gc' | 'gc-everywhere' | 'status' | 'use-token' | 'untrash' | 'scrub' | 'fsck' }
  /** A friend tries to destroy the owner's data. */
  | { type: 'meddle' }
  /** Each runs beside a writer of the bucket. */
  | { type: 'set-keep' | 'set-replicas' | 'set-compression' }

export type Work = FolderWork | PinWork | SecondMachineWork | ObjectWork | Administration

export type Fault =
  | { type: Crash | 'shut-down' | 'go-away' | 'night' | 'dawn' | 'morning' | 'cut-line' | 'new-address' }
  | { type: 'disk-full' | 'disk-error' | 'lose-disk' | 'snapshot' | 'restore-snapshot' }
  | { type: 'leave' | 'split' | 'boot-in-1970' | 'outstay-lease' | 'restart' | 'start-offline' }
  | { type: 'wrong-clock' | 'sleep' | 'jump'; ms: number }

/** How the user ends the faults. */
export interface Remedy {
  readonly removal: 'forget' | 'expel'
  /**
   * A status request makes a node walk its trees, which repairs claims. An `anxious` user makes one on a new
   * machine before it has the key. A `hasty` one makes none until `recover` and `gc --now` have run.
   */
  readonly user: 'orderly' | 'anxious' | 'hasty'
}

export type Action =
  | {
      work: Work
      /** Strikes the node while the work is in progress. */
      crash?: { type: Crash; afterMs: number }
      /** A snapshot of the running node is taken this long after the work has stored its first block. */
      snapshotAfterMs?: number
    }
  | { fault: Fault }
  | { settle: Remedy }

export type Step = Action & {
  /** Its position in the whole plan, which also seeds its data. */
  readonly id: number
  /** Work runs on the next node from this index on that is up. */
  readonly node: number
}

export interface Plan {
  readonly seed: number
  readonly network: NetworkPlan
  readonly steps: readonly Step[]
}
