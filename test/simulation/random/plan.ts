/**
 * A random run as plain data: a network and a list of steps. The plan depends only on its seed. A step that
 * cannot be played, such as a put on a machine that is off, is skipped, so any subset of steps is a plan too.
 */
import { createRandom, type Random } from '../machine/random.ts'
import { DAY, HOUR, MINUTE, SECOND } from '../scenario/simulate.ts'

export const NAMES = ['photos', 'site']
export const BACKUP = 'letters'
export const BUCKET = 'bkt'
export const KEYS = ['k0', 'k1', 'k2', 'k3', 'k4', 'k5']
/** Objects below 16 KiB travel with their commit, those up to 128 KiB may, and larger ones never do. */
const OBJECT_BYTES = [2_000, 40_000, 140_000]
const STEPS = 40

export interface NodePlan {
  readonly capacity: string
  readonly isBehindRouter: boolean
  readonly bitsPerSecond: number
  readonly latencyMs: number
}

export type Crash = 'kill' | 'power-cut' | 'blackout'

export type Work =
  | { type: 'put'; name: string; change: 'none' | 'one-file' | 'large' }
  | { type: 'backup'; change: 'none' | 'one-file' }
  | { type: 'remove'; name: string }
  | { type: 's3-put' | 's3-multipart' | 'library-put'; key: string; bytes: number }
  | { type: 's3-get' | 's3-delete' | 'trash'; key: string }
  | { type: 'gc' | 'status' }

export type Fault =
  | {
      type: Crash | 'shut-down' | 'start' | 'night' | 'cut-line' | 'new-address' | 'disk-full' | 'disk-error'
    }
  | { type: 'lose-disk' | 'snapshot' | 'restore-snapshot' | 'leave' }
  | { type: 'wrong-clock' | 'sleep' | 'jump'; ms: number }

export type Action = Work | Fault | { type: 'settle'; removal: 'forget' | 'expel' }

export type Step = Action & {
  /** Its position in the whole plan, which also seeds its data. */
  readonly id: number
  /** Work runs on the next node from this index on that is up. */
  readonly node: number
  /** Strikes that node while the work is in progress. */
  readonly crash?: { type: Crash; afterMs: number }
}

export interface Plan {
  readonly seed: number
  /** The first can always be dialled, and keeps its disk and address. */
  readonly nodes: readonly NodePlan[]
  readonly steps: readonly Step[]
}

type Weighted<T> = readonly (readonly [weight: number, draw: (random: Random) => T])[]

const object = (random: Random) => ({ key: random.pick(KEYS), bytes: random.pick(OBJECT_BYTES) })

const WORK: Weighted<Work> = [
  [6, ({ pick }) => ({ type: 'put', name: pick(NAMES), change: pick(['none', 'one-file', 'one-file']) })],
  [0.3, ({ pick }) => ({ type: 'put', name: pick(NAMES), change: 'large' })],
  [4, ({ pick }) => ({ type: 'backup', change: pick(['none', 'one-file', 'one-file']) })],
  [1, ({ pick }) => ({ type: 'remove', name: pick(NAMES) })],
  [6, (random) => ({ type: 's3-put', ...object(random) })],
  [1, (random) => ({ type: 's3-multipart', ...object(random) })],
  [5, (random) => ({ type: 'library-put', ...object(random) })],
  [3, ({ pick }) => ({ type: 's3-get', key: pick(KEYS) })],
  [2, ({ pick }) => ({ type: pick(['s3-delete', 'trash']), key: pick(KEYS) })],
  [3, () => ({ type: 'gc' })],
  [3, () => ({ type: 'status' })]
]

const FAULTS: Weighted<Action> = [
  [3, () => ({ type: 'night' })],
  [3, () => ({ type: 'lose-disk' })],
  [3, ({ pick }) => ({ type: pick(['shut-down', 'kill', 'power-cut']) })],
  [3, () => ({ type: 'start' })],
  [2, ({ pick }) => ({ type: pick(['cut-line', 'new-address']) })],
  [1, ({ pick }) => ({ type: pick(['disk-full', 'disk-error']) })],
  [2, ({ pick }) => ({ type: pick(['snapshot', 'restore-snapshot']) })],
  [1, () => ({ type: 'leave' })],
  [1, ({ pick }) => ({ type: 'wrong-clock', ms: pick([-DAY, -10 * MINUTE, HOUR, DAY]) })],
  [2, ({ pick }) => ({ type: 'sleep', ms: pick([3 * SECOND, 30 * SECOND]) })],
  [2, ({ pick }) => ({ type: 'jump', ms: pick([HOUR, DAY, 9 * DAY]) })],
  [2, ({ pick }) => ({ type: 'settle', removal: pick(['forget', 'forget', 'expel']) })]
]

export function isWork(action: Action): action is Work {
  return /^(?:put|backup|remove|s3-.*|library-put|trash|gc|status)$/.test(action.type)
}

function drawFrom<T>(choices: Weighted<T>, random: Random): T {
  let rest = random.fraction() * choices.reduce((sum, [weight]) => sum + weight, 0)
  for (const [weight, draw] of choices) {
    rest -= weight
    if (rest < 0) return draw(random)
  }
  return choices[0]![1](random)
}

function drawNodes(random: Random): NodePlan[] {
  const storing = random.pick([3, 3, 3, 4, 5, 6])
  const hasRelayOnly = random.below(2) === 0
  const routerShare = random.pick([0, 0.5, 1, 1])
  return Array.from({ length: storing + Number(hasRelayOnly) }, (_, index) => {
    // Three copies must fit without the small node, which a large put fills.
    const isSmall = storing > 3 && index === 1
    return {
      capacity: hasRelayOnly && index === 0 ? '0' : isSmall ? '32MiB' : random.pick(['256MiB', '512MiB']),
      isBehindRouter: index > 0 && random.fraction() < routerShare,
      bitsPerSecond: index === 0 ? 100e6 : random.pick([10e6, 100e6]),
      latencyMs: random.pick([1, 5, 20])
    }
  })
}

export function drawPlan(seed: number): Plan {
  const random = createRandom(`${seed} plan`)
  const nodes = drawNodes(random)
  const steps = Array.from({ length: STEPS }, (_, id): Step => {
    const node = random.below(nodes.length)
    if (random.below(3) === 0) return { id, node, ...drawFrom(FAULTS, random) }
    const step = { id, node, ...drawFrom(WORK, random) }
    if (random.below(10) > 0) return step
    const type = random.pick<Crash>(['kill', 'power-cut', 'blackout'])
    return { ...step, crash: { type, afterMs: random.below(random.pick([50, 500])) } }
  })
  return { seed, nodes, steps }
}
