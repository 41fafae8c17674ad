/**
 * Mutants of the shipped node. Each undoes the fix of a fault that lost data or made a status untrue, and
 * random runs must find it. `npm run simulate:nodes -- --teeth` reports how many seeds that takes.
 */
import { DESTRUCTIVE_MUTANTS } from './destructive-mutants.ts'
import type { Mutant } from './mutant.ts'

const COMMIT_CLAIMS = 'node/src/claims/commit-claims.ts'
const MAY_BE_LOST = 'const mayBeLost = '

export const MUTANTS: Readonly<Record<string, Mutant>> = {
  'no-fallbacks': {
    needs: ['night', 'lose-disk'],
    edit: {
      file: 'core/src/refs/rules/fallbacks.ts',
      find: 'base === undefined || (yield* hasCopies(latest, base))',
      put: 'true'
    }
  },
  'skipped-blocks-count-as-replicated': {
    needs: ['dawn'],
    edit: {
      file: 'client/src/upload/state-copies.ts',
      find: 'skips ? copies : undefined',
      put: 'skips && copies ? { ...copies, replicas: tally.wanted } : undefined'
    }
  },
  's3-accepts-one-copy': {
    needs: ['private', 'night'],
    edit: {
      file: 'core/src/transfer/min-copies.ts',
      find: 'Math.min(wanted, replicas, storingNodes)',
      put: '1'
    }
  },
  'healthy-without-a-walk': {
    needs: ['single-copy'],
    edit: { file: 'core/src/safety/walks.ts', find: 'return token === NO_LOSSES ||', put: 'return true ||' }
  },
  'lost-files-are-not-sent-again': {
    needs: ['single-copy'],
    edit: {
      file: 'client/src/names/retained-content.ts',
      find: 'return { ...count, root, wanted,',
      put: 'return { ...count, isMissing: false, root, wanted,'
    }
  },
  'resolving-discards-the-fork': {
    needs: ['split'],
    edit: { file: 'node/src/names/fork-pins.ts', find: 'if (forks.length === 0) return', put: 'return' }
  },
  'a-relay-is-a-holder': {
    needs: ['relay-only'],
    edit: {
      file: 'core/src/placement/holders.ts',
      find: 'isStoring = offersSpace(member)',
      put: 'isStoring = true'
    }
  },
  'a-full-stand-in-fails-the-write': {
    needs: ['large'],
    edit: {
      file: 'core/src/transfer/write-quorum.ts',
      find: "if (block.attempts.get(peer) !== 'full') ",
      put: ''
    }
  },
  'tombstones-expire-before-a-node-returns': {
    needs: ['go-away', 'remove'],
    edit: { file: 'core/src/gc/tombstones.ts', find: 'haveAllAttended || isFull ?', put: 'true ?' }
  },
  'absent-nodes-are-not-dialled': {
    needs: ['cut-line', 'jump'],
    edit: { file: 'core/src/membership/persistence.ts', find: 'remember(state, expired, nowMs)', put: '' }
  },
  'a-clock-of-1970-is-trusted': {
    needs: ['boot-in-1970'],
    edit: {
      file: 'core/src/base/clock.ts',
      find: 'const isBehind = ',
      put: 'return undefined\nconst isBehind = '
    }
  },
  'a-setting-writes-back-the-root': {
    needs: ['set-keep'],
    edit: {
      file: 'cli/src/commands/ref-target.ts',
      find: '// An expired name does not resolve',
      put: 'return { root: await client.content.locate(what, { signal }) } //'
    }
  },
  'no-new-claims-after-a-loss': {
    needs: ['private', 'single-copy'],
    edit: { file: COMMIT_CLAIMS, find: MAY_BE_LOST, put: `${MAY_BE_LOST}!shell.claimer.shared && ` }
  },
  'no-new-claims-after-a-lease': {
    needs: ['outstay-lease'],
    edit: { file: COMMIT_CLAIMS, find: MAY_BE_LOST, put: `${MAY_BE_LOST}shell.claimer.shared && ` }
  },
  'internal-forks-are-not-merged': {
    needs: ['split'],
    edit: {
      file: 'node/src/internal-forks.ts',
      find: "if (type !== 'name' && type !== 'directory') await",
      put: 'if (false) await'
    }
  },
  'a-small-body-is-read-once': {
    needs: ['private', 's3-multipart'],
    edit: {
      file: 'gateway/src/http/request-body.ts',
      find: 'const declared = ',
      put: 'if (req.complete && req.readableLength > 0) return yield req.read()\nconst declared = '
    }
  },
  'a-sleeper-is-replaced': {
    needs: ['sleepers', 'reboot'],
    edit: {
      file: 'core/src/placement/holders.ts',
      find: 'if (online || maySleep.has(id) ? ',
      put: 'if (!online && maySleep.has(id) ? false : online ? '
    }
  },
  'a-sleeper-is-never-gone': {
    needs: ['oversleep'],
    edit: {
      file: 'core/src/sleep/presence.ts',
      find: 'MAX_OFFLINE_MS_MAX) - agoMs',
      put: 'MAX_OFFLINE_MS_MAX)'
    }
  },
  'unconfirmed-copies-count': {
    needs: ['sleepers', 'reboot'],
    edit: {
      file: 'core/src/sleep/census.ts',
      find: 'const present = [...online, ...asleep]',
      put: `const present = [...online,
        ...[...states.values()].flatMap((state) => (state === 'asleep' ? {} : []))]`
    }
  },
  'blocks-are-not-synced': {
    needs: [],
    edit: {
      file: 'store/src/segments/files.ts',
      find: 'promisify(fs.fdatasync)',
      put: 'async () => {}'
    }
  },
  'votes-are-not-synced': {
    needs: ['blackout'],
    edit: { file: 'node/src/home/ref-journal.ts', find: 'await handle.datasync()', put: '' }
  },
  ...DESTRUCTIVE_MUTANTS
}
