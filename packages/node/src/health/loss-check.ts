/**
 * The part of the verdict that a survey cannot give, because it counts blocks through their copies: whether
 * a retained block has none. `core/src/safety/walks.ts` has the rules. In a private network one node walks,
 * and the others ask it for the result.
 */
import {
  isVerified,
  LISTING_KEYS,
  list,
  needsWalkNow,
  optional,
  type PeerId,
  struct,
  text,
  varint,
  type WalkOutlook,
  walkAgeMs,
  withVerified
} from '@cairn/core'
import type { NameProblem, Safety } from '../api/node.ts'
import { namesOf } from '../shell/peer-names.ts'
import { queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { LossMarker } from './loss-marker.ts'
import { expiredText, type LostName, lostNameCodec, lostNameOf, lostText, problemOf } from './loss-text.ts'
import {
  isReportedDamage,
  type LossSurvey,
  type LossTokenDeps,
  recoverableOwners,
  surveyLosses,
  tokenCodec
} from './loss-token.ts'
import { PROBLEMS_MAX } from './name-status.ts'
import { WAIT_MS, type Walker, type WalkResult, walkerOf } from './walker.ts'

type LossCheckDeps = LossTokenDeps & Pick<Shell, 'network' | 'refs'>

const GAP_CHARS_MAX = 500
const resultCodec = struct({
  lost: list(lostNameCodec, PROBLEMS_MAX),
  lostBlocks: varint,
  gap: optional(text(4 * GAP_CHARS_MAX))
})
const WALK = {
  subject: 'walk-result',
  request: tokenCodec,
  response: struct({ result: optional(resultCodec) }),
  workMs: WAIT_MS
}

const INTACT: WalkResult = { lost: [], lostBlocks: 0, gap: undefined }

/** Corrects the verdict of a survey. Names whose loss a recovery has recorded come back as `nameProblems`. */
export type LossCheck = (counted: Safety, outlook: Omit<WalkOutlook, 'isLossLikely'>) => Promise<Safety>

export function createLossCheck(shell: LossCheckDeps, walker: Walker, marker: LossMarker): LossCheck {
  const { losses } = shell
  if (shell.claimer.shared) {
    serveQuery(shell, WALK, async (token) => {
      const result = await walker.resultAt(token)
      const gap = result?.gap?.slice(0, GAP_CHARS_MAX)
      return { result: result && { ...result, lost: result.lost.slice(0, PROBLEMS_MAX), gap } }
    })
  }
  const walkResult = async (survey: LossSurvey, token: string): Promise<WalkResult | undefined> => {
    const node = walkerOf(shell, survey)
    if (node === shell.id) return await walker.resultAt(token)
    return (await queryNodes(shell, WALK, token, [node])).answers.get(node)?.result
  }
  /** The last result that this node has seen. */
  let previous = INTACT
  /** Whether a walk has found the flagged names complete, as after their data was stored again. */
  let areFlagsOutdated = false
  /** What is known to be lost stays reported until a walk has ended. */
  const meanwhile = async (counted: Safety, hasDamageFlags: boolean, gap?: string): Promise<Safety> => {
    const flagged = hasDamageFlags && !areFlagsOutdated ? await flaggedNames(shell) : []
    const isUnflagged = (one: LostName) =>
      !flagged.some(({ owner, name }) => owner === one.owner && name === one.name)
    const lost = [...flagged, ...previous.lost.filter(isUnflagged)]
    return lost.length > 0 ? withLosses(shell, counted, { ...previous, lost }) : unchecked(counted, gap)
  }
  return async (counted, outlook) => {
    const markerVersion = await marker.current()
    const survey = await surveyLosses(shell)
    const { token, silent } = survey
    const reports = [...survey.reports.values()]
    const hasDamageFlags = reports.some(({ hasDamagedNames }) => hasDamagedNames)
    losses.recordWalk(walkAgeMs(reports))
    if (token === undefined)
      return await meanwhile(counted, hasDamageFlags, `no answer from ${namesOf(shell, silent)}`)
    const isKnown = isVerified(token, reports)
    if (
      !isKnown &&
      !needsWalkNow({ ...outlook, isLossLikely: hasDamageFlags || markerVersion !== undefined })
    )
      return counted
    const result = isKnown ? INTACT : await walkResult(survey, token)
    if (result === undefined) return await meanwhile(counted, hasDamageFlags)
    previous = result
    if (result.gap === undefined)
      areFlagsOutdated = hasDamageFlags && !result.lost.some(({ isFlagged }) => isFlagged)
    if (result.lost.length > 0) {
      await marker.confirm()
      return withLosses(shell, counted, result)
    }
    if (result.gap !== undefined) return await meanwhile(counted, hasDamageFlags, result.gap)
    losses.verifiedTokens = withVerified(losses.verifiedTokens, token)
    await marker.clear(markerVersion)
    return counted
  }
}

async function flaggedNames(shell: LossCheckDeps): Promise<LostName[]> {
  const listDamaged = (owner: PeerId) => shell.refs.list(owner, { keys: [LISTING_KEYS.damaged] })
  const all = (await Promise.all(recoverableOwners(shell).map(listDamaged))).flat()
  return all.filter(isReportedDamage).map((ref) => lostNameOf(ref, 'current'))
}

/** Like a silent node, an unfinished check counts as `under-replicated`, which raises no alert. */
function unchecked(counted: Safety, gap?: string): Safety {
  if (counted.verdict !== 'healthy') return counted
  const reason =
    `checking all names and pins${gap === undefined ? '' : ` (${gap})`}, because a node or disk may have ` +
    `taken the last copy of some blocks; otherwise, ${counted.reason}`
  return { ...counted, verdict: 'under-replicated', reason }
}

function withLosses(shell: LossCheckDeps, counted: Safety, result: WalkResult): Safety {
  const { claimer, network } = shell
  const { lost, lostBlocks } = result
  const unflagged = lost.filter(({ isFlagged }) => !isFlagged)
  const flagged = lost.filter(({ isFlagged }) => isFlagged).slice(0, PROBLEMS_MAX)
  const nameProblems: NameProblem[] = flagged.map((one) => problemOf(one, claimer.shared))
  const describe = () =>
    network.genesis === undefined ? lostText(unflagged, recoverableOwners(shell)) : expiredText(unflagged)
  const [none = 0, ...others] = counted.byCopies
  return {
    ...counted,
    verdict: 'lost',
    reason: unflagged.length === 0 ? counted.reason : describe(),
    blocks: counted.blocks + lostBlocks,
    byCopies: [none + lostBlocks, ...others],
    lostRoots: [...new Set(lost.flatMap(({ root, isEarlier }) => (isEarlier ? [] : root)))],
    nameProblems
  }
}
