/** Mutants that the bucket simulation must find. Most are faults that Cairn once had. */
import { playBuckets } from '../buckets/chaos.ts'
import {
  delayedBatch,
  fullCluster,
  isolatedLeader,
  leaderWithoutQuorum,
  lostQuorum,
  minorityBucket,
  oneCutLink,
  pausedLeader,
  twoNodesLost,
  votersLeave
} from '../buckets/scenarios.ts'

export const BUCKET_EXPERIMENTS = {
  buckets: async (seed: number) => (await playBuckets(seed)).broken,
  delayedBatch,
  fullCluster,
  isolatedLeader,
  leaderWithoutQuorum,
  lostQuorum,
  minorityBucket,
  oneCutLink,
  pausedLeader,
  twoNodesLost,
  votersLeave
}

export const BUCKET_MUTANTS = [
  {
    name: 'a minority decides that a bucket does not exist',
    experiment: 'minorityBucket',
    file: 'core/src/refs/rules/directory.ts',
    find: 'group.filter(isCounted).length >= majorityOf(group)',
    put: 'group.filter(isCounted).length >= 1'
  },
  {
    name: 'a batch that deduplication has forgotten counts as new',
    experiment: 'delayedBatch',
    file: 'core/src/buckets/dedup.ts',
    find: 'base.sequence >= floor && ',
    put: ''
  },
  {
    name: "a deposed leader's batches are not fenced",
    experiment: 'pausedLeader',
    file: 'core/src/buckets/dedup.ts',
    find: "if (serial < oldestSerial(last)) return { type: 'expired' }",
    put: ''
  },
  {
    name: 'a resent batch that changes nothing is not recorded',
    experiment: 'delayedBatch',
    seed: 2,
    file: 'core/src/buckets/commit.ts',
    find: ' || hasCopies',
    put: ''
  },
  {
    name: 'a refusal is decided on a cached version',
    experiment: 'isolatedLeader',
    file: 'core/src/buckets/commit.ts',
    find: 'isCached ? undefined : repliesAt(ref)',
    put: 'repliesAt(ref)'
  },
  {
    name: 'a full cluster refuses deletes',
    experiment: 'fullCluster',
    file: 'core/src/buckets/compare-and-swap.ts',
    find: "error.code === 'FULL' && loop.freesSpace()",
    put: 'false'
  },
  {
    name: 'a bucket has only N voters',
    experiment: 'twoNodesLost',
    file: 'core/src/refs/configuration.ts',
    find: 'Math.min(max, 2 * replicas - 1)',
    put: 'Math.min(max, replicas)'
  },
  {
    name: 'a commit waits for every holder that gossip calls alive',
    experiment: 'oneCutLink',
    file: 'core/src/transfer/write.ts',
    find: 'put.graceUntilMs = Math.min(put.graceUntilMs, nowMs + GRACE_MS)',
    put: ''
  },
  {
    name: 'a sender waits for a leader that it cannot reach',
    experiment: 'oneCutLink',
    file: 'core/src/buckets/forwarding.ts',
    find: "if (state !== 'reachable') end('silent')",
    put: "if (state !== 'reachable') return"
  },
  {
    name: 'a leader without a quorum is not overruled',
    experiment: 'leaderWithoutQuorum',
    file: 'core/src/buckets/leader.ts',
    find: 'return view.hasQuorum(name)',
    put: 'return false'
  },
  {
    name: 'a write is proposed although the quorum is known to be lost',
    experiment: 'lostQuorum',
    file: 'core/src/buckets/leader.ts',
    find: 'view.hasQuorum(name) && ',
    put: ''
  },
  {
    name: 'a leaving voter counts others that leave too',
    experiment: 'votersLeave',
    file: 'core/src/safety/vote-handover.ts',
    find: 'peer !== self && isOnline(peer) && staying.includes(peer)',
    put: 'peer !== self'
  }
] as const
