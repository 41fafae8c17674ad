/**
 * The plan of a seed. Its steps come in episodes, such as a night with its writes and its morning, because
 * independent steps rarely line up to a danger. Each seed also leaves out some kinds of work, so that the
 * others meet more often (swarm testing, Groce et al. 2012).
 */
import { createRandom, type Random } from '../machine/random.ts'
import { DAY, HOUR, MINUTE, SECOND } from '../scenario/simulate.ts'
import {
  type Action,
  BACKUP,
  type Crash,
  type Fault,
  FOLDERS,
  KEYS,
  type NetworkPlan,
  type NodePlan,
  type Plan,
  SCRATCH,
  type Work
} from './steps.ts'

const EPISODES = 3
/** The share of the kinds of work that a seed uses. */
const WORK_SHARE = 0.6
/** Objects below 16 KiB travel with their commit, those up to 128 KiB may, and larger ones never do. */
const OBJECT_BYTES = [2_000, 40_000, 140_000]
/** In a private network. The CPU time of a run grows with the square of this number. */
const STORING_NODES = [2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 5, 6]
/** A crash before this time would strike a command that has sent nothing yet. */
const COMMAND_START_MS = 10

type Weighted<T> = readonly (readonly [weight: number, value: T])[]
type DrawWork = (random: Random) => Work

const object = (random: Random) => ({ key: random.pick(KEYS), bytes: random.pick(OBJECT_BYTES) })

/** Every seed has these. */
const BASIC_WORK: Weighted<DrawWork> = [
  [5, ({ pick }) => ({ type: 'put', name: pick(FOLDERS), change: pick(['none', 'one-file', 'edits']) })],
  [1, () => ({ type: 'status' })]
]

const ANY_NETWORK_WORK: Weighted<DrawWork> = [
  [5, ({ pick }) => ({ type: 'backup', change: pick(['none', 'one-file', 'edits']) })],
  [2, ({ pick }) => ({ type: 'remove', name: pick(FOLDERS) })],
  [2, ({ pick }) => ({ type: 'pin', name: pick(FOLDERS) })],
  [0.2, ({ pick }) => ({ type: 'put', name: pick(FOLDERS), change: 'large' })],
  [2, ({ pick }) => ({ type: pick(['gc', 'gc', 'scrub']) })]
]

const PRIVATE_NETWORK_WORK: Weighted<DrawWork> = [
  [6, (random) => ({ type: 's3-put', ...object(random) })],
  [2, (random) => ({ type: 's3-multipart', ...object(random) })],
  [2, (random) => ({ type: 's3-race', ...object(random) })],
  [3, (random) => ({ type: 's3-version', ...object(random) })],
  [5, (random) => ({ type: 'library-put', ...object(random) })],
  [2, ({ pick }) => ({ type: 's3-get', key: pick(KEYS) })],
  [2, ({ pick }) => ({ type: pick(['s3-delete', 's3-delete-version']), key: pick(KEYS) })],
  [3, ({ pick }) => pick<Work>([{ type: 'trash', key: pick(KEYS) }, { type: 'untrash' }])],
  [3, ({ pick }) => ({ type: pick(['set-keep', 'set-keep', 'set-replicas', 'set-compression']) })],
  [1, () => ({ type: 'fsck' })]
]

const WORK_BY_KIND: Record<NetworkPlan['kind'], Weighted<DrawWork>> = {
  private: [...ANY_NETWORK_WORK, ...PRIVATE_NETWORK_WORK],
  friends: [...ANY_NETWORK_WORK, [3, () => ({ type: 'meddle' })]],
  public: ANY_NETWORK_WORK
}

const KINDS: Weighted<NetworkPlan['kind']> = [
  [6, 'private'],
  [1, 'friends'],
  [1, 'public']
]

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

interface Draws {
  readonly random: Random
  /** Between `least` and `most` steps of work. */
  work(on: Placed['on'], least: number, most: number): Placed[]
}

const fault = (one: Fault): Placed => ({ fault: one, on: 'this' })
const doWork = (work: Work, on: Placed['on'] = 'this'): Placed => ({ work, on })
const settle = ({ pick }: Random): Placed => ({ settle: pick(['forget', 'forget', 'expel']), on: 'this' })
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

/** Users work on one thing for a while: they write it again, or retry a put that reported too few copies. */
function withRepeats(random: Random, steps: Placed[]): Placed[] {
  return steps.flatMap((step) => {
    if (!('work' in step) || !('change' in step.work || 'bytes' in step.work)) return step
    return random.pick([[step], [step, step], [step, retryOf(step)[0] ?? step]])
  })
}

/** A put or backup once more, without a change. Nothing for any other step. */
function retryOf(step: Placed): Placed[] {
  return 'work' in step && 'change' in step.work ? [{ ...step, work: { ...step.work, change: 'none' } }] : []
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
  const writes = withRepeats(random, work('this', 2, 3))
  return [
    fault({ type: 'night' }),
    ...writes,
    doWork({ type: 'gc' }),
    ...random.pick<Placed[]>([
      [MORNING],
      [fault({ type: 'dawn' }), ...writes.flatMap(retryOf).slice(-1), MORNING],
      [fault({ type: 'jump', ms: 9 * DAY }), MORNING],
      [fault({ type: 'lose-disk' }), settle(random)],
      [fault({ type: 'lose-disk' }), MORNING, ...REPEATS, settle(random)]
    ])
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
  [5, night],
  [2, holiday],
  [3, crashes],
  [3, singleFault],
  [2, deadDisk],
  [1, flatBattery]
]

const EPISODES_BY_KIND: Record<NetworkPlan['kind'], Weighted<Episode>> = {
  private: [...ANY_NETWORK_EPISODES, [1, restoredNode], [2, split], [1, newSettings]],
  friends: ANY_NETWORK_EPISODES,
  public: [...ANY_NETWORK_EPISODES, [3, expiredLease]]
}

function drawFrom<T>(choices: Weighted<T>, random: Random): T {
  let rest = random.fraction() * choices.reduce((sum, [weight]) => sum + weight, 0)
  for (const [weight, value] of choices) {
    rest -= weight
    if (rest < 0) return value
  }
  return choices[0]![1]
}

/** A node is behind a router for a draw below 1. Two of three routers can be punched. */
function routerOf(draw: number): NodePlan['router'] {
  return draw < 2 / 3 ? 'cone' : draw < 1 ? 'symmetric' : undefined
}

function drawNetwork(random: Random): NetworkPlan {
  const kind = drawFrom(KINDS, random)
  const storing = random.pick(kind === 'private' ? STORING_NODES : [3, 3, 4])
  const hasRelayOnly = kind !== 'public' && storing > 2 && random.below(2) === 0
  const routerShare = random.pick([0, 0, 0.5, 1])
  const nodes = Array.from({ length: storing + Number(hasRelayOnly) }, (_, index): NodePlan => {
    // Three copies must fit without the small node, which a large put fills.
    const isSmall = kind === 'private' && storing > 3 && index === 1
    return {
      capacity: hasRelayOnly && index === 0 ? '0' : isSmall ? '32MiB' : random.pick(['256MiB', '512MiB']),
      router: index > 0 ? routerOf(random.fraction() / routerShare) : undefined,
      bitsPerSecond: index === 0 ? 100e6 : random.pick([10e6, 100e6]),
      latencyMs: random.pick([1, 5, 20])
    }
  })
  return {
    kind,
    replicas: Math.min(3, storing),
    encrypts: kind !== 'private' || random.below(4) === 0,
    nodes
  }
}

export function drawPlan(seed: number, episodes = EPISODES): Plan {
  const random = createRandom(`${seed} plan`)
  const network = drawNetwork(random)
  const optional = WORK_BY_KIND[network.kind].filter(() => random.fraction() < WORK_SHARE)
  const kindsOfWork = [...BASIC_WORK, ...optional]
  const work: Draws['work'] = (on, least, most) =>
    Array.from({ length: least + random.below(most - least + 1) }, () =>
      doWork(drawFrom(kindsOfWork, random)(random), on)
    )
  const anyNode = () => random.below(network.nodes.length)
  const steps = Array.from({ length: episodes }, () => {
    // The first node stays on at night, so another must be the one that writes.
    const node = anyNode() || 1
    const episode = drawFrom(EPISODES_BY_KIND[network.kind], random)({ random, work })
    return episode.map(({ on, ...action }) => ({
      ...action,
      node: on === 'any' ? anyNode() : on === 'this' ? node : 0
    }))
  })
  return { seed, network, steps: steps.flat().map((step, id) => ({ ...step, id })) }
}
