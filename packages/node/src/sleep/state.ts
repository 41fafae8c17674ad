/** The state of this module, and the questions that its parts share. */
import { CairnError, type PeerId } from '@cairn/core'
import { advance, type Presence } from '@cairn/core/internal'
import { asCairnError } from '../base/errors.ts'
import type { LossTokenDeps } from '../health/loss-token.ts'
import { onlineNodes } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { DeferredClaims, DeferredClaimsDeps } from './deferred-claims.ts'
import type { Exchange, ExchangeDeps } from './exchange.ts'
import type { InventoryTable } from './inventory-table.ts'
import type { MissedTombstones, MissedTombstonesDeps } from './missed-tombstones.ts'
import type { PresenceFile } from './presence-file.ts'
import type { Publisher, PublisherDeps } from './publisher.ts'
import type { ShortageRepair, ShortageRepairDeps } from './shortage-repair.ts'

export type SleepDeps = ExchangeDeps &
  PublisherDeps &
  DeferredClaimsDeps &
  MissedTombstonesDeps &
  ShortageRepairDeps &
  LossTokenDeps &
  Pick<Shell, 'home' | 'privateNetwork'>

export interface State {
  shell(): SleepDeps
  readonly maxOfflineMs: number
  readonly presenceFile: PresenceFile
  readonly table: InventoryTable
  readonly publisher: Publisher
  readonly deferred: DeferredClaims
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

export function now({ presenceFile: { presence } }: State): Presence {
  advance(presence, Date.now())
  return presence
}

/** A node that has withdrawn its announcement is active until it has published that. */
export function isActive({ maxOfflineMs, table }: State): boolean {
  return (
    maxOfflineMs > 0 ||
    [...table.sources().values()].some(({ announcement }) => announcement.maxOfflineMs > 0)
  )
}

export function onlinePeers({ shell }: State): PeerId[] {
  return onlineNodes(shell()).filter((id) => id !== shell().id)
}

export function isMember({ shell }: State, id: PeerId): boolean {
  const { core, privateNetwork } = shell()
  return core.roster?.removed.has(id) === false && privateNetwork?.gatekeeper.admits(id) !== false
}

/** A peer that is out of reach is tried again at the next tick. */
export function report({ shell, exchange }: State, what: string, error: unknown): void {
  if (exchange !== undefined && !CairnError.is(error, 'UNREACHABLE'))
    shell().log('warn', `${what}: ${asCairnError(error).message}`)
}
