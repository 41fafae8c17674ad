/**
 * The episodes of a plan, such as a night with its writes and its morning. Independent steps would rarely
 * line up to a danger.
 */
import type { Random } from '../machine/random.ts'
import { DAY, HOUR, MINUTE, SECOND } from '../scenario/simulate.ts'
import {
  type Action,
  BACKUP,
  type Change,
  type Crash,
  type Fault,
  FOLDERS,
  type NetworkPlan,
  SCRATCH,
  type Work
} from './steps.ts'
import { drawFrom, type Weighted } from './weighted.ts'

/** A crash before this time would strike a command that has sent nothing yet. */
const COMMAND_START_MS = 10
/** Between the starts of two backups. One takes about a second. */
export const BACKUP_GAPS_MS = [0, 100, 1_000]

const SINGLE_FAULTS: Weighted<(random: Random) => Fault> = [
  [3, ({ pick }) => ({ type: pick(['shut-down', 'kill', 'power-cut']) })],
  [2, ({ pick }) => ({ type: pick(['cut-line', 'new-address']) })],
  [2, ({ pick }) => ({ type: pick(['disk-full', 'disk-error']) })],
  [1, () => ({ type: 'lose-disk' })],
  [1, () => ({ type: 'leave' })],
  [1, ({ pick }) => ({ type: 'wrong-clock', ms: pick([-DAY, -10 * MINUTE, HOUR, DAY]) })],
  [1, ({ pick }) => ({ type: 'sleep', ms: pick([3 * SECOND, 30 * SECOND]) })]
]

/** A step is for the node of its episode, for the first node, or for any. */
type Placed = Action & { on: 'this' | 'first' | 'any' }

export interface Draws {
  readonly random: Random
  /** Between `least` and `most` steps of work. */
  work(on: Placed['on'], least: number, most: number): Placed[]
}

const fault = (one: Fault): Placed => ({ fault: one, on: 'this' })
export const doWork = (work: Work, on: Placed['on'] = 'this'): Placed => ({ work, on })
const settle = ({ pick }: Random): Placed => ({
  settle: { removal: pick(['forget', 'forget', 'expel']), user: pick(['orderly', 'anxious', 'hasty']) },
  on: 'this'
})
/** Long enough for a node to end claims, and for the others to record that it has voted. */
const PAUSE = fault({ type: 'sleep', ms: 30 * SECOND })
const COLLECTION = [PAUSE, doWork({ type: 'gc-everywhere' })]
const MORNING: Placed = { fault: { type: 'morning' }, on: 'first' }
/** The user stores everything again, unchanged. */
const REPEATS = [
  ...FOLDERS.map((name) => doWork({ type: 'put', name, change: 'none' }, 'any')),
  doWork({ type: 'backup', change: 'none' }, 'any')
]

const CHANGES: readonly Work[] = [
  { type: 'put', name: FOLDERS[0]!, change: 'one-file' },
  { type: 'backup', change: 'one-file' }
]

const UNNAMED_PUT: Work = { type: 'put-unnamed', change: 'one-file' }

/** Each makes a pin. */
const PINS: readonly Work[] = [
  { type: 'pin', name: FOLDERS[0]! },
  { type: 'pin-untitled', name: FOLDERS[0]! },
  { type: 'pin-untitled', name: BACKUP },
  UNNAMED_PUT
]

/** Users work on one thing for a while: they write it again, or retry a put that reported too few copies. */
function withRepeats(random: Random, steps: Placed[]): Placed[] {
  return steps.flatMap((step) => {
    if (!('work' in step) || !('change' in step.work || 'bytes' in step.work)) return step
    return random.pick([[step], [step, step], [step, retryOf(step)[0] ?? step]])
  })
}

/** A put or backup once more, by default without a change. Nothing for any other step. */
function retryOf(step: Placed, change: Change = 'none'): Placed[] {
  return 'work' in step && 'change' in step.work ? [{ ...step, work: { ...step.work, change } }] : []
}

/** The read of what a step writes. */
function readBack(step: Placed): Placed[] {
  if (!('work' in step)) return []
  const { work } = step
  if ('key' in work) return [doWork({ type: 's3-get', key: work.key }, 'any')]
  const name = 'name' in work ? work.name : work.type === 'backup' ? BACKUP : undefined
  return name === undefined ? [] : [doWork({ type: 'get', name }, 'any')]
}

type Episode = (draws: Draws) => Placed[]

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

/** Each strikes during a command, or right after it. */
const crashes: Episode = ({ random, work }) =>
  work('any', 2, 3).flatMap((step) => {
    const type = random.pick<Crash>(['kill', 'power-cut', 'blackout'])
    const afterMs = COMMAND_START_MS + random.below(random.pick([50, 500, 1_500]))
    const struck = random.below(4) === 0 ? [step, fault({ type })] : [{ ...step, crash: { type, afterMs } }]
    return [...struck, MORNING, ...readBack(step)]
  })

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

/** Versions replace each other until the first is collected. The user may pin one, or return to one. */
const turnover: Episode = ({ random }) => {
  const { pick } = random
  const change = doWork(pick(CHANGES), 'any')
  return [
    ...pick([[], [doWork(pick(PINS), 'any')]]),
    change,
    change,
    ...COLLECTION,
    ...pick([[], [doWork({ type: 'raise-keep', name: FOLDERS[0]! }, 'any')]]),
    ...retryOf(change, 'revert')
  ]
}

/** The others undo a laptop's work while it is off. It repeats that work before it reconnects. */
const staleLaptop: Episode = ({ random, work }) => {
  const writes = [doWork(UNNAMED_PUT), ...work('this', 0, 1)]
  return [
    ...writes,
    fault({ type: 'go-away' }),
    doWork({ type: 'unpin' }, 'any'),
    ...work('any', 0, 1),
    fault({ type: 'jump', ms: random.pick([HOUR, 9 * DAY]) }),
    fault({ type: 'start-offline' }),
    ...writes.flatMap((step) => retryOf(step)),
    MORNING,
    ...COLLECTION
  ]
}

/** Two machines of one person use one backup. */
const twoMachines: Episode = ({ random, work }) => [
  ...random.pick([[], [doWork({ type: 'backup-elsewhere' })]]),
  doWork({ type: 'backup-race', afterMs: random.pick(BACKUP_GAPS_MS) }),
  ...work('any', 1, 2)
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
  [6, night],
  [2, turnover],
  [2, holiday],
  [3, crashes],
  [3, singleFault],
  [2, deadDisk],
  [1, flatBattery]
]

export const EPISODES_BY_KIND: Record<NetworkPlan['kind'], Weighted<Episode>> = {
  private: [
    ...ANY_NETWORK_EPISODES,
    [1, restoredNode],
    [2, restoredRunningNode],
    [1, staleLaptop],
    [1, twoMachines],
    [2, split],
    [1, newSettings]
  ],
  friends: [...ANY_NETWORK_EPISODES, [2, twoMachines]],
  public: [...ANY_NETWORK_EPISODES, [3, expiredLease]]
}
