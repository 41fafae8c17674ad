/**
 * The consistency check: the walk of the mark and a sweep, on demand, for each name by itself and for the
 * claims on all nodes. Writes continue meanwhile, so each half confirms its suspects before it reports them.
 */
import type { FsckReport } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import type { FsckOptions } from '../api/node.ts'
import { withScratchSet } from '../home/scratch.ts'
import type { Check } from './check.ts'
import { type CheckBlocksDeps, checkBlocks } from './check-blocks.ts'
import { type CheckClaimsDeps, checkClaims } from './check-claims.ts'
import { type ClusterDeps, clusterOf } from './cluster.ts'
import { createTally } from './report.ts'
import { hasFsck } from './rpc.ts'

export type FsckDeps = ClusterDeps & CheckBlocksDeps & CheckClaimsDeps

export function createFsck(shell: FsckDeps): (options?: FsckOptions) => Promise<FsckReport> {
  let isRunning = false
  return async (options = {}) => {
    shell.usable()
    if (!hasFsck(shell)) {
      throw new CairnError(
        'BAD_REQUEST',
        'fsck needs a private network or one of friends: strangers do not list their claims',
        {
          hint: 'cairn status shows the replication of this network'
        }
      )
    }
    if (isRunning)
      throw new CairnError('BUSY', 'fsck is already running on this node', { hint: 'wait for it' })
    isRunning = true
    try {
      return await withScratchSet(shell.home.path, (set) => run(shell, set, options))
    } finally {
      isRunning = false
    }
  }
}

async function run(shell: FsckDeps, set: ScratchSet, options: FsckOptions): Promise<FsckReport> {
  const { repair = false, signal = new AbortController().signal, onProgress } = options
  const blocks = { walk: 0, scan: 0, compare: 0 }
  const check: Check<FsckDeps> = {
    shell,
    cluster: clusterOf(shell),
    set,
    tally: createTally(),
    signal,
    isRepairing: repair,
    generations: new Map(),
    progress(phase, more) {
      signal.throwIfAborted()
      shell.usable()
      blocks[phase] += more
      onProgress?.({ phase, blocks: blocks[phase] })
    }
  }
  const { cluster, tally } = check
  // Missing claims are made first, because a leaked claim may be all that protects a retained block.
  await checkBlocks(check)
  await checkClaims(check)
  return tally.report(cluster.gaps())
}
