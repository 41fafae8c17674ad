/**
 * Offline fill of an archive. The product's own functions encode the records and rows. Only the signatures
 * are random bytes: a node does not verify what it reads from its own archive. A peer would refuse such a
 * record, so all nodes must get the same archive, and a run must never change a filled ref.
 */
import { type Crypto, type KnownRef, LISTING_KEYS, type RefBody, refId, rowOf } from '@cairn/core'
import {
  ARCHIVE_VERSION,
  createPartitions,
  indexPrefixOf,
  rowsOfSummary,
  STATE,
  summaryOf,
  verifier
} from '@cairn/node'
import { openSortedTable, type SortedTable, type TableRow } from '@cairn/store'
import { startBulkLoad } from './bulk-load.ts'
import { createPlaceholderStates } from './placeholder-states.ts'

/** Digits of a hash that select a range of keys. At ten million pins, a range of states has 2 MB. */
const RANGE_DIGITS = 3
/** Far more than the real refs of a run have. */
const SOURCE_ROWS_MAX = 10_000_000
/** The listing keys that all filled refs of a kind have. */
const COMMON_KEYS = [LISTING_KEYS.pins, LISTING_KEYS.removedPins, LISTING_KEYS.removedNames]
/** The keys of all due times begin like this. With more digits, a range has the times of four seconds. */
const DUE_RANGE = '05000'
const DUE_RANGE_DIGITS = 13

export interface FilledRefs {
  readonly count: number
  /** A real ref. The filled ones have its voters, times and other fields. */
  readonly template: KnownRef
  nameOf(index: number): string
  /** The fields in which a ref differs from the template, apart from its name. */
  fieldsOf(index: number): Partial<RefBody>
  /** By default no ref has a due time. */
  dueMsOf?(index: number): number
}

/** Writes a new archive with all rows of `source`, and these settled refs. */
export async function fillArchive(
  { source, target }: { source: string; target: string },
  refs: FilledRefs
): Promise<void> {
  const load = await startBulkLoad(target, createRangeRule())
  const add = ([key, value]: TableRow): void => load.add(key, value as Buffer)
  const partitions = createPartitions()
  await withTable(source, async (table) => {
    await partitions.load(table)
    for (const row of await table.range({ gt: '00', lt: 'ff', limit: SOURCE_ROWS_MAX })) add(row)
  })
  const crypto = verifier()
  const stateOf = createPlaceholderStates(refs.template)
  for (const [range, indexes] of indexesByRange(refs, crypto).entries()) {
    const changes = indexes.map((index) => {
      const { local, bytes } = stateOf({
        ...refs.template.record,
        name: refs.nameOf(index),
        ...refs.fieldsOf(index)
      })
      const { id } = local.entry
      const row = rowOf({ crypto }, local, refs.dueMsOf?.(index))
      const summary = summaryOf(bytes, row)
      load.add(STATE + id, bytes)
      for (const one of rowsOfSummary(id, summary)) add(one)
      return { id, before: undefined, after: Object.assign(summary, { refClass: row.refClass }) }
    })
    const { rows, commit } = partitions.plan(changes)
    for (const row of rows) add(row)
    commit()
    await load.write(STATE + range.toString(16).padStart(RANGE_DIGITS, '0'))
  }
  await load.finish()
  // LevelDB's manifest lists every move of a file until it is next opened, which would slow the first start.
  await withTable(target, async () => undefined)
}

export async function withTable<T>(directory: string, use: (table: SortedTable) => Promise<T>): Promise<T> {
  const table = await openSortedTable(directory, { version: ARCHIVE_VERSION, sync: false, compression: true })
  try {
    return await use(table)
  } finally {
    await table.close()
  }
}

/** The rows of a common listing key are too many for one range, so their ids divide them further. */
function createRangeRule(): (key: string) => string {
  const digits = STATE.length + RANGE_DIGITS
  const prefixes = COMMON_KEYS.map(indexPrefixOf)
  const longer = new Map(prefixes.map((prefix) => [prefix.slice(0, digits), prefix.length + RANGE_DIGITS]))
  longer.set(DUE_RANGE, DUE_RANGE_DIGITS)
  return (key) => {
    const range = key.slice(0, digits)
    return longer.has(range) ? key.slice(0, longer.get(range)) : range
  }
}

function indexesByRange({ count, template, nameOf }: FilledRefs, crypto: Pick<Crypto, 'sha256'>): number[][] {
  const { owner } = template.record
  const ranges = Array.from({ length: 16 ** RANGE_DIGITS }, (): number[] => [])
  for (let index = 0; index < count; index++) {
    const id = refId({ owner, name: nameOf(index) }, crypto.sha256)
    ranges[Number.parseInt(id.slice(0, RANGE_DIGITS), 16)]?.push(index)
  }
  return ranges
}
