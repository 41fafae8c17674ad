/**
 * The mutants that the last episode of a plan must find: false counts of copies, and commands that destroy
 * data.
 */
import type { Mutant } from './mutant.ts'

const IGNORE_RULES = 'backup/src/files/ignore-rules.ts'
const RECORDED_RULES = '[...exclusions, ...files]'
const DELETION_PLAN = 'backup/src/restore/deletion-plan.ts'
const IN_ORIGIN = 'if (disks.isOrigin'
const EARLIER_STATES = 'backup/src/run/earlier-states.ts'
const DIGEST_RECORD = 'blocks/src/digests/record.ts'
const RECORD_READER = 'blocks/src/digests/read-record.ts'

export const DESTRUCTIVE_MUTANTS: Readonly<Record<string, Mutant>> = {
  'a-put-counts-the-copies-of-a-friend': {
    needs: ['put-shared', 'sleepers', 'fall-asleep'],
    edit: {
      file: 'node/src/sleep/copies.ts',
      find: 'claimedAsleep: claimed.filter(isSleeper)',
      put: 'claimedAsleep: nodes.filter(isSleeper)'
    }
  },
  'content-that-returns-stays-garbage': {
    needs: ['friend-asks', 'relay-only'],
    edit: {
      file: 'core/src/sleep/listed-copies.ts',
      find: '!tombstoneOf(claim, tombstones.get(claim.id) ?? [])',
      put: '!unclaimed.has(claim.id)'
    }
  },
  'a-rewrite-drops-copies': {
    needs: ['rewrite', 'count-copies'],
    edit: {
      file: 'backup/src/run/rewrite.ts',
      find: "if (comparison.type !== 'as-well-copied') return comparison",
      put: ''
    }
  },
  'a-rewrite-breaks-the-digests': {
    needs: ['rewrite', 'plain'],
    edit: [
      { file: DIGEST_RECORD, find: "return sums === '' ? '' : ", put: 'return ' },
      { file: RECORD_READER, find: '      if (pending?.sums.length)', put: 'if (pending)' },
      { file: RECORD_READER, find: '\n  if (pending?.sums.length)', put: '\nif (pending)' }
    ]
  },
  'a-state-and-its-replacement-count-twice': {
    needs: ['rewrite', 'count-copies'],
    edit: {
      file: 'backup/src/states/states.ts',
      find: 'one.atMs === original.atMs &&',
      put: 'one === original &&'
    }
  },
  'one-clock-ends-a-lock': {
    needs: ['remove-backup', 'clock-excursion'],
    edit: {
      file: 'core/src/locks/clocks.ts',
      find: 'ages.sort((a, b) => a - b)[1] as number',
      put: 'Math.max(...ages)'
    }
  },
  'a-locked-state-needs-its-pin': {
    needs: ['restore-in-turns'],
    edit: {
      file: 'backup/src/states/states.ts',
      find: ' ?? (await lockedStates(client, signal)).get(name)?.find(matches)',
      put: ''
    }
  },
  'a-state-forgets-its-exclusions': {
    needs: ['exclude videos', 'delete in own'],
    edit: { file: IGNORE_RULES, find: RECORDED_RULES, put: 'files' }
  },
  'a-state-forgets-its-ignore-files': {
    needs: ['ignore', 'delete in own'],
    edit: { file: IGNORE_RULES, find: RECORDED_RULES, put: 'exclusions' }
  },
  'deletions-are-planned-after-the-restore': {
    needs: ['ignore', 'delete in own'],
    edit: {
      file: 'backup/src/restore/download.ts',
      find: '{ comparison, plan }',
      put: `{ comparison, plan: await write({ onUnwritable() {} })
        .then(() => confirmedPlan(context, comparison, options, failed)) }`
    }
  },
  'any-target-is-the-origin': {
    needs: ['delete in parent'],
    edit: { file: DELETION_PLAN, find: IN_ORIGIN, put: `${IN_ORIGIN} || part.length === 0` }
  },
  'any-target-is-the-origin-of-a-part': {
    needs: ['delete in above part'],
    edit: { file: DELETION_PLAN, find: IN_ORIGIN, put: `${IN_ORIGIN} || part.length > 0` }
  },
  'a-state-covers-a-new-disk': {
    needs: ['plug-in', 'delete in own'],
    edit: {
      file: 'backup/src/restore/extra-entries.ts',
      find: 'disks.isCovered({ path, stats }) && ',
      put: ''
    }
  },
  'an-incomplete-state-counts-as-complete': {
    needs: ['mount', 'unmount'],
    edit: { file: EARLIER_STATES, find: 'description?.hasLastVersions === true', put: 'true' }
  },
  'only-the-last-incomplete-states-are-known': {
    needs: ['mount', 'unmount'],
    edit: {
      file: EARLIER_STATES,
      find: 'of candidates(states, partial)',
      put: 'of candidates(states, partial).slice(0, 3)'
    }
  }
}
