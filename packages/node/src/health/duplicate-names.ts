/**
 * Names that exist under several of the user's keys, so that nodes read different content under them. Several
 * machines of one person may have created one separately, while they were cut off or before they had one
 * phrase. In a private network, a node may have a promoted name under its own key. This is reported as a
 * fork, because programs that read the status know only its three kinds of problems.
 */
import {
  hasLineage,
  hasOutlived,
  list,
  type PeerId,
  type RefRecord,
  recordType,
  refNameArgument,
  struct,
  text,
  varint
} from '@cairn/core'
import type { NameProblem } from '../api/node.ts'
import { ownKeys } from '../shell/own-keys.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { PROBLEMS_MAX, titleOf } from './name-status.ts'

type DuplicateNamesDeps = QueryDeps & Pick<Shell, 'siblings' | 'refs'>

interface Duplicate {
  name: string
  voters: number
}

const SPLIT_NAMES = {
  subject: 'split-names',
  request: NO_CONTENT,
  response: list(struct({ name: text(255), voters: varint }), PROBLEMS_MAX)
}

export function serveDuplicateNames(shell: DuplicateNamesDeps): void {
  serveQuery(shell, SPLIT_NAMES, () => splitNames(shell))
}

export async function duplicateNames(shell: DuplicateNamesDeps): Promise<NameProblem[]> {
  if (!shell.claimer.shared) return duplicatesAmongSiblings(shell)
  const [own, { answers }] = await Promise.all([splitNames(shell), queryNodes(shell, SPLIT_NAMES, {})])
  return [[shell.id, own] as const, ...answers].flatMap(([owner, names]) =>
    names.map((one) => describeSplit(shell, owner, one))
  )
}

/** The promoted names of a private network that belong to this node's key, which no other node has. */
export function promotedNames({ id, claimer, core }: Pick<Shell, 'id' | 'claimer' | 'core'>): RefRecord[] {
  if (!claimer.shared) return []
  const isPromoted = (record: RefRecord) => record.owner === id && hasLineage(record)
  return [...core.refs.table.stored.values()].flatMap(({ entry: { best } }) =>
    best && isPromoted(best.record) && !hasOutlived(best, core.refs.gc.clock?.atMs ?? 0) ? [best.record] : []
  )
}

/** Those promoted names that the network has too. */
async function splitNames(shell: DuplicateNamesDeps): Promise<Duplicate[]> {
  const split: Duplicate[] = []
  for (const { name, electorate } of promotedNames(shell).slice(0, PROBLEMS_MAX)) {
    const shared = await shell.refs.get({ owner: shell.claimer.id, name }, { leavesLog: true })
    if (shared?.root !== undefined) split.push({ name, voters: electorate.length })
  }
  return split
}

/** Needs no query, because a node stores the records of its siblings. */
function duplicatesAmongSiblings(shell: DuplicateNamesDeps): NameProblem[] {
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
    .map((same) => describeSiblings(shell, same))
}

/** Each machine may have a pin or an internal ref of the same name. */
function isUsersName(record: RefRecord): boolean {
  return record.root !== undefined && recordType(record) === 'name'
}

function describeSiblings({ nameOf }: DuplicateNamesDeps, records: readonly RefRecord[]): NameProblem {
  const { owner, name, electorate } = records[0] as RefRecord
  const machines = records.map((record) => nameOf(record.owner)).join(' and ')
  const cause = `${machines} have each created this name, and each uses its own`
  return problemOf(owner, { name, voters: electorate.length }, { cause, where: 'one machine' })
}

function describeSplit({ nameOf }: DuplicateNamesDeps, owner: PeerId, split: Duplicate): NameProblem {
  const cause = `${nameOf(owner)} uses its own promoted version, and all other nodes use the network's`
  return problemOf(owner, split, { cause, where: nameOf(owner) })
}

function problemOf(
  owner: PeerId,
  { name, voters }: Duplicate,
  { cause, where }: { cause: string; where: string }
): NameProblem {
  const title = titleOf(name)
  const command = `cairn ref set NEW_NAME ${refNameArgument(name)}`
  const message =
    `${title}: ${cause}; cairn ls lists all. ` +
    `On ${where}, copy its version to a new name, and then remove the old name with cairn rm NAME. ` +
    `To copy it, run: ${command}`
  return { owner, name, title, problem: 'fork', voters, offline: [], command, message }
}
