/**
 * The puts of a pin, as in an observed-remove set. Each put or `pin add` adds a random id to the record, and
 * all later records inherit it, also a removal. A record has thus seen exactly the puts that it lists. Ranks
 * cannot show that, because a pin is created and updated without a quorum, and all its records have one root.
 */
import type { RefMetadata, RefRecord } from './record.ts'

/** Metadata key: `SEQUENCE:ID` for each put, the latest first, separated by spaces. */
export const PUTS_KEY = 'puts'
/** The puts that a record lists. They fit a metadata value with any sequence. */
const PUTS_MAX = 16

const entriesOf = (puts = ''): string[] => puts.split(' ').filter((put) => put !== '')
const sequenceOf = (put: string): number => Number.parseInt(put, 10)

/** The latest puts of these lists. Undefined if they have none. */
export function mergePuts(lists: readonly (string | undefined)[]): string | undefined {
  const all = [...new Set(lists.flatMap((list) => entriesOf(list)))]
  const latest = all.sort((a, b) => sequenceOf(b) - sequenceOf(a)).slice(0, PUTS_MAX)
  return latest.length === 0 ? undefined : latest.join(' ')
}

/** The sequence before which a list may have dropped puts. */
function firstSequenceOf(puts: readonly string[]): number {
  return Math.min(...puts.map(sequenceOf))
}

function hasOtherPut(puts: string | undefined, seen: readonly string[], fromSequence: number): boolean {
  return entriesOf(puts).some((put) => sequenceOf(put) >= fromSequence && !seen.includes(put))
}

/** Compares the two sides of a fork. A put counts as unseen, unless a full list has no space left for it. */
export function hasUnseenPut(puts: string | undefined, seenPuts: string | undefined): boolean {
  const seen = entriesOf(seenPuts)
  return hasOtherPut(puts, seen, seen.length < PUTS_MAX ? 0 : firstSequenceOf(seen))
}

/**
 * Whether their puts prove that `best` does not descend from the record, which ranks lower. An ancestor may
 * have dropped the list, so it proves nothing about the time before its first put.
 */
export function hasDivergedPut(record: RefRecord, best: RefRecord): boolean {
  const putsOf = (metadata: RefMetadata) => metadata.find(({ key }) => key === PUTS_KEY)?.value
  const seen = entriesOf(putsOf(best.metadata))
  return record.root !== undefined && hasOtherPut(putsOf(record.metadata), seen, firstSequenceOf(seen))
}
