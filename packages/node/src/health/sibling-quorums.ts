/**
 * The names of this node's siblings that have no quorum. A lost machine cannot report its own, and
 * `cairn recover` finds hidden ones, such as the claim group of a backup, only through the status.
 */
import type { PeerId, RefProblem } from '@cairn/core'
import { hasMajorities } from '@cairn/core/internal'
import { onlineNodes } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { SiblingName } from '../shell/subsystems.ts'

export type SiblingQuorumsDeps = Pick<Shell, 'core' | 'refs' | 'siblings'>

/** Names that are read at a time. The search ends once it has found as many without a quorum. */
const READS_MAX = 32

/** @param without nodes to treat as offline */
export async function siblingProblems(
  shell: SiblingQuorumsDeps,
  without: readonly PeerId[]
): Promise<RefProblem[]> {
  const { refs, siblings } = shell
  const online = new Set(onlineNodes(shell).filter((id) => !without.includes(id)))
  const lacksQuorum = ({ electorate }: SiblingName) =>
    !hasMajorities([electorate], (peer) => online.has(peer))
  const problems: RefProblem[] = []
  const check = async (known: SiblingName): Promise<void> => {
    const { owner, name } = known
    // The name may have been recovered or removed since the last renewal.
    const found = await refs.get({ owner, name })
    if (found !== undefined) known.electorate = found.electorate.map(({ peer }) => peer)
    if (found !== undefined && found.root === undefined) siblings.names.delete(known)
    else if (lacksQuorum(known)) {
      const offline = known.electorate.filter((peer) => !online.has(peer))
      problems.push({ owner, name, problem: 'no-quorum', voters: known.electorate.length, offline })
    }
  }
  const suspects = [...siblings.names].filter(lacksQuorum)
  while (suspects.length > 0 && problems.length < READS_MAX)
    await Promise.all(suspects.splice(0, READS_MAX).map(check))
  return problems
}
