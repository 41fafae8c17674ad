// limit: 120 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import * as log from '../../src/buckets/log-scenarios.ts'
import * as recovery from '../../src/buckets/recovery-scenarios.ts'
import * as played from '../../src/buckets/scenarios.ts'
import { seedsOr } from '../support/seeds.ts'

const scenarios = suite('bucket scenarios')

const SCENARIOS = {
  'a minority neither denies nor creates a bucket': played.minorityBucket,
  'a delayed batch is not applied after its session was evicted': played.delayedBatch,
  'a paused leader does not undo later writes': played.pausedLeader,
  'a full cluster deletes objects and buckets': played.fullCluster,
  'a bucket survives the loss of two of five nodes': played.twoNodesLost,
  'one cut link delays no write by more than five seconds': played.oneCutLink,
  'without a quorum, queued writes fail within seconds and are not proposed': played.lostQuorum,
  'two of three voters leave at the same moment': played.votersLeave,
  'an isolated leader refuses nothing by its cache': played.isolatedLeader,
  'one of two nodes loses a vote that made a record final': recovery.lossInPair,
  'an outdated cache fails no write': played.outdatedCache,
  'a leader without a quorum is overruled': played.leaderWithoutQuorum
}

/** Their seeds select among four kinds of loss, and the version. */
const RECOVERY_SCENARIOS = {
  'a voter that has lost state serves nothing stale': recovery.restoredVoter,
  'a voter catches up on idle names, so that another can be lost': recovery.lossAfterRestore,
  'a restart costs no quorum while a node is down': recovery.restartInMinimalQuorum,
  'a recovery clears a voter that cannot catch up': recovery.recoveryWithRestoredVoter,
  'a majority that returns after a recovery follows it, and its writes are a fork': recovery.returningMajority
}

/** Each with the number of its variants, which the seed selects. */
const LOG_SCENARIOS = {
  'the deposed leader of a log neither reads nor writes': [log.deposedLogLeader, 4],
  'an entry on a bare quorum survives its leader': [log.entryOnOneMember, 2],
  'an entry on its leader alone is folded only with its payloads': [log.entryOnLeaderAlone, 2],
  'no read returns the write of an opening that is superseded': [log.supersededOpening, 1],
  'a resent batch is not applied in the next log': [log.batchAcrossLogs, 2],
  'sessions that are evicted within a log neither fail nor repeat': [log.sessionsEvictedInLog, 1],
  'a change of the ref by others closes the log first': [log.refChangedByOthers, 2],
  'the voters change under an open log': [log.votersChange, 3],
  'an idle log outlasts a wiped member and then its leader': [log.wipedIdleMember, 1],
  'pipelined batches take effect once although their leader fails': [log.interruptedPipeline, 8],
  'a refusal waits for the entries that caused it': [log.refusalInPipeline, 1],
  'an idle log comes to rest': [log.idleBucket, 4],
  'slow folds lose no entry, and bound the log': [log.slowFolds, 2],
  'a log ends when the disks are full': [log.fullLog, 2],
  'a log outlasts links that are cut for longer than every timeout': [log.longCut, 2],
  'a recovery ends a log that cannot be closed': [log.logRecovery, 2]
} as const

for (const [name, scenario, seeds] of [
  ...Object.entries(SCENARIOS).map(([name, scenario]) => [name, scenario, 2] as const),
  ...Object.entries(RECOVERY_SCENARIOS).map(([name, scenario]) => [name, scenario, 5] as const),
  ['two restored voters block a bucket, which is reported and ends', recovery.twoRestoredVoters, 3] as const,
  ...Object.entries(LOG_SCENARIOS).map(([name, rest]) => [name, ...rest] as const)
]) {
  scenarios(name, async () => {
    const [first, last] = seedsOr(seeds)
    for (let seed = first; seed <= last; seed++) assert.is(await scenario(seed), undefined, `seed ${seed}`)
  })
}

scenarios.run()
