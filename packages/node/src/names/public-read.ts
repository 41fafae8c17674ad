/** Reads of a name for API callers. "No such name" is only answered when a quorum confirms it. */

import { isPeerOnline } from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import { parseCid } from '../claims/trees.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'
import { checkInReach, type SiblingNamesDeps } from './siblings.ts'

/**
 * A plain read that finds no name of the network while nodes are offline is repeated as a quorum read. Pins,
 * whose names begin with their CID, need no quorum.
 * @throws CairnError TOO_FEW_REPLICAS if the name may exist on the offline nodes
 */
export async function readConfirmingAbsence(
  shell: SiblingNamesDeps & Pick<Shell, 'claimer' | 'siblings'>,
  ref: RefName,
  options: { latest?: boolean } = {}
): Promise<RefView | undefined> {
  const { refs, core, claimer, siblings } = shell
  const found = await refs.get(ref, options)
  if (found === undefined) await checkInReach(shell, siblings, ref)
  if (found !== undefined || options.latest === true || ref.owner !== claimer.id) return found
  const isPin = parseCid(ref.name.split('~')[0] as string) !== undefined
  const roster = [...(core.refs.roster?.nodes.keys() ?? [])]
  const isAnyOffline = roster.some((id) => !isPeerOnline(core.holders, id))
  return isAnyOffline && !isPin ? await refs.get(ref, { latest: true }) : undefined
}
