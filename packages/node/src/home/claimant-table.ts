/** A temporary map from the hashes of claimants to what they stand for. Most of a large one is on disk. */
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Change } from '@cairn/core'
import { openSortedTable, type SortedTable, type TableRow } from '@cairn/store'
import { makeDirectory } from '../base/files.ts'

/** Claimants in memory: about 20 MB. */
const MEMORY_ENTRIES_MAX = 65_536
/** Keys of the table begin with it. */
const ROW = '01'

export type Claimant = Pick<Change, 'kind' | 'id'>

export interface ClaimantTable {
  add(claimants: Iterable<readonly [hash: string, claimant: Claimant]>): Promise<void>
  get(hash: string): Claimant | undefined
  close(): Promise<void>
}

export function createClaimantTable(home: string, entriesMax = MEMORY_ENTRIES_MAX): ClaimantTable {
  const directory = join(home, 'scratch', randomUUID())
  const recent = new Map<string, Claimant>()
  let table: SortedTable | undefined
  const spill = async (): Promise<void> => {
    await makeDirectory(directory)
    table ??= await openSortedTable(directory, { version: 1, sync: false, compression: true })
    await table.write(
      recent.entries().map(([hash, one]): TableRow => [ROW + hash, Buffer.from(JSON.stringify(one))])
    )
    recent.clear()
  }
  return {
    async add(claimants) {
      for (const [hash, claimant] of claimants) recent.set(hash, claimant)
      if (recent.size >= entriesMax) await spill()
    },
    get(hash) {
      const stored = table?.getSync(ROW + hash)
      return recent.get(hash) ?? (stored && (JSON.parse(stored.toString()) as Claimant))
    },
    async close() {
      await table?.close()
      await rm(directory, { recursive: true, force: true })
    }
  }
}
