/**
 * Quorum and fork detection for the refs that this node stores. A ref is unavailable when fewer than a
 * majority of its voters are online. Pins are exempt, because reading them needs no quorum.
 */
import type { PeerId } from '../base/block.ts'
import type { RefEntry } from '../refs/rules/entry.ts'
import { majorityOf, PIN_MARK } from '../refs/rules/record.ts'

export interface RefProblem {
  owner: PeerId
  name: string
  problem: 'no-quorum' | 'fork'
  voters: number
  offline: PeerId[]
}

export function refProblems(
  refs: Iterable<{ entry: RefEntry }>,
  isOnline: (peer: PeerId) => boolean
): RefProblem[] {
  const problems: RefProblem[] = []
  for (const { entry } of refs) {
    if (entry.best === undefined) continue
    const { owner, name, root, electorate, metadata } = entry.best.record
    if (metadata.some(({ key }) => key === PIN_MARK)) continue
    const offline = electorate.filter((peer) => !isOnline(peer))
    const ref = { owner, name, voters: electorate.length, offline }
    const hasQuorum = electorate.length - offline.length >= majorityOf(electorate)
    if (!hasQuorum && root !== undefined) problems.push({ ...ref, problem: 'no-quorum' })
    if (entry.forks.length > 0) problems.push({ ...ref, problem: 'fork' })
  }
  return problems
}
