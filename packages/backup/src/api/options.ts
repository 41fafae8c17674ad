/** The options of a backup and of a restore. */

export interface RetentionRules {
  /** The number of newest states to keep. */
  last?: number | undefined
  /** Each keeps the newest state of that many periods. Periods without a state do not count. */
  daily?: number | undefined
  weekly?: number | undefined
  monthly?: number | undefined
  yearly?: number | undefined
}

/** The metadata that a restore applies only on request. Root's backup records it by default. */
export interface MetadataOptions {
  hardLinks?: boolean
  /** Numeric user and group ids. */
  owners?: boolean
  xattrs?: boolean
}

/** The options that a backup remembers. One that is absent stays as it was in the previous run. */
export interface RememberedOptions extends MetadataOptions {
  /** Replaces all earlier rules. A new backup keeps 30 last, 30 daily, 13 weekly and 12 monthly states. */
  retention?: RetentionRules
  /** The time zone of the retention's days, weeks, months and years. Default: UTC. */
  timeZone?: string
  /** Whether to include hidden files. Default: true, unless an unencrypted backup has left them out. */
  hidden?: boolean
  /** Patterns as in `.gitignore`. They replace the earlier ones. */
  exclude?: string[]
  /** Whether modes and modification times are stored. Default: true. */
  preserve?: boolean
  /** Stores the mount points of other file systems as empty folders. */
  oneFileSystem?: boolean
  /** Leaves out the content of folders with a `CACHEDIR.TAG`. */
  excludeCaches?: boolean
  /** Takes a file for unchanged by its size and modification time alone. */
  ignoreInode?: boolean
}

export interface BackupOptions extends RememberedOptions {
  name: string
  /** Default: as in the previous run, or as the network does. */
  encrypt?: boolean
  replicas?: number
  /** Accepts an empty or much smaller folder and an absent disk, and lets larger states expire. */
  allowShrink?: boolean
  /** If false, files that look unchanged are read too. */
  cache?: boolean
}

export interface RestoreOptions extends MetadataOptions {
  /** A folder is restored as this path. A file goes into it, if it is an existing folder. */
  target: string
  /** Overwrites existing files that differ. */
  force?: boolean
  /** Like `force`, and then deletes what the state lacks, as far as it is known to cover the target. */
  delete?: boolean
  /** Confirms `delete` for a target that the state was not made from, or a state without a description. */
  yes?: boolean
  /** Reads the written files back, and compares them with their stored digests. */
  check?: boolean
  /** Waits for machines that are asleep, instead of failing once the rest is restored. */
  wait?: boolean
}
