/**
 * The puts of a pin, as in an observed-remove set. Each put or `pin add` adds a unique id to the record, and
 * all later records inherit it, also a removal. A record has thus seen exactly the puts that it lists. Ranks
 * cannot show that, because a pin is created and updated without a quorum, and all its records have one root.
 */

import type { PinPut } from './fields.ts'
import { pinMeaningOf } from './meaning.ts'
import type { Metadata } from './metadata.ts'
import type { RefRecord } from './record.ts'

/** The puts that a record lists. They fit a metadata value with any sequence. */
const PUTS_MAX = 16

export function putsOf(record: { metadata: Metadata } | undefined): readonly PinPut[] {
  return pinMeaningOf(record?.metadata).puts ?? []
}

/** Whether no earlier record of the ref can have a put that this one lacks. */
export function listsAllPuts(record: { metadata: Metadata }): boolean {
  const puts = putsOf(record)
  return puts.length < PUTS_MAX && firstSequenceOf(puts) === 1
}

const isSamePut = (a: PinPut, b: PinPut): boolean => a.sequence === b.sequence && a.id === b.id

/** The latest of these puts, each once. Undefined if there are none. */
export function mergePuts(puts: readonly PinPut[]): PinPut[] | undefined {
  const distinct = puts.filter((put, i) => puts.findIndex((other) => isSamePut(put, other)) === i)
  const latest = distinct.sort((a, b) => b.sequence - a.sequence).slice(0, PUTS_MAX)
  return latest.length === 0 ? undefined : latest
}

/** The sequence before which a list may have dropped puts. */
function firstSequenceOf(puts: readonly PinPut[]): number {
  return Math.min(...puts.map(({ sequence }) => sequence))
}

function hasOtherPut(puts: readonly PinPut[], seen: readonly PinPut[], fromSequence: number): boolean {
  return puts.some((put) => put.sequence >= fromSequence && !seen.some((one) => isSamePut(put, one)))
}

/** Compares the two sides of a fork. A put counts as unseen, unless a full list has no space left for it. */
export function hasUnseenPut(puts: readonly PinPut[], seen: readonly PinPut[]): boolean {
  return hasOtherPut(puts, seen, seen.length < PUTS_MAX ? 0 : firstSequenceOf(seen))
}

/**
 * Whether their puts prove that `best` does not descend from the record, which ranks lower. An ancestor may
 * have dropped the list, so it proves nothing about the time before its first put.
 */
export function hasDivergedPut(record: RefRecord, best: RefRecord): boolean {
  const seen = putsOf(best)
  return record.root !== undefined && hasOtherPut(putsOf(record), seen, firstSequenceOf(seen))
}
