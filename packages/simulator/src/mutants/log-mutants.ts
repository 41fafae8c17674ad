/** Mutants of the bucket log. Each is found by the first seed that it runs. */
import {
  batchAcrossLogs,
  deposedLogLeader,
  entryOnLeaderAlone,
  entryOnOneMember,
  interruptedPipeline,
  longCut,
  refChangedByOthers,
  refusalInPipeline,
  slowFolds,
  supersededOpening,
  wipedIdleMember
} from '../buckets/log-scenarios.ts'

export const LOG_EXPERIMENTS = {
  batchAcrossLogs,
  deposedLogLeader,
  entryOnLeaderAlone,
  entryOnOneMember,
  interruptedPipeline,
  longCut,
  refusalInPipeline,
  wipedIdleMember,
  refChangedByOthers,
  slowFolds,
  supersededOpening
}

export const LOG_MUTANTS = [
  {
    name: 'the leader of a log answers reads without a quorum',
    experiment: 'deposedLogLeader',
    file: 'core/src/buckets/log/calls.ts',
    find: 'if (quorum <= 0) return true',
    put: 'if (quorum <= 1) return true'
  },
  {
    name: 'an entry is acknowledged by the leader alone',
    experiment: 'deposedLogLeader',
    seed: 3,
    file: 'core/src/buckets/log/leader.ts',
    find: 'copies >= leader.header.quorum',
    put: 'copies >= 1'
  },
  {
    name: 'a seal does not stop a replica',
    experiment: 'deposedLogLeader',
    seed: 2,
    file: 'core/src/buckets/log/replicas.ts',
    find: 'if (replica !== undefined) seal(replica)',
    put: ''
  },
  {
    name: 'a restart unseals a replica',
    experiment: 'deposedLogLeader',
    seed: 4,
    file: 'core/src/buckets/log/replicas.ts',
    find: 'isSealed: true,\n      durable: undefined,',
    put: 'isSealed: false, durable: lastIndex(stored),'
  },
  {
    name: 'a log is closed from too few replicas',
    experiment: 'entryOnOneMember',
    file: 'core/src/buckets/log/closing.ts',
    find: '.length > members.length - quorum',
    put: '.length >= members.length - quorum'
  },
  {
    name: 'a replica counts although its node has lost state',
    experiment: 'entryOnOneMember',
    seed: 2,
    file: 'core/src/buckets/log/replicas.ts',
    find: ' && replica?.lineage === view.lineage()',
    put: ''
  },
  {
    name: 'a log answers reads before its opening is final',
    experiment: 'supersededOpening',
    file: 'core/src/buckets/log/bucket-log.ts',
    find: 'yield* afterTransition(state, request.name)',
    put: 'return pageOf(state.ports.changes, { folded: 0, entries: [] }, 0)'
  },
  {
    name: 'a closing forgets the deduplication table of the entries',
    experiment: 'batchAcrossLogs',
    file: 'core/src/buckets/log/closing.ts',
    find: 'withoutFields(metadataAfter(ref.metadata, entries),',
    put: 'withoutFields(ref.metadata,'
  },
  {
    name: 'a checkpoint forgets the deduplication table of the entries',
    experiment: 'batchAcrossLogs',
    seed: 2,
    file: 'core/src/buckets/log/checkpoints.ts',
    find: 'withFields(metadataAfter(from.metadata, entries),',
    put: 'withFields(from.metadata,'
  },
  {
    name: "a client's tree is installed below an open log",
    experiment: 'refChangedByOthers',
    file: 'core/src/buckets/log/bucket-log.ts',
    find: 'readClosed: (name) => close(state, name)',
    put: 'readClosed: (name) => ports.register.read(name)'
  },
  {
    name: 'an entry ignores the horizon of the checkpoint in flight',
    experiment: 'slowFolds',
    file: 'core/src/buckets/log/commits.ts',
    find: 'withFields(record.metadata, { log: header })',
    put: '{ ...record.metadata }'
  },
  {
    name: 'a checkpoint drops the entries that were appended meanwhile',
    experiment: 'slowFolds',
    file: 'core/src/buckets/log/checkpoints.ts',
    find: 'leader.entries.slice(entries.length)',
    put: '[]'
  },
  {
    name: 'a member releases a payload that a holder lacks',
    experiment: 'longCut',
    file: 'core/src/buckets/log/leader.ts',
    find: ' && lacking.size === 0',
    put: ''
  },
  {
    name: 'a seal returns an entry whose payloads are not durable',
    experiment: 'entryOnLeaderAlone',
    file: 'core/src/buckets/log/replicas.ts',
    find: ' - Number(isTorn)',
    put: ''
  },
  {
    name: 'a closing relies on the payloads of an uncommitted entry',
    experiment: 'entryOnLeaderAlone',
    seed: 2,
    file: 'core/src/buckets/log/closing.ts',
    find: 'entries.length - onQuorum',
    put: '0'
  },
  {
    name: 'a refusal does not wait for the entries before it',
    experiment: 'refusalInPipeline',
    file: 'core/src/buckets/log/commits.ts',
    find: 'isCommitted(leader, index)',
    put: 'isCommitted(leader, needsCommit ? index : 0)'
  },
  {
    name: 'deduplication forgets a batch when the next of its pipeline commits',
    experiment: 'interruptedPipeline',
    seed: 7,
    file: 'core/src/buckets/dedup.ts',
    find: 'at(serial - 1 - i)',
    put: 'undefined'
  },
  {
    name: 'an idle log stays open although a member has lost its replica',
    experiment: 'wipedIdleMember',
    file: 'core/src/buckets/log/maintenance.ts',
    find: 'if (hasRestarted)',
    put: 'if (false)'
  }
] as const
