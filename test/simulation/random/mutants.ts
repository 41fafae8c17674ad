/**
 * Mutants of the shipped node. Each undoes the fix of a fault that lost data or made a status untrue, and
 * random runs must find it. `npm run simulate:nodes -- --teeth` reports how many seeds that takes.
 */
import type { Edit } from '../machine/bundle.ts'

const COMMIT_CLAIMS = 'node/src/claims/commit-claims.ts'
const MAY_BE_LOST = 'const mayBeLost = '

export const MUTANTS: Readonly<Record<string, readonly Edit[]>> = {
  'no-fallbacks': [
    {
      file: 'core/src/refs/rules/fallbacks.ts',
      find: 'base === undefined || (yield* hasCopies(latest, base))',
      put: 'true'
    }
  ],
  'skipped-blocks-count-as-replicated': [
    {
      file: 'client/src/upload/state-copies.ts',
      find: 'skips ? (counted?.replicas ?? 0) : tally.wanted',
      put: 'tally.wanted'
    }
  ],
  's3-accepts-one-copy': [
    { file: 'core/src/transfer/min-copies.ts', find: 'Math.min(wanted, replicas, storingNodes)', put: '1' }
  ],
  'healthy-without-a-walk': [
    { file: 'core/src/safety/walks.ts', find: 'return token === NO_LOSSES ||', put: 'return true ||' }
  ],
  'lost-files-are-not-sent-again': [
    {
      file: 'client/src/names/retained-content.ts',
      find: 'return { ...count, root, wanted,',
      put: 'return { ...count, isMissing: false, root, wanted,'
    }
  ],
  'resolving-discards-the-fork': [
    { file: 'node/src/names/fork-pins.ts', find: 'if (forks.length === 0) return', put: 'return' }
  ],
  'a-relay-is-a-holder': [
    {
      file: 'core/src/placement/holders.ts',
      find: 'isStoring = offersSpace(member)',
      put: 'isStoring = true'
    }
  ],
  'a-full-stand-in-fails-the-write': [
    { file: 'core/src/transfer/write-quorum.ts', find: "if (block.attempts.get(peer) !== 'full') ", put: '' }
  ],
  'tombstones-expire-before-a-node-returns': [
    { file: 'core/src/gc/tombstones.ts', find: 'haveAllAttended || isFull ?', put: 'true ?' }
  ],
  'absent-nodes-are-not-dialled': [
    { file: 'core/src/membership/persistence.ts', find: 'remember(state, expired, nowMs)', put: '' }
  ],
  'a-clock-of-1970-is-trusted': [
    { file: 'core/src/base/clock.ts', find: 'const isBehind = ', put: 'return undefined\nconst isBehind = ' }
  ],
  'a-setting-writes-back-the-root': [
    {
      file: 'cli/src/commands/ref-target.ts',
      find: '// Resolution prefers a shorter name',
      put: 'return { root: await client.locate(what, { signal }) } //'
    }
  ],
  'no-new-claims-after-a-loss': [
    { file: COMMIT_CLAIMS, find: MAY_BE_LOST, put: `${MAY_BE_LOST}!shell().claimer.shared && ` }
  ],
  'no-new-claims-after-a-lease': [
    { file: COMMIT_CLAIMS, find: MAY_BE_LOST, put: `${MAY_BE_LOST}shell().claimer.shared && ` }
  ],
  'internal-forks-are-not-merged': [
    { file: 'node/src/internal-forks.ts', find: 'if (kind !== undefined) await', put: 'if (false) await' }
  ],
  'votes-are-not-synced': [{ file: 'node/src/home/ref-journal.ts', find: 'await handle.datasync()', put: '' }]
}
