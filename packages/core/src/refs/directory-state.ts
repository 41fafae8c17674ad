/** A node's state of the directory of names. The record that names the registrars is in the ref table. */
import type { PeerId } from '../base/block.ts'
import type { RefRecord } from './rules/record.ts'

/** A proposal of a new name that waits for the registrars. */
export interface Registration {
  readonly proposal: { type: 'ref-propose'; request: number; record: RefRecord }
  /** Hash of the directory record under which `responders` was collected. */
  directoryHash: string | undefined
  readonly responders: Set<PeerId>
  /** The registrars that could not store the record when they last answered. */
  readonly failedWriters: Set<PeerId>
  readonly startedMs: number
  retryAtMs: number
}

/** Progress of copying the names of one node. */
export interface Pull {
  token: number
  after: string | undefined
  /** Listed names of which no committed record is known here. */
  missing: string[]
  isFullyListed: boolean
  retryAtMs: number
}

/** The adoption of all names under one directory record. */
export interface Adoption {
  readonly hash: string
  phase: 'pulling' | 'syncing' | 'done'
  readonly pulls: Map<PeerId, Pull>
  readonly pulled: Set<PeerId>
  /** Members of the electorate that have finished. */
  readonly adoptedBy: Set<PeerId>
  announceAtMs: number
}

export interface NameDirectory {
  readonly id: string
  readonly owner: PeerId
  /** Whether this node joined with a version that has the directory, and so must expect one. */
  readonly joined: boolean
  /** Whether the network is known to be older than its directory. Until it has one, the roster decides. */
  isOlderNetwork: boolean
  /** Whether the roster of the previous run has been restored. */
  hasRoster: boolean
  /** Nodes that have no directory, and whose own roster is online. */
  readonly peersWithoutDirectory: Set<PeerId>
  /** Position in the roster of the next node to ask for the directory. */
  nextPeer: number
  findAtMs: number
  /** Hash of the directory record that is known to be durable here. */
  durable: string | undefined
  readonly registrations: Map<number, Registration>
  adoption: Adoption | undefined
  /** When to check for work next, and what the last check saw. */
  checkAtMs: number
  checked: { view: number; roster: number; hash: string | undefined } | undefined
  /** The next attempt to write a directory record, and the wait after it. */
  attempt: { atMs: number; waitMs: number } | undefined
}

export function createNameDirectory(
  options: Pick<NameDirectory, 'id' | 'owner' | 'joined'>,
  nowMs: number
): NameDirectory {
  return {
    ...options,
    isOlderNetwork: !options.joined,
    hasRoster: false,
    peersWithoutDirectory: new Set(),
    nextPeer: 0,
    findAtMs: nowMs,
    durable: undefined,
    registrations: new Map(),
    adoption: undefined,
    checkAtMs: nowMs,
    checked: undefined,
    attempt: undefined
  }
}
