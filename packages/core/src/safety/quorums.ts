/**
 * Quorum and fork detection for the refs that this node stores. A ref is unavailable when fewer than a
 * majority of its voters can vote: they are online, and not catching up. Pins are exempt, because reading
 * them needs no quorum.
 */
import type { PeerId } from '../base/block.ts'
import { hasMajorities, registrarGroups } from '../refs/rules/directory.ts'
import type { RefEntry } from '../refs/rules/entry.ts'
import { PIN_MARK } from '../refs/rules/record.ts'
import { DIRECTORY_NAME } from '../refs/rules/system-names.ts'

export interface RefProblem {
  owner: PeerId
  name: string
  problem: 'no-quorum' | 'fork'
  voters: number
  /** The voters that cannot vote. */
  offline: PeerId[]
}

/**
 * False for a report of a lost quorum whose missing voters have just answered the asking node. It comes from
 * a node that is isolated itself, such as a second process with a member's identity.
 */
export function isConfirmedProblem(found: RefProblem, hasAnswered: (peer: PeerId) => boolean): boolean {
  const offline = found.offline.filter((peer) => !hasAnswered(peer))
  return found.problem === 'fork' || 2 * offline.length >= found.voters
}

/** @param isGone whether a node has left or was forgotten. Only such voters count against a removed name. */
export function refProblems(
  refs: Iterable<{ entry: RefEntry }>,
  canVote: (peer: PeerId, id: string) => boolean,
  isGone: (peer: PeerId) => boolean = () => false
): RefProblem[] {
  const problems: RefProblem[] = []
  for (const { entry } of refs) {
    if (entry.best === undefined) continue
    const { record } = entry.best
    const { owner, name, root, electorate, metadata } = record
    if (metadata.some(({ key }) => key === PIN_MARK)) continue
    const isDirectory = name === DIRECTORY_NAME && root === undefined
    const groups = isDirectory ? registrarGroups(record) : [electorate]
    const counts = (peer: PeerId) => canVote(peer, entry.id)
    const lost = groups.find((group) => !hasMajorities([group], counts))
    const voters = lost ?? electorate
    const ref = { owner, name, voters: voters.length, offline: voters.filter((peer) => !counts(peer)) }
    if (
      lost !== undefined &&
      (root !== undefined || isDirectory || !hasMajorities([lost], (peer) => !isGone(peer)))
    )
      problems.push({ ...ref, problem: 'no-quorum' })
    // The directory has no content that a fork could hold: its names are merged by anti-entropy.
    if (entry.forks.length > 0 && !isDirectory) problems.push({ ...ref, problem: 'fork' })
  }
  return problems
}
