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
/** The name that only conditional updates write. */
export const CONDITIONAL = 'release'
export const BACKUP = 'letters'
/**
 * The backup whose selection of files and disks changes, and that is rewritten, and restored over its
 * folder.
 */
export const DOCUMENTS = 'docs'
/** The name under which the user stores, unencrypted, what a friend has stored too. */
export const SHARED = 'trip'
export const BUCKET = 'bkt'
export const VERSIONED_BUCKET = 'versions'
/** A lifecycle rule expires the objects below it. */
export const EXPIRING_PREFIX = 'tmp/'
/** The capacity of a node that a large put fills, and that buys a small quota among friends. */
export const SMALL_CAPACITY = '32MiB'
/** The short jumps of a run stay within this lifetime, and the long ones pass it. */
export const LIFETIME_DAYS = 5
/** The `--max-offline` of a sleeper, which is the default among friends. */
export const SLEEP_DAYS = 3
export const KEYS = ['k0', 'k1', 'k2', 'k3']

export interface NodePlan {
  readonly capacity: string
  readonly router: Router['kind'] | undefined
  readonly bitsPerSecond: number
  readonly latencyMs: number
  /** Its `--max-offline`, if it is started with one. */
  readonly maxOfflineDays?: number
}

export interface NetworkPlan {
  /** Except in a private network, the second node owns the user's data. Only its sibling shares the work. */
  readonly kind: 'private' | 'friends' | 'public'
  readonly replicas: number
  /** Whether folders and backups are encrypted. */
  readonly encrypts: boolean
  readonly buckets: 'none' | 'plain' | 'encrypted'
  /** Whether the first node belongs to somebody without the user's key, whose backup has the same name. */
  readonly hasOtherPerson: boolean
  /** The first can always be dialled, and keeps its disk and address. */
  readonly nodes: readonly NodePlan[]
  /** If it is set, all disks are small, and this share of them is taken before the first step. */
  readonly fullPercent?: number
}

export function maxOfflineDaysOf({ kind }: NetworkPlan, { maxOfflineDays }: NodePlan): number {
  return maxOfflineDays ?? (kind === 'friends' ? SLEEP_DAYS : 0)
}

export function hasSleepers(network: NetworkPlan): boolean {
  return network.nodes.some((node) => maxOfflineDaysOf(network, node) > 0)
}

export type Crash = 'kill' | 'power-cut' | 'blackout'

/** A crash some time after a command has started. */
export interface TimedCrash {
  readonly type: Crash
  readonly afterMs: number
}

/** A fault during a step of work. It strikes the working node, or the next one. */
export interface Strike {
  readonly type: Crash | 'cut-line' | 'disk-full' | 'disk-error'
  readonly afterMs: number
  readonly victim: 'this' | 'next'
}

/**
 * `one-file` always adds a block. `edits` copies, moves, deletes and reverts (`support/edits.ts`). `revert`
 * returns to an earlier version of the folder.
 */
export type Change = 'none' | 'one-file' | 'edits' | 'revert'

export type FolderWork =
  | { type: 'put'; name: string; change: Change | 'large' }
  | { type: 'backup'; change: Change }
  | { type: 'get' | 'remove' | 'raise-keep'; name: string }

/** `ref-set` points a name to the content of the other folder. */
export type RefWork = { type: 'rollback' | 'ref-set'; name: string }

export type CarImport = { type: 'car-import'; isIncremental: boolean }

export type PinWork =
  | { type: 'pin' | 'pin-untitled' | 'pin-expiring' | 'share'; name: string }
  | { type: 'put-unnamed'; change: Change }
  /** Removes the newest pin, or revokes the newest link. */
  | { type: 'unpin' }

/** Another machine of the same person works: alone, or some time after this one has begun to. */
export type SecondMachineWork =
  | { type: 'backup-elsewhere' | 'bucket-elsewhere' }
  | { type: 'backup-race'; afterMs: number }
  | { type: 's3-elsewhere' | 's3-race'; key: string; bytes: number }

export type ObjectWork =
  | { type: 's3-put' | 's3-multipart' | 's3-parts' | 's3-abort' | 'library-put'; key: string; bytes: number }
  | { type: 's3-get' | 's3-copy' | 's3-copy-part' | 's3-delete' | 's3-delete-many'; key: string }

export type VersionWork =
  | { type: 's3-version' | 's3-lock'; key: string; bytes: number }
  | { type: 's3-delete-marker'; key: string }
  | { type: 's3-delete-version' | 's3-delete-locked' }

export type TrashWork =
  | { type: 'trash' | 'trash-for-long' | 'skip-trash'; key: string }
  | { type: 'trash-name'; name: string }
  | { type: 'trash-backup' | 'remove-backup' }
  /** Each takes the newest entry. */
  | { type: 'untrash' | 'untrash-into' | 'purge' }

/** Each stores new data under a name or key of its own. */
export type OneOffWork = { type: 'put-expiring' | 's3-expiring' | 'schedule' }

export type Administration =
  | { type: 'gc' | 'gc-everywhere' | 'status' | 'use-token' | 'scrub' | 'fsck' }
  /** Asks for the status of the newest states and pins. */
  | { type: 'count-copies' }
  /** A friend tries to destroy the owner's data. */
  | { type: 'meddle' }
  /** Each runs beside a writer of the bucket. */
  | { type: 'set-keep' | 'set-replicas' | 'set-compression' }

/** The files that a run of the backup leaves out. `--no-exclude` also lifts the patterns of a rewrite. */
export interface Selection {
  readonly hasHidden: boolean
  readonly exclude: 'videos' | '*.tmp' | undefined
  readonly boundary?: 'exclude-caches' | 'one-file-system' | undefined
}

/**
 * The backup's own folder, or its part `2024`, each in its place; the folder above either; or a copy of the
 * folder in another place.
 */
export type RestoreTarget = 'own' | 'own part' | 'parent' | 'above part' | 'copy'

export interface Restore {
  readonly type: 'restore'
  readonly state: 'oldest' | 'newest'
  readonly target: RestoreTarget
  readonly flags: '' | '--force' | '--delete' | '--delete --yes'
}

/** `plug-in` mounts a second disk, which is new to the backup. */
export type DiskWork =
  { type: 'add-files' | 'mount' | 'unmount' | 'plug-in' } | { type: 'ignore'; pattern: 'build' | '*.tmp' }

export type DocumentWork =
  | DiskWork
  | Restore
  | { type: 'backup-documents'; selection: Selection }
  | { type: 'rewrite' | 'read-documents' }

/**
 * What other people do, whether the user's machine is on or not. A friend stores the same files as the
 * user.
 */
export type FriendWork = { type: 'friend-stores' | 'friend-removes' | 'friend-collects' | 'friend-asks' }

export type Work =
  | DocumentWork
  | { type: 'put-shared' | 'unlock' }
  | FolderWork
  | RefWork
  | PinWork
  | CarImport
  | { type: 'update-if' }
  | SecondMachineWork
  | ObjectWork
  | VersionWork
  | TrashWork
  | OneOffWork
  | Administration
  | { type: 'interrupted-backup' }
  | { type: 'other-person' | 'fill-quota' | 'free-quota' | 'await-space' }

export type Departure = 'shut-down' | 'power-cut'

export type SleepFault =
  /** This many of the nodes after this one. */
  | { type: 'fall-asleep'; by: Departure; count: number }
  /** Only the first node and one laptop are on. Laptop 0 is this node. */
  | { type: 'take-turn'; by: Departure; laptop: number }
  /** This node goes off, and all others come on. */
  | { type: 'change-shift' }
  | { type: 'reboot' | 'wake' | 'oversleep' | 'forget-sleeper' }

/** All but the first concern the mirror that it has added. `cut-mirror` cuts the line of its node. */
export type MirrorFault =
  { type: 'add-mirror'; name: string } | { type: 'cut-mirror' | 'promote' | 'promote-copy' | 'remove-mirror' }

export type Fault =
  | SleepFault
  | MirrorFault
  | { type: Crash | 'shut-down' | 'go-away' | 'night' | 'dawn' | 'morning' | 'cut-line' | 'new-address' }
  | { type: 'disk-full' | 'disk-error' | 'lose-disk' | 'lose-store' | 'snapshot' | 'restore-snapshot' }
  | { type: 'leave'; crash?: TimedCrash | undefined }
  | { type: 'restore-in-turns' }
  | { type: 'replace-key'; of: 'owner' | 'friend' }
  | { type: 'lose-archive' | 'damage-archive' }
  | { type: 'corrupt-block' | 'rebuild-index' | 'partition' }
  | { type: 'split' | 'boot-in-1970' | 'outstay-lease' | 'restart' | 'start-offline' }
  | { type: 'wrong-clock' | 'sleep' | 'jump'; ms: number }
  /** The clock is wrong for a minute, from a start of the node or while it runs. */
  | { type: 'clock-excursion'; ms: number; restarts: boolean }

/** How the user ends the faults. */
export interface Remedy {
  readonly removal: 'forget' | 'expel'
  /**
   * A status request makes a node walk its trees, which repairs claims. An `anxious` user makes one on a new
   * machine before it has the key. A `hasty` one makes none until `recover` and `gc --now` have run.
   */
  readonly user: 'orderly' | 'anxious' | 'hasty'
  /** The first attempt of this command is cut short. `forget` stands for `expel` too. */
  readonly crash?: (TimedCrash & { during: 'forget' | 'key recover' | 'recover' }) | undefined
}

export type Action =
  | {
      work: Work
      strike?: Strike
      /** Other work that begins meanwhile, on a second machine if there is one. */
      beside?: { work: Work; afterMs: number }
      /** A snapshot of the running node is taken this long after the work has stored its first block. */
      snapshotAfterMs?: number
    }
  | { fault: Fault }
  | { friend: FriendWork }
  /** An optional one is skipped if the run is steady and all nodes are on. */
  | { settle: Remedy; isOptional?: true }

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
