/** The steps and draws from which episodes are built. */
import type { Random } from '../machine/random.ts'
import { SECOND } from '../scenario/simulate.ts'
import {
  type Action,
  BACKUP,
  type Change,
  type Fault,
  FOLDERS,
  type NetworkPlan,
  type Remedy,
  type TimedCrash,
  type Work
} from './steps.ts'

/** A fault before this time would strike a command that has sent nothing yet. */
const COMMAND_START_MS = 10
/** Between the starts of two commands. A backup takes about a second. */
export const OVERLAP_GAPS_MS = [0, 100, 1_000]

/** A step is for the node of its episode, for the first node, or for any. */
export type Placed = Action & { on: 'this' | 'first' | 'any' }

export interface Draws {
  readonly random: Random
  readonly network: NetworkPlan
  /** Between `least` and `most` steps of work. */
  work(on: Placed['on'], least: number, most: number): Placed[]
}

export const fault = (one: Fault): Placed => ({ fault: one, on: 'this' })
export const doWork = (work: Work, on: Placed['on'] = 'this'): Placed => ({ work, on })

/** A time within a command, or soon after a short one. */
export function momentOf(random: Random): number {
  return COMMAND_START_MS + random.below(random.pick([50, 500, 1_500]))
}

export function timedCrash(random: Random): TimedCrash {
  return { type: random.pick(['kill', 'power-cut', 'blackout']), afterMs: momentOf(random) }
}

export function settle(random: Random): Placed {
  const { pick } = random
  const during = pick([
    undefined,
    undefined,
    undefined,
    'forget',
    'key recover',
    'recover',
    'recover'
  ] as const)
  const remedy: Remedy = {
    removal: pick(['forget', 'forget', 'expel']),
    user: pick(['orderly', 'anxious', 'hasty']),
    crash: during && { ...timedCrash(random), during }
  }
  return { settle: remedy, on: 'this' }
}

/** Long enough for a node to end claims, and for the others to record that it has voted. */
export const PAUSE = fault({ type: 'sleep', ms: 30 * SECOND })
export const COLLECTION = [PAUSE, doWork({ type: 'gc-everywhere' })]
export const MORNING: Placed = { fault: { type: 'morning' }, on: 'first' }
/** Ends the faults of earlier episodes, if there are any. */
export const HEALTHY: Placed = {
  settle: { removal: 'forget', user: 'orderly' },
  isOptional: true,
  on: 'this'
}
export const DEPARTURES = ['shut-down', 'power-cut'] as const
/** The user stores everything again, unchanged. */
export const REPEATS = [
  ...FOLDERS.map((name) => doWork({ type: 'put', name, change: 'none' }, 'any')),
  doWork({ type: 'backup', change: 'none' }, 'any')
]

export const CHANGES: readonly Work[] = [
  { type: 'put', name: FOLDERS[0]!, change: 'one-file' },
  { type: 'backup', change: 'one-file' }
]

export const UNNAMED_PUT: Work = { type: 'put-unnamed', change: 'one-file' }

/** Each makes a pin. */
export const PINS: readonly Work[] = [
  { type: 'pin', name: FOLDERS[0]! },
  { type: 'pin-untitled', name: FOLDERS[0]! },
  { type: 'pin-untitled', name: BACKUP },
  { type: 'share', name: FOLDERS[0]! },
  UNNAMED_PUT
]

/** Users work on one thing for a while: they write it again, or retry a put that reported too few copies. */
export function withRepeats(random: Random, steps: Placed[]): Placed[] {
  return steps.flatMap((step) => {
    if (!('work' in step) || !('change' in step.work || 'bytes' in step.work)) return step
    return random.pick([[step], [step, step], [step, retryOf(step)[0] ?? step]])
  })
}

/** A put or backup once more, by default without a change. Nothing for any other step. */
export function retryOf(step: Placed, change: Change = 'none'): Placed[] {
  return 'work' in step && 'change' in step.work ? [{ ...step, work: { ...step.work, change } }] : []
}

/** The read of what a step writes. */
export function readBack(step: Placed): Placed[] {
  if (!('work' in step)) return []
  const { work } = step
  if ('key' in work) return [doWork({ type: 's3-get', key: work.key }, 'any')]
  const name = 'name' in work ? work.name : work.type === 'backup' ? BACKUP : undefined
  return name === undefined ? [] : [doWork({ type: 'get', name }, 'any')]
}

export type Episode = (draws: Draws) => Placed[]
