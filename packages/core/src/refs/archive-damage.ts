/** The core's part in the repair of a damaged archive. */
import { CairnError } from '../base/errors.ts'
import type { ArchiveRow } from './archive.ts'
import { rowOf } from './archive-rows.ts'
import { type Reading, readState } from './local-ref.ts'
import { isArchivable } from './rules/partitions.ts'
import type { Refs } from './state.ts'
import { fallBehind } from './voter-state.ts'

/** The node may have forgotten votes. The refs in memory may have lost their rows, and get new ones. */
export function onArchiveDamaged({ table, voter }: Refs): void {
  fallBehind(voter)
  table.cold.clear()
  for (const local of table.stored.values()) local.row = undefined
}

/** The row of a stored state. Undefined unless it is validly signed, archivable, and has this id. */
export function rowOfState(
  id: string,
  bytes: Uint8Array,
  { dueMs, ...reading }: Reading & Pick<ArchiveRow, 'dueMs'>
): ArchiveRow | undefined {
  try {
    const local = readState(bytes, reading)
    return local.entry.id === id && isArchivable(local.entry) ? rowOf(reading, local, dueMs) : undefined
  } catch (error) {
    if (CairnError.is(error)) return undefined
    throw error
  }
}
