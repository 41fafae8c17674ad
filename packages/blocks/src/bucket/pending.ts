/**
 * Memory tables of bucket logs: the changes that no root contains yet, as a layer above that root. A table
 * retains each version of a key, so it serves every prefix of its entries. The leader decides above the
 * entries in flight, while readers still see the committed ones.
 */
import { createLru, type OpenLog } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { GetBlock } from '../dag/cid.ts'
import { entriesOfChanges, type ObjectChange } from './change.ts'
import { compareKeys } from './keys.ts'
import { objectReader } from './lookup.ts'
import type { NodeEntry } from './node.ts'
import { isRemoved } from './overlay.ts'
import { objectOf, pageOf } from './read.ts'
import type { BucketSnapshot } from './version-listing.ts'

/** Logs whose tables are cached, at up to a few MiB each. */
const LOGS_MAX = 16
/** While a checkpoint is committed, the roots before and after it are both in use. */
const TABLES_PER_LOG = 2

type Log = Pick<OpenLog<readonly ObjectChange[]>, 'id' | 'folded' | 'entries'>

interface Version {
  /** The number of log entries that precede the one with this change. */
  readonly index: number
  readonly entry: NodeEntry
  readonly previous: Version | undefined
}

interface MemoryTable {
  readonly folded: number
  /** The number of log entries that it contains. */
  length: number
  readonly latest: Map<string, Version>
  /** Sorted by the last listing. Newer keys follow. */
  readonly keys: string[]
  listed?: { length: number; sorted: NodeEntry[] }
}

/** The bucket with the log's entries above the root. */
export type SnapshotWithLog = (log: Log, root: CID, getBlock: GetBlock) => BucketSnapshot

/** Each call costs only the entries that no earlier one had. An entry never changes within its log. */
export function createMemoryTables(): SnapshotWithLog {
  const byLog = createLru<string, MemoryTable[]>({ max: LOGS_MAX })
  const tableOf = ({ id, folded }: Log): MemoryTable => {
    const tables = byLog.get(id) ?? []
    const known = tables.find((table) => table.folded === folded)
    if (known !== undefined) return known
    const table: MemoryTable = { folded, length: 0, latest: new Map(), keys: [] }
    byLog.set(id, [table, ...tables].slice(0, TABLES_PER_LOG))
    return table
  }
  return (log, root, getBlock) => {
    const table = tableOf(log)
    const { length } = log.entries
    for (const { changes } of log.entries.slice(table.length)) append(table, changes)
    const folded = objectReader(root, getBlock)
    return {
      async get(key) {
        const entry = entryAt(table, key, length)
        if (entry === undefined) return await folded.get(key)
        return isRemoved(entry) ? undefined : objectOf(entry)
      },
      page: (options) => pageOf(root, getBlock, options, sortedAt(table, length))
    }
  }
}

function append(table: MemoryTable, changes: readonly ObjectChange[]): void {
  for (const entry of entriesOfChanges(changes)) {
    const previous = table.latest.get(entry.key)
    if (previous === undefined) table.keys.push(entry.key)
    table.latest.set(entry.key, { index: table.length, entry, previous })
  }
  table.length++
}

/** The last change of the key within the first `length` log entries. */
function entryAt({ latest }: MemoryTable, key: string, length: number): NodeEntry | undefined {
  let version = latest.get(key)
  while (version !== undefined && version.index >= length) version = version.previous
  return version?.entry
}

function sortedAt(table: MemoryTable, length: number): NodeEntry[] {
  if (table.listed?.length !== length) {
    const sorted = table.keys.sort(compareKeys).flatMap((key) => entryAt(table, key, length) ?? [])
    table.listed = { length, sorted }
  }
  return table.listed.sorted
}
