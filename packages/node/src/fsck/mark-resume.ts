/**
 * A mark across hours, for networks whose nodes are never all online. An incomplete mark remembers what it
 * has missed, and later marks catch up on that. A block that has stayed unclaimed throughout, and that none
 * of them has reached, is then garbage although each mark had a gap.
 */
import { keyOf } from '@cairn/blocks'
import { type Candidates, ELECTORATE_MIN, type PeerId, verdictOf } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { hex, walkTrees } from '../blocks/tree-walk.ts'
import type { MarkWalk } from './mark-walk.ts'
import { SLEEPING_MAX } from './retained-walk.ts'

/** After this time a mark begins again, because what it has missed may have been deleted since, ms. */
const RESUMED_MS_MAX = 3 * 86_400_000

/** What one mark has missed in one scope. */
export interface Missed {
  /** The nodes that did not list their records. Empty if they are too few to hide one. */
  readonly absent: readonly PeerId[]
  /** The folders that could not be read. */
  readonly hidden: readonly CID[]
}

export interface PartialMark extends Missed {
  readonly startedMs: number
  /** The candidates that have not been reached so far. */
  readonly unreached: Candidates
}

/** Whether its unreached candidates are garbage. */
export function isComplete({ absent, hidden }: Missed): boolean {
  return absent.length === 0 && hidden.length === 0
}

/**
 * Continues an earlier mark with the results of the current one, which takes its place if none of its
 * candidates is left.
 * @param candidates those of the current mark, before its gaps have withheld any
 */
export async function resumeMark(
  walk: MarkWalk,
  earlier: PartialMark | undefined,
  { candidates, ...missed }: Missed & { candidates: Candidates }
): Promise<PartialMark> {
  const garbage = [...candidates].filter(([, { verdict }]) => verdict === 'garbage')
  const current = { ...missed, startedMs: performance.now(), unreached: new Map(garbage) }
  if (earlier === undefined || current.startedMs - earlier.startedMs > RESUMED_MS_MAX) return current
  const unreached = new Map(
    garbage.filter(([key, { claims }]) => verdictOf(earlier.unreached, { key, claims }) !== undefined)
  )
  if (unreached.size === 0) return current

  // Nodes that were absent may have listed further names, whose folders count too.
  const roots = earlier.absent.length > 0 ? [...earlier.hidden, ...missed.hidden] : earlier.hidden
  const { shell, visited, signal } = walk
  const prefix = hex(++walk.generation, 8)
  const hidden: CID[] = []
  for await (const blocks of walkTrees({ reads: shell.reads.uncached }, roots, { visited, prefix, signal })) {
    for (const { cid, readError } of blocks) {
      unreached.delete(keyOf(cid))
      if (readError !== undefined && hidden.push(cid) > SLEEPING_MAX) return current
    }
  }
  const absent = earlier.absent.filter((id) => missed.absent.includes(id))
  return {
    startedMs: earlier.startedMs,
    unreached,
    hidden,
    absent: absent.length < ELECTORATE_MIN ? [] : absent
  }
}
