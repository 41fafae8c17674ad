/**
 * Mutants: deliberate bugs that test the invariant checks. Each replaces one piece of source text while a
 * worker thread loads it. No build contains them, and no check knows of them.
 */

import { byzantineGossip } from '../experiments/byzantine-gossip.ts'
import { directoryChurn, divergedRosters } from '../experiments/directory.ts'
import { expulsion } from '../experiments/expulsion.ts'
import { leases } from '../experiments/leases.ts'
import { minorityCreation, splitVote, twoVotersLost } from '../experiments/name-quorums.ts'
import { surviveSwarm } from '../scenario/sybil.ts'
import { BUCKET_EXPERIMENTS, BUCKET_MUTANTS } from './bucket-mutants.ts'
import { COLLECTOR_EXPERIMENTS, COLLECTOR_MUTANTS } from './collector-mutants.ts'
import { LOG_EXPERIMENTS, LOG_MUTANTS } from './log-mutants.ts'
import { RECOVERY_EXPERIMENTS, RECOVERY_MUTANTS } from './recovery-mutants.ts'

export interface Mutant {
  name: string
  /** The file's path below `packages/`. */
  file: string
  /** The text to replace, which must occur exactly once in the file. */
  find: string
  put: string
  /** The seed that last found it, if not 1. It is tried first. */
  seed?: number
  /** The scenario length in minutes, if the bug needs more than the default to do harm. */
  minutes?: number
  /** The experiment that must find it, if random scenarios cannot. */
  experiment?: keyof typeof EXPERIMENTS
}

/** Each runs one seed and returns the violation, if any. */
export const EXPERIMENTS = {
  ...BUCKET_EXPERIMENTS,
  ...LOG_EXPERIMENTS,
  ...COLLECTOR_EXPERIMENTS,
  ...RECOVERY_EXPERIMENTS,
  slander: byzantineGossip,
  leases,
  swarm: surviveSwarm,
  minorityCreation: (seed) => minorityCreation(seed, false),
  divergedRosters,
  directoryChurn,
  expulsion,
  splitVote,
  twoVotersLost
} satisfies Record<string, (seed: number) => string | undefined | Promise<string | undefined>>

const SHELL = 'simulator/src/cluster/bulk.ts'

export const MUTANTS: readonly Mutant[] = [
  ...BUCKET_MUTANTS,
  ...LOG_MUTANTS,
  ...COLLECTOR_MUTANTS,
  ...RECOVERY_MUTANTS,
  {
    name: 'an expelled node stays on the roster',
    experiment: 'expulsion',
    file: 'core/src/admission/roster.ts',
    find: 'if (!members.has(id) && !roster.removed.has(id)) removeFromRoster(roster, id)',
    put: ''
  },
  {
    name: 'an expulsion by an expelled node holds',
    seed: 3,
    experiment: 'expulsion',
    file: 'core/src/admission/merge.ts',
    find: 'valid.some(removesIssuer) || ',
    put: ''
  },
  {
    name: 'a commit is reported before it is final',
    experiment: 'splitVote',
    file: 'core/src/refs/confirmation.ts',
    find: 'if (update.isFinal || isUnanimous(update)) return true',
    put: 'if (update.isDurable) return true'
  },
  {
    name: 'dead nodes leave the roster',
    experiment: 'minorityCreation',
    file: 'core/src/refs/roster.ts',
    find: "if (state === 'left') removeFromRoster",
    put: "if (state === 'left' || state === 'dead') removeFromRoster"
  },
  {
    name: 'the roster decides whether a name exists',
    experiment: 'divergedRosters',
    file: 'core/src/refs/learners.ts',
    find: 'return directoryId === undefined ? undefined : stored.get(directoryId)?.entry.best?.record',
    put: 'return undefined'
  },
  {
    name: 'a new name is not registered',
    experiment: 'directoryChurn',
    file: 'core/src/refs/registration.ts',
    find: '(record.id === directory.id || directoryRecord(table) !== undefined)',
    put: 'record.id === directory.id'
  },
  {
    name: 'new registrars take over without adopting the names',
    experiment: 'directoryChurn',
    file: 'core/src/refs/adoption.ts',
    find: 'if (!needsAdoption(record)) return true',
    put: 'return true'
  },
  {
    name: 'a name has only N voters',
    experiment: 'twoVotersLost',
    file: 'core/src/refs/configuration.ts',
    find: 'Math.min(max, 2 * replicas - 1)',
    put: 'Math.min(max, replicas)'
  },
  {
    name: 'a receipt is sent before the sync',
    seed: 6,
    file: SHELL,
    find: 'afterSync(cluster, to, () => answer(items))',
    put: 'answer(items); afterSync(cluster, to, () => undefined)'
  },
  {
    name: 'written blocks are not verified',
    file: SHELL,
    find: "if (bytes && !isIntact) return 'refused'",
    put: ''
  },
  {
    name: 'repair stores a corrupt replica',
    seed: 9,
    file: SHELL,
    find: "if (!isIntact) return report(key, 'corrupt')",
    put: [
      "if (!isIntact && purpose === 'read') return report(key, 'corrupt')",
      'if (!isIntact) {',
      '  write(diskOf(cluster, node), key, { ...block, claims: sharedClaims(block.claims), corrupt: true })',
      "  return afterSync(cluster, node, () => report(key, 'held'))",
      '}'
    ].join('\n')
  },
  {
    name: 'read blocks are not verified',
    file: SHELL,
    find: "if (!isIntact) return report(key, 'corrupt')",
    put: "if (!isIntact && purpose === 'repair') return report(key, 'corrupt')"
  },
  {
    name: 'the capacity limit is ignored',
    seed: 2,
    file: SHELL,
    find: 'if (!known && !hasCapacity(disk) && !sent.reserve) {',
    put: 'if (!known && disk.limit < 0) {'
  },
  {
    name: 'a replica is promised without verification',
    seed: 48,
    minutes: 60,
    file: 'simulator/src/cluster/trim.ts',
    find: 'if (disk.blocks.get(key)?.corrupt === true) quarantine(cluster, node, key)',
    put: 'continue'
  },
  {
    name: 'a second claim is not stored',
    file: 'simulator/src/cluster/disk.ts',
    find: 'mergeClaims(known?.claims ?? disk.collected.get(key) ?? [], claims)',
    put: '(known?.claims ?? [...claims])'
  },
  {
    name: 'accusations are not refuted',
    file: 'core/src/membership/gossip.ts',
    find: 'announce(state, { ...own, incarnation: rumour.incarnation + 1 }, nowMs)',
    put: ''
  },
  {
    name: 'suspicions never time out',
    seed: 4,
    file: 'core/src/membership/swim.ts',
    find: 'if (dueMs <= nowMs) declareDead(state, { id, incarnation }, nowMs)\n    else',
    put: 'if (dueMs > nowMs)'
  },
  {
    name: 'nodes started across a partition never connect',
    seed: 14,
    file: 'core/src/membership/join.ts',
    find: 'if (joined && candidate.peer === undefined && isKnown(state, candidate.addresses)) continue',
    put: 'if (joined) continue'
  },
  {
    name: 'a dead member keeps its places for ever',
    seed: 4,
    file: 'core/src/placement/holders.ts',
    find: 'if (nowMs < holders.circuitBreaker.untilMs) return',
    put: 'if (nowMs >= 0) return'
  },
  {
    name: 'a holder with free space never repairs',
    file: 'core/src/placement/holders.ts',
    find: 'return own?.online === true && !own.full &&',
    put: 'return own?.online === false &&'
  },
  {
    name: 'a leaving member keeps its places',
    file: 'core/src/placement/holders.ts',
    find: "const online = isOnline(member.state) && member.state !== 'leaving'",
    put: 'const online = isOnline(member.state)'
  },
  {
    name: 'a member leaves without handoff',
    seed: 305,
    file: 'core/src/safety/decommission.ts',
    find: 'silent) < value.replicas) add(left, value)',
    put: 'silent) < 0) add(left, value)'
  },
  {
    name: 'status counts holders that lack the block',
    seed: 4,
    file: 'core/src/safety/partition-reports.ts',
    find: 'const isComplete = (id: PeerId) => id === state.self || isInSync(state, id, partition)',
    put: 'const isComplete = (_id: PeerId) => true'
  },
  {
    name: 'anti-entropy ignores placement changes',
    file: 'core/src/anti-entropy/reconciler.ts',
    find: 'for (const [partition, value] of state.mine) updateOwnership(state, holders, partition, value)',
    put: ''
  },
  {
    name: 'every handoff offer is confirmed',
    seed: 6,
    file: 'core/src/anti-entropy/handoff.ts',
    find: 'if (has || peer.covered.get(partition) === value.fingerprint) alike.push(value)',
    put: 'if (has || partition >= 0) alike.push(value)'
  },
  {
    name: 'edge-triggered repair: a listed block counts as held',
    seed: 6,
    file: 'core/src/anti-entropy/listing.ts',
    find: 'if (missing) {',
    put: 'if (missing && listing.pages === 0) {'
  },
  {
    name: 'fingerprints omit claims',
    seed: 14,
    file: 'core/src/claims/fingerprint.ts',
    find: 'live } of comparedClaims(claims)) {',
    put: 'live } of comparedClaims(claims).slice(0, 0)) {'
  },
  {
    name: 'a refusal counts as a receipt',
    file: 'core/src/transfer/write.ts',
    find: "block.attempts.set(transfer.to, outcome === 'held' || outcome === 'full' ? outcome : 'failed')",
    put: "block.attempts.set(transfer.to, outcome !== 'absent' ? 'held' : 'failed')"
  },
  {
    name: 'half of the receipts count as all',
    file: 'core/src/transfer/write.ts',
    find: "reason: countOf(block, 'held') >= block.wanted ? undefined",
    put: "reason: countOf(block, 'held') * 2 >= block.wanted ? undefined"
  },
  {
    name: 'a replica is trimmed on N - 1 promises',
    file: 'core/src/gc/trim.ts',
    find: 'if (own.promised.size < own.needed || !isGuarded) continue',
    put: 'if (own.promised.size < own.needed - 1 || !isGuarded) continue'
  },
  {
    name: 'a holder promises a block that it lacks',
    seed: 13,
    file: 'core/src/gc/trim.ts',
    find: 'if (own === undefined) unpromised.absent.push(copy)',
    put: 'if (own === undefined) keys.push(copy.key)'
  },
  {
    name: 'one tombstone ends all claims',
    file: 'core/src/claims/claim.ts',
    find: 'claims.length > 0 && claims.every(({ live }) => !live)',
    put: 'claims.some(({ live }) => !live)'
  },
  {
    name: 'collection discards the tombstones',
    seed: 2,
    file: 'simulator/src/cluster/collect.ts',
    find: 'collect(disk, key, [...sharedClaims(block.claims)])',
    put: '',
    minutes: 60
  },
  {
    name: 'metadata signatures are not verified',
    file: 'core/src/membership/signed-metadata.ts',
    find: 'mayVerify(state, from, nowMs) && hasSigned(member, state.crypto)',
    put: 'true',
    experiment: 'slander'
  },
  {
    name: 'unsigned gossip overwrites signed metadata',
    seed: 2,
    file: 'core/src/membership/signed-metadata.ts',
    find: 'return member.signature !== undefined &&',
    put: 'return member.signature === undefined ||',
    experiment: 'slander'
  },
  {
    name: 'a public network accepts unsigned metadata',
    file: 'core/src/membership/signed-metadata.ts',
    find: 'return member.signature !== undefined &&',
    put: 'return member.signature === undefined ? state.isPublic :',
    experiment: 'slander'
  },
  {
    name: 'untrusted gossip creates members',
    file: 'core/src/membership/gossip.ts',
    find: 'from !== member.id && !state.isAttested(member.id)',
    put: 'from === state.self',
    experiment: 'slander'
  },
  {
    name: 'untrusted reports of death are accepted',
    file: 'core/src/membership/gossip.ts',
    find: 'else declareDead(state, rumour, nowMs)',
    put: 'declareDead(state, rumour, nowMs)',
    experiment: 'slander'
  },
  {
    name: 'untrusted accusations need no local probe',
    file: 'core/src/membership/gossip.ts',
    find: 'if (id === state.self || state.suspicions.has(id)) accuse',
    put: 'if (id !== undefined) accuse',
    experiment: 'slander'
  },
  {
    name: 'refutations are not rate-limited',
    file: 'core/src/membership/gossip.ts',
    find: 'if (state.isPublic && !mustRefute(state, rumour, nowMs)) return',
    put: '',
    experiment: 'slander'
  },
  {
    name: 'leases expire during a partition',
    file: 'core/src/seats/leases.ts',
    find: 'seesMajority ? 0 : nowMs - Math.max(checkedMs, one.sinceMs)',
    put: 'seesMajority ? 0 : 0',
    experiment: 'leases'
  },
  {
    name: 'a returning owner still counts as offline',
    file: 'core/src/seats/lease-expiry.ts',
    find: '  recordOwnerOnline(leases, id)',
    put: '',
    experiment: 'leases'
  },
  {
    name: "one holder's clock expires a lease",
    file: 'core/src/seats/lease-expiry.ts',
    find: 'others.every((by) => hasReportedExpiry(leases, by, owner))',
    put: 'others.length >= 0',
    experiment: 'leases'
  },
  {
    name: 'a newcomer gets a seat at once',
    file: 'core/src/seats/seats.ts',
    find: 'if (knownMs < rules.ageingMs && 2 * knownMs < oldestMs) break',
    put: 'if (knownMs < 0) break',
    experiment: 'swarm'
  },
  {
    name: 'a clock jump ages newcomers',
    file: 'core/src/core.ts',
    find: 'if (lateMs > core.config.gapMs) core.stalledMs += lateMs',
    put: '',
    experiment: 'swarm'
  }
]
