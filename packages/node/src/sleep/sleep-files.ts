/** The files of this module in the data directory. */
import { type DeferredClaims, openDeferredClaims } from './deferred-claims.ts'
import { type InventoryTable, type OldTableReader, openInventoryTable } from './inventory-table.ts'
import { openPresenceFile, type PresenceFile } from './presence-file.ts'
import { openUptimeFile, type UptimeFile } from './uptime.ts'

interface SleepSettings {
  /** This node's own limit. */
  readonly maxOfflineMs: number
  /** Whether the last run stopped cleanly, and the stores are as it left them. */
  readonly isIntact: boolean
}

export interface SleepFiles extends SleepSettings {
  readonly table: InventoryTable
  readonly presenceFile: PresenceFile
  readonly deferred: DeferredClaims
  readonly uptime: UptimeFile
}

export async function openSleepFiles(
  home: string,
  settings: SleepSettings,
  warn: (text: string) => void,
  batchesOfOldTable: OldTableReader
): Promise<SleepFiles> {
  return {
    ...settings,
    table: await openInventoryTable(home, warn, batchesOfOldTable),
    presenceFile: await openPresenceFile(home, warn),
    deferred: await openDeferredClaims(home, warn),
    uptime: await openUptimeFile(home, warn)
  }
}
