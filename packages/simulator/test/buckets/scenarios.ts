// limit: 120 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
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

for (const [name, scenario] of Object.entries({ ...SCENARIOS, ...RECOVERY_SCENARIOS })) {
  scenarios(name, async () => {
    const [first, last] = seedsOr(name in RECOVERY_SCENARIOS ? 5 : 2)
    for (let seed = first; seed <= last; seed++) assert.is(await scenario(seed), undefined, `seed ${seed}`)
  })
}

scenarios.run()
