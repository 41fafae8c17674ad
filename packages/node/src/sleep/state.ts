/** The state of this module, and the questions that its parts share. */
import { advance, CairnError, type PeerId, type Presence } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { Siblings } from '../shell/people.ts'
import { onlineNodes } from '../shell/queries.ts'
import type { Reads } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import type { Uploads } from '../shell/uploads.ts'
import type { DeferredClaims } from './deferred-claims.ts'
import type { Exchange } from './exchange.ts'
import type { InventoryTable } from './inventory-table.ts'
import type { MissedTombstones } from './missed-tombstones.ts'
import type { PresenceFile } from './presence-file.ts'
import type { Publisher } from './publisher.ts'
import type { ShortageRepair } from './shortage-repair.ts'

export interface SleepComponents extends Runtime {
  readonly siblings: Siblings
  readonly sleepers: Sleepers
  readonly uploads: Uploads
  readonly reads: Reads
}

export interface SleepState {
  readonly shell: SleepComponents
  readonly maxOfflineMs: number
  readonly presenceFile: PresenceFile
  readonly table: InventoryTable
  readonly publisher: Publisher
  readonly deferred: DeferredClaims
  deliverDeferred(): Promise<void>
  readonly missedTombstones: MissedTombstones
  readonly shortages: ShortageRepair
  /** Set while the node runs. */
  exchange: Exchange | undefined
  /** Online peers that may have news, or lack ours, with the number of pulls that they have not served. */
  readonly unsynced: Map<PeerId, number>
  readonly pulling: Set<PeerId>
  /** The last list of members that the core has received. */
  applied: string
  publishTimer: NodeJS.Timeout | undefined
  /** By the monotonic clock. */
  publishedMs: number
  /** By the clock of presence. */
  savedMs: number
  deliveredMs: number
}

export function now({ presenceFile: { presence } }: SleepState): Presence {
  advance(presence, Date.now())
  return presence
}

/** A node that has withdrawn its announcement is active until it has published that. */
export function isActive({ maxOfflineMs, table }: Pick<SleepState, 'maxOfflineMs' | 'table'>): boolean {
  return (
    maxOfflineMs > 0 ||
    [...table.sources().values()].some(({ announcement }) => announcement.maxOfflineMs > 0)
  )
}

export function onlinePeers({ shell }: SleepState): PeerId[] {
  return onlineNodes(shell).filter((id) => id !== shell.id)
}

export function isMember({ shell }: SleepState, id: PeerId): boolean {
  const { core, privateNetwork } = shell
  return core.roster?.removed.has(id) === false && privateNetwork?.gatekeeper.admits(id) !== false
}

/** A peer that is out of reach is tried again at the next tick. */
export function report({ shell, exchange }: SleepState, what: string, error: unknown): void {
  if (exchange !== undefined && !CairnError.is(error, 'UNREACHABLE'))
    shell.log('warn', `${what}: ${asCairnError(error).message}`)
}
