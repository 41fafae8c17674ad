/** The input and the result of the summary: the sentence that tells a person whether their data is safe. */
import type { NodeStatus, PeerInfo } from '@cairn/blocks/api'
import type { CID } from 'multiformats/cid'

/** The latest state of one of the user's backups. */
export interface LatestBackup {
  /** Undefined while it is encrypted with a key that the user has not entered. */
  name: string | undefined
  root: CID
  /** When its last run ended, ms since 1970. */
  atMs: number
  replicas: number
  /** The node that has saved it, if that is known. */
  source: string | undefined
  /** Entries that its last run could not read. */
  unread: number
  /** A recovery has found that it had lost blocks. The network is healthy once that loss is accepted. */
  isDamaged?: boolean
}

/** The copies of the block of a state that has the fewest. */
export interface Copies {
  total: number
  /** Those that would survive the loss of the state's source. A lower bound. */
  elsewhere: number
  /** The state was not counted. Its blocks have at least these copies, as all in the network do. */
  isBound?: true
  /** Some of its blocks are only on machines that are asleep. Those that they list are not counted. */
  isAsleep?: true
}

export interface CountedBackup extends LatestBackup {
  /** Undefined while they are unknown. */
  copies: Copies | undefined
}

export interface ScheduleState {
  /** As a ref stores it. */
  name: string
  successMs?: number | undefined
  failures: number
  isOverdue: boolean
  hasFailedTestRestore?: boolean | undefined
  isRunning?: boolean | undefined
  isPaused?: boolean | undefined
}

/** By the name of each backup that has a record: the time between its scheduled runs, ms, if it had any. */
export type Intervals = ReadonlyMap<string, number | undefined>

export interface Network {
  status: NodeStatus
  peers: readonly PeerInfo[]
}

export interface SummaryInput extends Network {
  /** Undefined if they could not be listed. */
  backups: readonly CountedBackup[] | undefined
  /** Those of this machine. Undefined if they are unknown, which is neither safe nor a failure. */
  schedules: readonly ScheduleState[] | undefined
  /** The node cannot read the file of a schedule, so that one does not run. */
  hasDamagedSchedule?: boolean | undefined
  /** Undefined unless `schedules` are all those of the node that has given the status. */
  intervals?: Intervals | undefined
  /** The user has stored nothing. The status cannot always tell, because a sign-in stores a few blocks. */
  isEmpty?: boolean | undefined
  nowMs: number
}

export interface Action {
  /** A complete sentence. */
  text: string
  /** Where the user acts, or learns more. */
  subject: 'backups' | 'machines' | 'details'
}

/**
 * `calm`: nothing is missing. `busy`: something is, and follows without the user. `unknown`: it cannot be
 * checked now. `warn`: the user should act some time. `bad`: the user must act, so it always has an action.
 */
export type Summary = { title: string; text: string } & (
  | { tone: 'calm' | 'busy' | 'unknown' | 'warn'; action?: Action }
  | { tone: 'bad'; action: Action }
)
