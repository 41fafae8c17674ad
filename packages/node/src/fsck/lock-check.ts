/** The part of a walk of all names that covers the user's removed, locked states, which no pin names. */
import type { Retention } from '@cairn/core'
import { addNew } from '../blocks/tree-walk.ts'
import { rootsOf } from '../claims/trees.ts'
import { lostLockOf } from '../health/loss-text.ts'
import { ownKeyIds } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import { LOST, scopeOf, type Walk } from './name-check.ts'

/** Whether `checkLockedStates` needs this record. */
export function concernsLocks({ kind, record }: Retention, lockedRoots: ReadonlySet<string>): boolean {
  return kind === 'pin' ? rootsOf(record).some((root) => lockedRoots.has(`${root}`)) : kind === 'claim-group'
}

/**
 * It skips the folders that the walk has already found complete. It also skips a backup whose losses a
 * recovery has reported, because its advice was to remove those states.
 */
export async function checkLockedStates(
  walk: Walk,
  locks: Shell['locks'],
  names: readonly Retention[]
): Promise<void> {
  const { shell, set, scan, result } = walk
  const locked = locks.of(ownKeyIds(shell))
  if (locked.length === 0) return
  const pinned = new Set(
    names.flatMap(({ kind, record }) => (kind === 'pin' ? rootsOf(record) : [])).map(String)
  )
  const groups = names.filter(({ kind, damage }) => kind === 'claim-group' && damage === 'none')
  for (const { root } of locked) {
    const group = groups.find(({ record }) => locks.isLocked(record.name, root))?.record
    if (group === undefined || pinned.has(`${root}`)) continue
    let isLost = false
    for await (const blocks of scan.blocksBelow([root], scopeOf(shell, walk.generation, []))) {
      const missing = blocks.filter(({ held }) => !held)
      isLost ||= missing.length > 0
      result.lostBlocks += (await addNew(set, missing, ({ key }) => LOST + key)).length
    }
    if (!isLost) continue
    result.lost.push(lostLockOf(group, root))
    walk.generation++
  }
}
