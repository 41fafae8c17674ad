/** Faults of this node that a survey of the network cannot see, and that change its verdict. */

import type { DiskStatus } from '@cairn/blocks'
import type { CairnError } from '@cairn/core'
import type { Safety } from '../api/node.ts'

export interface LocalFacts {
  /** Listed nodes, and those of them that are online. Both include this one. */
  members: number
  alive: number
  disks: readonly Pick<DiskStatus, 'path' | 'state'>[]
  /** The last refusal by a node that reported this one as expelled. */
  expulsion: CairnError | undefined
}

export function withLocalFaults(safety: Safety, { members, alive, disks, expulsion }: LocalFacts): Safety {
  if (safety.verdict === 'lost') return safety
  // The refusal is unproven, so it counts only while no node admits this one. Recovery would be wrong advice.
  if (expulsion !== undefined && alive === 1)
    return {
      ...safety,
      verdict: 'at-risk',
      reason: `${expulsion.message}; ${expulsion.hint}`,
      nameProblems: []
    }
  // A block is counted through its copies, so one whose only copy is offline does not show as missing.
  const offline = disks.filter(({ state }) => state === 'missing' || state === 'failed')
  if (offline.length === 0 || (safety.wanted > 1 && members > 1)) return safety
  const paths = offline.map(({ path }) => path).join(', ')
  const reason = `the blocks on ${paths} are offline and have no other copy; check with cairn status NAME`
  return { ...safety, verdict: 'at-risk', reason }
}
