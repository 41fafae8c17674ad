/**
 * The episodes of a plan, such as a night with its writes and its morning. Independent steps would rarely
 * line up to a danger.
 */
import type { Random } from '../machine/random.ts'
import { DAY, HOUR, MINUTE, SECOND } from '../scenario/simulate.ts'
import {
  fullQuota,
  overlap,
  revision,
  secondThoughts,
  siblingBuckets,
  staleLaptop,
  turnover,
  twoMachines,
  versionHistory
} from './data-episodes.ts'
import {
  CHANGES,
  COLLECTION,
  doWork,
  type Episode,
  fault,
  MORNING,
  momentOf,
  PAUSE,
  PINS,
  type Placed,
  REPEATS,
  readBack,
  retryOf,
  settle,
  timedCrash,
  UNNAMED_PUT,
  withRepeats
} from './episode-parts.ts'
import { amnesia, crowdedHoliday, overstay, shifts, weekend } from './sleep-episodes.ts'
import {
  type Crash,
  type Fault,
  FOLDERS,
  hasSleepers,
  type NetworkPlan,
  SCRATCH,
  SMALL_CAPACITY,
  type Strike
} from './steps.ts'
import { drawFrom, type Weighted } from './weighted.ts'

const SINGLE_FAULTS: Weighted<(random: Random) => Fault> = [
  [3, ({ pick }) => ({ type: pick(['shut-down', 'kill', 'power-cut']) })],
  [2, ({ pick }) => ({ type: pick(['cut-line', 'new-address']) })],
  [2, ({ pick }) => ({ type: pick(['disk-full', 'disk-error']) })],
  [1, () => ({ type: 'lose-disk' })],
  [2, (random) => ({ type: 'leave', crash: random.pick([undefined, timedCrash(random)]) })],
  [2, ({ pick }) => ({ type: pick(['corrupt-block', 'corrupt-block', 'rebuild-index']) })],
  [1, ({ pick }) => ({ type: 'wrong-clock', ms: pick([-DAY, -10 * MINUTE, HOUR, DAY]) })],
  [1, ({ pick }) => ({ type: 'sleep', ms: pick([3 * SECOND, 30 * SECOND]) })]
]

/** Most machines are off, and one writes. It may not see the morning, or repeat its writes before repair. */
const night: Episode = ({ random, work }) => {
  const last = doWork(random.pick(random.pick([CHANGES, PINS])))
  const writes = [...withRepeats(random, work('this', 1, 2)), last]
  const loss = fault({ type: 'lose-disk' })
  const endings: Weighted<Placed[]> = [
    [1, [MORNING]],
    [1, [fault({ type: 'dawn' }), ...writes.flatMap((step) => retryOf(step)).slice(-1), MORNING]],
    [1, [fault({ type: 'jump', ms: 9 * DAY }), MORNING]],
    [3, [loss, settle(random)]],
    [1, [loss, MORNING, ...REPEATS, settle(random)]],
    [0.5, restlessMorning(random)],
    [1.5, [loss, ...restlessMorning(random)]]
  ]
  return [fault({ type: 'night' }), ...writes, doWork({ type: 'gc' }), ...drawFrom(endings, random)]
}

/** The machines restart before their background tasks have run, and nobody asks for the status. */
function restlessMorning({ pick }: Random): Placed[] {
  return [
    { fault: { type: 'dawn' }, on: 'first' },
    { fault: { type: 'sleep', ms: pick([2, 5, 10]) * SECOND }, on: 'first' },
    { fault: { type: 'restart' }, on: 'first' },
    MORNING,
    doWork({ type: 'remove', name: FOLDERS[0]! }, 'any'),
    ...COLLECTION.map((step): Placed => ({ ...step, on: 'first' }))
  ]
}

/** One machine is off for weeks, or has no line, while the others write, delete and collect. */
const holiday: Episode = ({ random, work }) => {
  const week = [fault({ type: 'jump', ms: 9 * DAY }), doWork({ type: 'gc' }, 'any')]
  const departure = random.pick<Placed[]>([
    [fault({ type: 'go-away' })],
    [{ fault: { type: 'go-away' }, on: 'first' }],
    [fault({ type: 'cut-line' }), fault({ type: 'sleep', ms: 30 * SECOND })]
  ])
  const removal = doWork({ type: 'remove', name: FOLDERS[0]! }, 'any')
  const collection = doWork({ type: 'gc-everywhere' })
  return [...departure, ...work('any', 1, 3), removal, collection, ...week, ...week, MORNING]
}

const day: Episode = ({ work }) => work('any', 3, 5)

const STRIKES: readonly Strike['type'][] = [
  'kill',
  'power-cut',
  'blackout',
  'cut-line',
  'disk-full',
  'disk-error'
]

/** Each strikes during a command, or right after it. */
const crashes: Episode = ({ random, work }) =>
  work('any', 2, 3).flatMap((step) => {
    const { pick } = random
    const strike: Strike = {
      type: pick(STRIKES),
      afterMs: momentOf(random),
      victim: pick(['this', 'this', 'next'])
    }
    const after = fault({ type: pick<Crash>(['kill', 'power-cut', 'blackout']) })
    return [...(random.below(4) === 0 ? [step, after] : [{ ...step, strike }]), MORNING, ...readBack(step)]
  })

/** Both sides of a partition work, and nobody forces a recovery. */
const partition: Episode = ({ work }) => [
  fault({ type: 'partition' }),
  ...work('this', 1, 2),
  ...work('any', 1, 2),
  doWork({ type: 'gc-everywhere' }),
  MORNING
]

/** A disk dies by day. The user may store everything again before its copies are replaced. */
const deadDisk: Episode = ({ random }) => {
  const scratch = doWork({ type: 'put', name: SCRATCH, change: 'none' }, 'any')
  const repeats = random.pick([[], [...REPEATS, scratch, doWork({ type: 'gc' }, 'any')]])
  return [scratch, fault({ type: 'lose-disk' }), ...repeats, settle(random)]
}

const singleFault: Episode = ({ random, work }) => [
  fault(drawFrom(SINGLE_FAULTS, random)(random)),
  ...work('any', 2, 4)
]

const restoredNode: Episode = ({ work }) => [
  fault({ type: 'snapshot' }),
  ...work('any', 1, 3),
  fault({ type: 'restore-snapshot' }),
  MORNING,
  ...work('any', 1, 2)
]

/** A virtual machine is copied during a write. Its journals then date from before that write had ended. */
const restoredRunningNode: Episode = ({ random, work }) => [
  ...random
    .pick([work('this', 1, 1), [doWork(random.pick(CHANGES))], [doWork(UNNAMED_PUT)]])
    .map((step) => ({ ...step, snapshotAfterMs: random.below(random.pick([10, 200])) })),
  ...work('any', 0, 2),
  PAUSE,
  fault({ type: 'restore-snapshot' }),
  MORNING,
  fault({ type: 'jump', ms: 2 * DAY }),
  ...COLLECTION
]

/** A node that is only cut off is recovered as if the others were lost, and both sides write. */
const split: Episode = ({ random, work }) => [
  fault({ type: 'split' }),
  ...work('this', 1, 3),
  ...work('any', 1, 3),
  // The first node is on the other side, so this forks whatever the recovery has continued.
  doWork(random.pick(CHANGES), 'first'),
  settle(random)
]

/** Commands that rewrite a bucket's settings run beside a writer. */
const newSettings: Episode = ({ random, work }) => [
  doWork({ type: random.pick(['set-keep', 'set-keep', 'set-replicas']) }),
  ...work('any', 1, 2)
]

const flatBattery: Episode = () => [
  fault({ type: 'jump', ms: DAY }),
  fault({ type: 'boot-in-1970' }),
  doWork({ type: 'use-token' }),
  doWork({ type: 'backup', change: 'one-file' }),
  MORNING
]

const expiredLease: Episode = ({ random, work }) => [
  fault({ type: 'outstay-lease' }),
  ...random.pick([REPEATS, work('this', 1, 2)]),
  settle(random)
]

const ANY_NETWORK_EPISODES: Weighted<Episode> = [
  [1, day],
  [7, night],
  [2, turnover],
  [1, revision],
  [2, overlap],
  [2, holiday],
  [4, crashes],
  [4, singleFault],
  [1, partition],
  [2, deadDisk],
  [1, flatBattery]
]

const TRUSTING_EPISODES: Weighted<Episode> = [
  [1, restoredNode],
  [2, restoredRunningNode],
  [1, twoMachines]
]

const BUCKET_EPISODES: Weighted<Episode> = [
  [3, secondThoughts],
  [1, versionHistory]
]

const SLEEP_EPISODES: Weighted<Episode> = [
  [8, weekend],
  [5, shifts],
  [5, overstay],
  [5, amnesia]
]

const EPISODES_BY_KIND: Record<NetworkPlan['kind'], Weighted<Episode>> = {
  private: [...TRUSTING_EPISODES, [1, staleLaptop], [3, split], [1, newSettings]],
  friends: TRUSTING_EPISODES,
  public: [[3, expiredLease]]
}

export function episodesOf(network: NetworkPlan): Weighted<Episode> {
  const { kind, buckets, nodes, fullPercent } = network
  const isFull = fullPercent !== undefined
  const isFriends = kind === 'friends'
  return [
    ...ANY_NETWORK_EPISODES,
    ...EPISODES_BY_KIND[kind],
    ...(buckets === 'none' ? [] : BUCKET_EPISODES),
    [isFriends && buckets !== 'none' ? 4 : 0, siblingBuckets],
    [isFriends && !isFull && nodes[1]!.capacity === SMALL_CAPACITY ? 8 : 0, fullQuota],
    ...(hasSleepers(network) ? SLEEP_EPISODES : []),
    [isFull ? 20 : 0, crowdedHoliday]
  ]
}
