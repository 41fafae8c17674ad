/** The size of a name's quorum and how much of it is available, for failing fast and for error messages. */
import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { rosterVoters } from './absence.ts'
import { isRosterInForce } from './directory.ts'
import { catchingUp } from './eligibility.ts'
import { directoryRecord, slotLearners } from './learners.ts'
import { hasMajorities, registrarGroups } from './rules/directory.ts'
import type { QuorumCount } from './rules/errors.ts'
import type { Refs } from './state.ts'
import { knownRef } from './table.ts'

/**
 * Online voters and all voters of a name as this node sees them. For an unknown name
 * these are the voters on its first record.
 */
export function quorumCount(refs: Refs, holders: Holders, id: string): QuorumCount {
  const { best, rivals = [] } = knownRef(refs.table, id)?.entry ?? {}
  const isOnline = (peer: PeerId) => isPeerOnline(holders, peer)
  const undecided = rivals
    .flatMap(({ record }) => record.voters)
    .find((group) => !hasMajorities([group], isOnline))
  const known = best?.record.electorate ?? undecided
  const count = (voters: readonly PeerId[]) => {
    const online = voters.filter(isOnline).length
    const behind = catchingUp(refs).filter((peer) => voters.includes(peer) && isOnline(peer)).length
    return { online, voters: voters.length, isKnown: known !== undefined, ...(behind > 0 && { behind }) }
  }
  const directory = known === undefined ? directoryRecord(refs.table) : undefined
  const groups = directory === undefined ? [] : registrarGroups(directory).map(count)
  const lost = groups.find(({ online, voters }) => 2 * online <= voters)
  const registrars = lost ?? (isRosterInForce(refs) ? undefined : groups[0])
  if (registrars !== undefined) return { ...registrars, isDirectory: true }
  return count(known ?? rosterVoters(refs, id) ?? slotLearners(refs.table, holders, id))
}
