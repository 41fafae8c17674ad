/**
 * The walk of a person's locked states in a mark. It follows that of their names, and trusts nothing that
 * those records say, because a thief may have written them.
 */
import { CairnError, type MarkGap, withhold } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'
import type { MarkScope } from './mark-scopes.ts'
import { type Findings, findBelow, type MarkWalk, obstacleAmong, type ScopeResult } from './mark-walk.ts'

/**
 * Keeps the blocks of locked backup states from being deleted, even if no name retains them any more. If a
 * folder of such a state cannot be read, it adds a gap to the result, so that the blocks below it stay too.
 * @param isShort the node is short of space, so the gap of a name holds back only that name's blocks
 */
export async function withholdLockedBlocks(
  walk: MarkWalk,
  scope: MarkScope,
  { result, isShort, nameOf }: { result: ScopeResult; isShort: boolean } & Pick<Shell, 'nameOf'>
): Promise<void> {
  const locks = scope.locks()
  const [first] = locks
  if (first === undefined) return
  // The walk of the names has usually visited the same trees. That suffices if each of their folders was
  // read, or else stops all deletion.
  if (isShort || result.hasExcusedFolders) walk.generation++
  const owner = nameOf(first.owner)
  const addGap = (problem: string, isAsleep: boolean): void => {
    const claims = [...scope.candidates.values()].flatMap((candidate) => candidate.claims)
    const claimants = [...new Set(claims.map(({ claimant }) => claimant))]
    const gap: MarkGap = { reason: `a locked backup of ${owner} ${problem}`, claimants, isLimited: false }
    result.gaps.push({ ...gap, isAsleep })
  }
  let findings: Findings
  try {
    findings = await findBelow(walk, scope, [['current', locks.map(({ root }) => root)]])
  } catch (error) {
    if (walk.signal.aborted || !CairnError.is(error)) throw error
    addGap(`could not be read: ${error.message}`, false)
    result.hidden = undefined
    return
  }
  for (const candidate of findings.reached) withhold(candidate, 'doubtful')
  if (findings.reached.size > 0)
    result.doubt ??= `they belong to a locked backup of ${owner}. Each lock ends 14 days after the removal`
  const obstacle = findings.unreadable.length > 0 ? await obstacleAmong(walk, findings.unreadable) : undefined
  if (obstacle === undefined) return
  addGap(obstacle.problem, obstacle.isAsleep)
  for (const { cid } of findings.unreadable) result.hidden?.push(cid)
}
