/**
 * A random run as plain data: a network and a list of steps. A step that cannot be played, such as the loss
 * of one disk too many, is skipped, so any subset of the steps is a plan too.
 */
import type { Router } from '../machine/machine.ts'

export const FOLDERS = ['photos', 'site']
/** A name with one copy, so that a lost disk takes some of its blocks and leaves the others. */
export const SCRATCH = 'scratch'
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
  /** Except in a private network, the second node owns all data and does all work. */
  readonly kind: 'private' | 'friends' | 'public'
  readonly replicas: number
  /** Whether folders and backups are encrypted. Objects never are. */
  readonly encrypts: boolean
  /** The first can always be dialled, and keeps its disk and address. */
  readonly nodes: readonly NodePlan[]
}

export type Crash = 'kill' | 'power-cut' | 'blackout'

/** `one-file` always adds a block. `edits` copies, moves, deletes and reverts (`support/edits.ts`). */
export type Change = 'none' | 'one-file' | 'edits'

export type FolderWork =
  | { type: 'put'; name: string; change: Change | 'large' }
  | { type: 'backup'; change: Change }
  | { type: 'get' | 'remove' | 'pin'; name: string }

export type ObjectWork =
  | { type: 's3-put' | 's3-multipart' | 's3-version' | 's3-race' | 'library-put'; key: string; bytes: number }
  | { type: 's3-get' | 's3-delete' | 's3-delete-version' | 'trash'; key: string }

export type Administration =
  | { type: 'gc' | 'gc-everywhere' | 'status' | 'use-token' | 'untrash' | 'scrub' | 'fsck' }
  /** A friend tries to destroy the owner's data. */
  | { type: 'meddle' }
  /** Each runs beside a writer of the bucket. */
  | { type: 'set-keep' | 'set-replicas' | 'set-compression' }

export type Work = FolderWork | ObjectWork | Administration

export type Fault =
  | { type: Crash | 'shut-down' | 'go-away' | 'night' | 'dawn' | 'morning' | 'cut-line' | 'new-address' }
  | { type: 'disk-full' | 'disk-error' | 'lose-disk' | 'snapshot' | 'restore-snapshot' }
  | { type: 'leave' | 'split' | 'boot-in-1970' | 'outstay-lease' }
  | { type: 'wrong-clock' | 'sleep' | 'jump'; ms: number }

export type Action =
  | {
      work: Work
      /** Strikes the node while the work is in progress. */
      crash?: { type: Crash; afterMs: number }
    }
  | { fault: Fault }
  | { settle: 'forget' | 'expel' }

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
