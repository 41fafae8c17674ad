/**
 * Names that several machines of one person have created separately, while they were cut off or before they
 * had one phrase. Each machine then uses its own, and misses the other's updates. This is reported as a fork,
 * because programs that read the status know only its three kinds of problems.
 */
import { hasOutlived, type RefRecord, recordType, refNameArgument } from '@cairn/core'
import type { NameProblem } from '../api/node.ts'
import { ownKeys } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import { PROBLEMS_MAX, titleOf } from './name-status.ts'

type DuplicateNamesDeps = Pick<Shell, 'claimer' | 'siblings' | 'core' | 'nameOf'>

/** Needs no query, because a node stores the records of its siblings. */
export function duplicateNames(shell: DuplicateNamesDeps): NameProblem[] {
  const owners = ownKeys(shell).map(({ id }) => id)
  if (owners.length === 1) return []
  const { table, gc } = shell.core.refs
  const records = [...table.stored.values()].flatMap(({ entry: { best } }) => {
    if (best === undefined || !owners.includes(best.record.owner) || !isUsersName(best.record)) return []
    return hasOutlived(best, gc.clock?.atMs ?? 0) ? [] : [best.record]
  })
  // The first record of each name is the one that this node uses.
  records.sort((a, b) => owners.indexOf(a.owner) - owners.indexOf(b.owner))
  return [...Map.groupBy(records, ({ name }) => name).values()]
    .filter((same) => same.length > 1)
    .slice(0, PROBLEMS_MAX)
    .map((same) => describe(shell, same))
}

/** Each machine may have a pin or an internal ref of the same name. */
function isUsersName(record: RefRecord): boolean {
  return record.root !== undefined && recordType(record) === 'name'
}

function describe({ nameOf }: DuplicateNamesDeps, records: readonly RefRecord[]): NameProblem {
  const { owner, name, electorate } = records[0] as RefRecord
  const title = titleOf(name)
  const machines = records.map((record) => nameOf(record.owner)).join(' and ')
  const command = `cairn ref set NEW_NAME ${refNameArgument(name)}`
  const message =
    `${title}: ${machines} have each created this name, and each uses its own; cairn ls lists all. ` +
    'On one machine, copy its version to a new name, and then remove the old name with cairn rm NAME. ' +
    `To copy it, run: ${command}`
  return { owner, name, title, problem: 'fork', voters: electorate.length, offline: [], command, message }
}
