/**
 * Reader state machine: decides after each quorum read whether a `latest` read may answer. The answer is a
 * final record, and is no older than any record that was final when the read began.
 */
import type { RefEntry } from './entry.ts'
import { isFinal } from './finality.ts'
import { compareRefs, type RefRecord } from './record.ts'

export interface RefReader {
  /** No record above this one was final when the read began, so later proposals do not concern it. */
  bound: RefRecord | undefined
  /** The steps that this read has tried. None is repeated. */
  readonly tried: Set<string>
}

export type ReadStep =
  /** Return `best`. */
  | { type: 'answer' }
  /** Propose the record again, and then read again. One to `confirm` is committed, but not final. */
  | { type: 'finish' | 'confirm'; record: RefRecord }
  /** Only a settlement can decide. */
  | { type: 'split' }

export const newRefReader = (): RefReader => ({ bound: undefined, tried: new Set() })

/** @param undecided the rivals that silent voters may have committed */
export function onQuorumRead(
  reader: RefReader,
  { best }: RefEntry,
  undecided: readonly RefRecord[]
): ReadStep {
  // Behind a change of configuration there may be commits that the voters just asked do not know.
  if (undecided.every(preservesConfiguration))
    reader.bound ??= undecided.toSorted(compareRefs).at(-1) ?? best?.record
  const [rival, other] = isPastBound(reader, best) ? [] : undecided
  const record = rival ?? (best === undefined || isFinal(best) ? undefined : best.record)
  if (record === undefined) return { type: 'answer' }
  const type = rival === undefined ? 'confirm' : 'finish'
  if (other !== undefined || reader.tried.has(`${type} ${record.hash}`)) return { type: 'split' }
  reader.tried.add(`${type} ${record.hash}`)
  return { type, record }
}

/** Whether what this node has learned since the last quorum read makes another one unnecessary. */
export function mayAnswer(reader: RefReader, { best }: RefEntry): boolean {
  return best !== undefined && isPastBound(reader, best) && isFinal(best)
}

function isPastBound({ bound }: RefReader, best: RefEntry['best']): boolean {
  return best !== undefined && bound !== undefined && compareRefs(best.record, bound) >= 0
}

function preservesConfiguration({ voters, electorate }: RefRecord): boolean {
  return voters.every((group) => group.toSorted().join() === electorate.toSorted().join())
}
