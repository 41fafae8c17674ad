/**
 * The walk of all names, pins and trash entries behind `status`. It reports blocks that no online node has.
 * Unlike the full check it scans no store, works in any network, and needs no answer from an offline node.
 *
 * The trees of a page of names are first walked together. Only if that misses a block is each name
 * walked by itself.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { Retention } from '@cairn/core'
import { pauseAfter } from '../base/duty-cycle.ts'
import { createBlockScan } from '../blocks/block-scan.ts'
import { rootsOf } from '../claims/trees.ts'
import type { WalkOptions, WalkResult } from '../health/walker.ts'
import { withScratchSet } from '../home/scratch.ts'
import { listOwnRecords, type OwnRecordsDeps } from '../names/own-refs.ts'
import { ownKeyIds } from '../shell/own-keys.ts'
import { namesOf } from '../shell/peer-names.ts'
import { privatePeers } from '../shell/queries.ts'
import { CURRENT_KEYS } from '../shell/ref-pages.ts'
import type { Shell } from '../shell/shell.ts'
import { checkLockedStates, concernsLocks } from './lock-check.ts'
import { checkName, type NameCheckDeps, scopeOf, type Walk } from './name-check.ts'

export type NameWalkDeps = NameCheckDeps & OwnRecordsDeps & Pick<Shell, 'home' | 'locks'>

/** The background walk pauses after this much work, ms. */
const WORK_MS = 100

export function findLosses(shell: NameWalkDeps, options: WalkOptions): Promise<WalkResult> {
  return walkOwnNames(shell, options, [CURRENT_KEYS], async (walk, listed) => {
    const names = listed.filter(({ kind }) => kind !== 'claim-group')
    // A name with accepted losses is known to lack blocks, which is no reason to walk each of the others.
    const { damaged = [], sound = [] } = Object.groupBy(names, ({ damage }) =>
      damage === 'accepted' ? 'damaged' : 'sound'
    )
    const isAnyMissing = await walkTogether(walk, sound)
    for (const { record } of isAnyMissing ? names : damaged) await checkName(walk, record)
  })
}

/** Looks up the blocks of all these names in full batches. Returns true if one of them is missing. */
export async function walkTogether(walk: Walk, names: readonly Retention[]): Promise<boolean> {
  const roots = names.flatMap(({ record }) => rootsOf(record))
  let isAnyMissing = false
  for await (const blocks of walk.scan.blocksBelow(roots, scopeOf(walk.shell, walk.generation, [])))
    isAnyMissing ||= blocks.some(({ held }) => !held)
  if (isAnyMissing) walk.generation++
  return isAnyMissing
}

/**
 * Lists the user's names, and has `visit` check each page.
 * @param passes the listing keys of each pass over the records
 */
export function walkOwnNames(
  shell: NameWalkDeps,
  { signal, isBackground, needsAllNames = false }: WalkOptions,
  passes: readonly (readonly string[])[],
  visit: (walk: Walk, names: readonly Retention[], keys: readonly string[]) => Promise<void>
): Promise<WalkResult> {
  return withScratchSet(shell.home.path, async (set) => {
    const listers = shell.claimer.shared ? [shell.id, ...privatePeers(shell)] : []
    const result: WalkResult = { lost: [], lostBlocks: 0, gap: undefined }
    const onGap = (reason: string): void => {
      result.gap ??= reason
    }
    const options = { signal, onGap, ...(isBackground && { pause: dutyCycle(signal) }) }
    const scan = createBlockScan(shell, set, options)
    const uncachedScan = createBlockScan({ ...shell, reads: shell.reads.uncached }, set, options)
    const walk = { shell, set, scan, uncachedScan, result, generation: 0 }
    const lockedRoots = new Set(shell.locks.of(ownKeyIds(shell)).map(({ root }) => `${root}`))
    const lockRecords: Retention[] = []
    for (const keys of passes) {
      for await (const { names, responders, unfolded } of listOwnRecords(shell, { keys, signal })) {
        const silent = listers.filter((id) => !responders.includes(id))
        const gap =
          silent.length > 0 ? `the names on ${namesOf(shell, silent)} could not be listed` : unfolded[0]
        result.gap ??= gap
        if (needsAllNames && gap !== undefined) return result
        await visit(walk, names, keys)
        if (lockedRoots.size > 0)
          lockRecords.push(...names.filter((name) => concernsLocks(name, lockedRoots)))
      }
    }
    await checkLockedStates(walk, shell.locks, lockRecords)
    return result
  })
}

function dutyCycle(signal: AbortSignal): () => Promise<void> {
  let resumedMs = performance.now()
  return async () => {
    const workedMs = performance.now() - resumedMs
    if (workedMs < WORK_MS) return
    await wait(pauseAfter(workedMs), undefined, { signal })
    resumedMs = performance.now()
  }
}
