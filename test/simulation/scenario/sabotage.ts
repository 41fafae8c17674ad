/**
 * Edits of the sources that make claims wrong at random, and the edit that removes the defence against them.
 */
import type { Edit } from '../machine/bundle.ts'

/** Every unclaimed block counts as garbage, as up to 0.5.1. */
export const WITHOUT_MARK: Edit = {
  file: 'node/src/fsck/mark-schedule.ts',
  find: '!knowsAllPeers(shell)',
  put: 'true'
}

/**
 * A release also ends the claims on the blocks that the name still retains. The first release of each name on
 * each node always does, and is never dropped, which keeps the runs short.
 */
export function wrongTombstones(probability: number): Edit {
  return {
    file: 'node/src/claims/tombstones.ts',
    find: 'const { kind, id, roots, unfinished = [], except, next } = claims',
    put: `const { kind, id, roots, unfinished = [], next } = claims
      const released = (globalThis.releasedNames ??= new Set())
      const isFirst = roots.length > 0 && claims.except.length > 0 && !released.has(id) && released.add(id)
      claims = { ...claims, isFirst }
      const except = isFirst || Math.random() < ${probability} ? [] : claims.except`
  }
}

/** A commit does not claim the blocks that are stored already, as those of a pinned name are. */
export function droppedClaims(probability: number): Edit {
  return {
    file: 'node/src/claims/commit-claims.ts',
    find: 'const missing = await claimTrees(',
    put: `const missing = Math.random() < ${probability} ? 0 : await claimTrees(`
  }
}

/** A release ends only the claims on the roots. The trees then count as released, so no node repeats it. */
export function droppedReleases(probability: number): Edit {
  return {
    file: 'node/src/claims/tombstones.ts',
    find: 'await runTask(collectTrees(',
    put: `if (Math.random() < ${probability} && !claims.isFirst) {
        const rootKeys = collection.released.splice(0).map(({ key }) => key)
        collection.abandoned = [...(collection.abandoned ?? []), ...rootKeys]
      }
      await runTask(collectTrees(`
  }
}

export const SABOTAGE: readonly Edit[] = [wrongTombstones(0.5), droppedClaims(0.5), droppedReleases(0.5)]
