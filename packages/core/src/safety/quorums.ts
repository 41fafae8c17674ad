/**
 * Quorum and fork detection for the refs that this node stores. A ref is unavailable when fewer than a
 * majority of its voters can vote: they are online, and not catching up. Pins are exempt, because reading
 * them needs no quorum.
 */
import type { PeerId } from '../base/block.ts'
import type { LocalRef } from '../refs/local-ref.ts'
import { isBelowFloor, openGroups } from '../refs/rules/catch-up.ts'
import { hasMajorities, registrarGroups } from '../refs/rules/directory.ts'
import type { RefEntry } from '../refs/rules/entry.ts'
import { recordType } from '../refs/rules/meaning.ts'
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

/**
 * @param isGone whether a voter has lost its vote for good, such as one that was forgotten. Only such voters
 * count against a name that was removed, or whose creation was never committed: they block its next use.
 */
export function refProblems(
  refs: Iterable<{ entry: RefEntry }>,
  canVote: (peer: PeerId, id: string) => boolean,
  isGone: (peer: PeerId, id: string) => boolean = () => false
): RefProblem[] {
  const problems: RefProblem[] = []
  for (const { entry } of refs) {
    const record = (entry.best ?? entry.rivals.at(-1))?.record
    if (record === undefined) continue
    const { owner, name, root, electorate } = record
    if (recordType(record) === 'pin') continue
    const isDirectory = name === DIRECTORY_NAME && root === undefined
    if (isDirectory && entry.best === undefined) continue
    const exists = isDirectory || entry.best?.record.root !== undefined
    const groups = isDirectory ? registrarGroups(record) : openGroups(entry)
    const counts = (peer: PeerId) => canVote(peer, entry.id)
    const lost = groups.find((group) => !hasMajorities([group], counts))
    const voters = lost ?? electorate
    const ref = { owner, name, voters: voters.length, offline: voters.filter((peer) => !counts(peer)) }
    if (lost !== undefined && (exists || !hasMajorities([lost], (peer) => !isGone(peer, entry.id))))
      problems.push({ ...ref, problem: 'no-quorum' })
    // The directory has no content that a fork could hold: its names are merged by anti-entropy.
    if (entry.forks.length > 0 && !isDirectory) problems.push({ ...ref, problem: 'fork' })
  }
  return problems
}

/**
 * The refs on whose next record this node may not vote after a restore, each with all voters that it knows
 * cannot. No other node knows its floors. Sorted, so that the truncated lists of several nodes overlap.
 */
export function abstentions(
  refs: Iterable<Pick<LocalRef, 'entry' | 'ballot'>>,
  canVote: (peer: PeerId, id: string) => boolean
): RefProblem[] {
  return [...refs]
    .filter(isBelowFloor)
    .flatMap(({ entry }) => entry.best?.record ?? [])
    .filter(({ name, root }) => root !== undefined || name === DIRECTORY_NAME)
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map(({ id, owner, name, electorate }) => {
      const offline = electorate.filter((peer) => !canVote(peer, id))
      return { owner, name, problem: 'no-quorum', voters: electorate.length, offline }
    })
}

/** The refs that the `abstentions` of all nodes together leave without a quorum. */
export function blockedByAbstentions(reports: readonly RefProblem[]): RefProblem[] {
  const merged = new Map<string, RefProblem>()
  for (const report of reports) {
    const key = `${report.owner} ${report.name}`
    const offline = new Set([...(merged.get(key)?.offline ?? []), ...report.offline])
    merged.set(key, { ...report, offline: [...offline] })
  }
  return [...merged.values()].filter(({ offline, voters }) => 2 * offline.length >= voters)
}
