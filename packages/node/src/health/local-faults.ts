/** Faults of this node that a survey of the network cannot see, and that change its verdict. */

import type { DiskStatus } from '@cairn/blocks'
import type { CairnError } from '@cairn/core'
import type { Safety } from '../api/node.ts'

export interface LocalState {
  /** Listed nodes, including this one. */
  members: number
  disks: readonly Pick<DiskStatus, 'path' | 'state'>[]
  /** Why the other nodes refuse this one, if they do. */
  exclusion: CairnError | undefined
  /** The nodes that a revocation has locked out, with the remedy. */
  lockout: string | undefined
}

export function withLocalFaults(safety: Safety, local: LocalState): Safety {
  const { exclusion, lockout } = local
  if (exclusion !== undefined) {
    // The other nodes are running, so the advice for lost quorums would be wrong.
    const verdict = safety.verdict === 'lost' ? 'lost' : 'at-risk'
    const reason = `${exclusion.message}; ${exclusion.shellHint}`
    return { ...safety, verdict, reason, nameProblems: [], areBlocksHealthy: undefined }
  }
  const result = withOfflineDisks(safety, local)
  return lockout === undefined ? result : { ...result, reason: `${result.reason}; ${lockout}` }
}

export function offlineDisks(disks: LocalState['disks']): LocalState['disks'] {
  return disks.filter(({ state }) => state === 'missing' || state === 'failed')
}

/** A block is counted through its copies, so one whose only copy is offline does not show as missing. */
export function disksWithOnlyCopies(
  wanted: number,
  { members, disks }: Pick<LocalState, 'members' | 'disks'>
) {
  return wanted > 1 && members > 1 ? [] : offlineDisks(disks)
}

function withOfflineDisks(safety: Safety, local: LocalState): Safety {
  const offline = disksWithOnlyCopies(safety.wanted, local)
  if (safety.verdict === 'lost' || offline.length === 0) return safety
  const paths = offline.map(({ path }) => path).join(', ')
  const reason = `the blocks on ${paths} are offline and have no other copy; check with cairn status NAME`
  return { ...safety, verdict: 'at-risk', reason, areBlocksHealthy: undefined }
}
