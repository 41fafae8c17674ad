/** The calls from the web UI to the machine of its node. Each needs local authority. Paths are absolute. */

export interface FolderListing {
  path: string
  /** Absent at the top of the file system. */
  parent?: string | undefined
  /** `leadsTo` is set for a symlink. */
  folders: { name: string; path: string; leadsTo?: string | undefined }[]
  /** The folder has more than a listing holds. */
  isTruncated: boolean
}

export interface Timing {
  everyMs: number
  /** The time of day, for an interval of whole days. */
  at?: { minutes: number; timeZone: string } | undefined
}

/** All that a browser may set of a schedule. */
export interface BackupPlan extends Timing {
  name: string
  paths: string[]
  /**
   * Gitignore patterns. One that starts with the path of a folder belongs to that folder, and any other
   * applies in each. If absent, the backup's remembered patterns stay.
   */
  exclude?: string[] | undefined
}

export interface Estimate {
  bytes: number
  /** The first symlinks to folders outside the backup, whose files it would lack, and the number of all. */
  links: { path: string; leadsTo: string }[]
  linkCount: number
}

/** An option of `cairn backup` for one run. */
export type RunOption = 'allow-shrink' | 'no-cache'

export interface Progress {
  doneBytes: number
  /** Absent while the files are being counted. */
  totalBytes?: number | undefined
  bytesPerSecond: number
}

export interface ScheduledBackup extends Omit<BackupPlan, 'exclude'> {
  /** It saves the output of a command, so it has no paths, and only the CLI changes it. */
  isCommand: boolean
  isPaused: boolean
  isOverdue: boolean
  /** The user has cancelled the last run since the node started. */
  isCancelled: boolean
  /** `queued` waits for another backup, or for the clock to be corrected. */
  run?: { type: 'queued' } | { type: 'running'; progress?: Progress | undefined } | undefined
  nextMs: number
  /** The start of the last saved run, and whether its state is on this machine only. */
  savedMs?: number | undefined
  isOnlyHere: boolean
  /** Why the last run failed, and why the last test restore did. */
  error?: string | undefined
  sampleError?: string | undefined
}

/** A backup that has a state in the network, whichever machine has made it. */
export interface StoredBackup {
  name: string
  /** Newest first. */
  states: { title: string; atMs: number }[]
  /** The CID and the size of the latest state. */
  root: string | undefined
  bytes: number
  /** The next four describe the last run, on the machine that made it. */
  paths: string[]
  timing?: Timing | undefined
  /** The unreadable entries, of which `absentDisks` are mount points. Both name only the first few. */
  unread: { count: number; paths: string[] }
  absentDisks: string[]
  /** The expired states that stay, because the backup has become much smaller. */
  heldStates: number
  /** No state expires, because a clock may have been wrong. */
  hasDoubtfulDates: boolean
}

/** A file or folder in one state. */
export interface Source {
  /** The state's title. */
  state: string
  path: string[]
}

/** Without a leaf, the source's entries go directly into the folder. */
export interface Destination {
  folder: string
  leaf?: string | undefined
}

export interface StoredEntry {
  name: string
  type: 'file' | 'directory' | 'symlink'
  size?: number | undefined
  modifiedMs?: number | undefined
}

export interface Version extends Source {
  atMs: number
  size: number
}

export type RestoreStatus =
  /** `waitingFor` names every machine that would do, as in `laptop or nas`. */
  | { type: 'running'; progress?: Progress | undefined; waitingFor?: string | undefined }
  | { type: 'done'; files: number; bytes: number }
  | { type: 'failed'; error: string }
  | { type: 'stopped' }

export interface Restore extends Source, Destination {
  id: string
  name: string
  atMs: number
  target: string
  /** The user has chosen to replace files that differ. Absent in older records. */
  replace?: boolean | undefined
  status: RestoreStatus
  /** After the restore of a whole state: the backup's former schedule, with the restored folders. */
  formerPlan?: BackupPlan | undefined
}

/** Existing files that differ from those of the state. */
export interface Conflicts {
  /** The first few. */
  paths: string[]
  /** Others may differ too. A large folder is not compared to its end. */
  hasMore: boolean
  /** An unused name in the same folder. */
  freeLeaf: string
}

/** The answers of the first start that are settings of the node. */
export interface Computer {
  /** Changes when the node restarts. */
  runId: string
  name: string
  capacityBytes: number
  /** What others dial. Empty for the machine's own addresses. */
  address: string
  port: number
  acceptsOthers: boolean
}

interface Call<Request, Response = void> {
  request: Request
  response: Response
}

type Named = { name: string }

export interface LocalCalls {
  /** The folders in one folder, by default in the user's home folder. */
  folders: Call<{ path?: string | undefined }, FolderListing>
  /** What a run would read, by the other settings of the named backup. It refuses a folder without files. */
  measure: Call<Pick<BackupPlan, 'paths' | 'exclude'> & { name?: string | undefined }, Estimate>
  /** The exclusions that a backup has, as they follow its folders to these paths. */
  exclusions: Call<Pick<BackupPlan, 'name' | 'paths'>, { exclude: string[] }>
  /** The recovery phrase, unless the user has confirmed it. Creates the encryption key if there is none. */
  phrase: Call<object, { phrase?: string | undefined }>
  'confirm-phrase': Call<object>
  /** Whether the key that has encrypted this name is not the machine's, and `use-phrase` would accept it. */
  'may-use-phrase': Call<{ sample: { plain: string; hidden: string } }, { mayUse: boolean }>
  /** Makes it the machine's phrase, unless something depends on the present one, and recovers its names. */
  'use-phrase': Call<{ phrase: string }, { isComplete: boolean }>
  computer: Call<object, Computer>
  /** Restarts the node. With an `address`, even an empty one, it accepts other machines afterwards. */
  configure: Call<Partial<Pick<Computer, 'name' | 'capacityBytes' | 'address'>>>

  /** Asks no other node, so it suits polling. `damaged` describes unreadable schedule files. */
  activity: Call<object, { schedules: ScheduledBackup[]; restores: Restore[]; damaged: string[] }>
  /** Creates or changes a schedule, and starts a run. */
  schedule: Call<BackupPlan & { isNew: boolean }>
  unschedule: Call<Named>
  /** Starts a run now, and ends a pause. */
  run: Call<Named & { option?: RunOption | undefined }>
  /** Stops the run, and starts no other until `run`. */
  pause: Call<Named>
  /** Stops the run. The next one is at its usual time. */
  cancel: Call<Named>
  /** Removes the files that `activity` reports as damaged. */
  'remove-damaged': Call<object>
  /** Accepts this machine's clock, and corrects the dates of states by it. */
  redate: Call<Named>

  stored: Call<object, { backups: StoredBackup[] }>
  /** States that were removed, but that friends' machines retain under a lock. */
  removed: Call<object, { backups: { name: string; states: number }[] }>
  'bring-back': Call<Named>
  browse: Call<Source & { limit: number }, StoredEntry & { entries: readonly StoredEntry[]; more: boolean }>
  /** Each version of the matching files. `warning` says why some states were not searched. */
  search: Call<Named & { text: string }, { versions: Version[]; more: boolean; warning?: string | undefined }>
  versions: Call<Named & { path: string[] }, { versions: Version[] }>

  /** Where the source was, if that folder exists on this machine. Otherwise the user's home folder. */
  destination: Call<Source, Destination>
  /** Starts a restore, unless it would overwrite files and `replace` is false. */
  restore: Call<Source & Destination & { replace: boolean }, { conflicts?: Conflicts | undefined }>
  'stop-restore': Call<{ id: string }>
  'dismiss-restore': Call<{ id: string }>
}
