/** The result of a check, accumulated finding by finding in bounded memory. */
import { cidOfKey, type FsckName, type FsckProblem, type FsckReport } from '@cairn/blocks'
import { type BlockKey, CairnError, counted, decodePin, fromRefName, type RefRecord } from '@cairn/core'
import type { CheckedName, ReadName } from '../claims/checked-names.ts'

/** Limits on the rows of a report, the example blocks per row, and the distinct failures of repairs. */
const ROWS_MAX = 100
const EXAMPLES_MAX = 5
const FAILURES_MAX = 10

export interface WalkedName extends CheckedName {
  /** Whether the links of some block could not be read. */
  isUnreadable: boolean
}

export interface Tally {
  add(problem: FsckProblem, record: RefRecord | undefined, key: BlockKey): void
  /** Counts the repair of so many claims. If it fails, notes why, and resolves to false. */
  repair(claims: number, work: () => Promise<unknown>): Promise<boolean>
  readonly counts: Pick<FsckReport, 'blocks' | 'pending' | 'unverified' | 'repaired' | FsckProblem>
  /** Counts a name whose walk has ended. */
  addWalked(name: WalkedName): void
  /** Notes that a name has changed during the check, or has no quorum. */
  addState(name: Pick<ReadName, 'record' | 'state'>): void
  /** Why the retained blocks are not all known, so that no claim may be called leaked. */
  nameGaps(): string[]
  report(gaps: readonly string[]): FsckReport
}

/** A pin's label, or else the name. */
function titleOf(record: RefRecord): string {
  return decodePin(record)?.title ?? fromRefName(record.name)
}

/** The names that have one problem, of which only the first is kept. */
function createGap(what: string) {
  let first: string | undefined
  let count = 0
  return {
    add(record: RefRecord): void {
      first ??= titleOf(record)
      count++
    },
    describe(): string[] {
      const others = count > 1 ? ` and ${counted(count - 1, 'other name')}` : ''
      return first === undefined ? [] : [`${what} ${first}${others}`]
    }
  }
}

export function createTally(): Tally {
  const counts = { blocks: 0, missing: 0, unclaimed: 0, leaked: 0, repaired: 0, pending: 0, unverified: 0 }
  const rows = new Map<string | undefined, FsckName>()
  const failures = new Set<string>()
  const [withoutQuorum, unreadable] = [
    createGap('no quorum for'),
    createGap('could not read the whole tree of')
  ]
  const changed = new Set<string>()
  let names = 0
  const addState: Tally['addState'] = ({ record, state }) => {
    if (state === 'changed') changed.add(record.id)
    if (state === 'no-quorum') withoutQuorum.add(record)
  }
  const nameGaps = () => [...withoutQuorum.describe(), ...unreadable.describe()]
  return {
    counts,
    addState,
    nameGaps,
    addWalked(name) {
      if (name.record.root !== undefined) names++
      if (name.isUnreadable) unreadable.add(name.record)
      addState(name)
    },
    add(problem, record, key) {
      counts[problem]++
      if (!rows.has(record?.id) && rows.size < ROWS_MAX) {
        const title = record && { owner: record.owner, name: titleOf(record) }
        rows.set(record?.id, { ...title, missing: 0, unclaimed: 0, leaked: 0, examples: [] })
      }
      const row = rows.get(record?.id)
      if (row === undefined) return
      if (row[problem]++ < EXAMPLES_MAX) row.examples.push({ problem, cid: cidOfKey(key, 'raw') })
    },
    async repair(claims, work) {
      try {
        await work()
        counts.repaired += claims
        return true
      } catch (error) {
        if (!CairnError.is(error)) throw error
        if (failures.size < FAILURES_MAX) failures.add(`a repair failed: ${error.message}`)
        return false
      }
    },
    report(gaps) {
      const obstacles = [...gaps, ...nameGaps(), ...failures]
      const isInconsistent = counts.missing + counts.unclaimed + counts.leaked > counts.repaired
      return {
        verdict: isInconsistent ? 'inconsistent' : obstacles.length > 0 ? 'incomplete' : 'consistent',
        names,
        changed: changed.size,
        ...counts,
        problems: [...rows.values()],
        obstacles
      }
    }
  }
}
