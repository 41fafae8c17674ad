/** One node's part in all bucket logs, and the end of a log on it. */
import { createLru, type Lru } from '../../base/lru.ts'
import { startTask, suspend, type Task } from '../../base/task.ts'
import type { BucketRecord } from '../ports.ts'
import { readClosed } from './closing.ts'
import type { Leader } from './leader.ts'
import type { LogPorts } from './ports.ts'
import { createReplicas, type Replicas } from './replicas.ts'

/** Buckets whose failed logs are counted. */
const FAILING_MAX = 1_000
/** After this many failures, each within this time of the last, a bucket gets no log for as long. */
const BACKOFF = { failures: 3, ms: 10_000 }

export interface LogState<Ref extends BucketRecord, Update, Changes> {
  readonly ports: LogPorts<Ref, Update, Changes>
  readonly replicas: Replicas<Changes>
  readonly leaders: Map<string, Leader<Ref, Changes>>
  readonly failures: Lru<string, { count: number; untilMs: number }>
  /** The buckets whose log this node is opening or closing, with the tasks that wait for that. */
  readonly transitions: Map<string, (() => void)[]>
}

type State<Ref extends BucketRecord, Changes> = LogState<Ref, unknown, Changes>

export function createLogState<Ref extends BucketRecord, Update, Changes>(
  ports: LogPorts<Ref, Update, Changes>
): LogState<Ref, Update, Changes> {
  const failures: LogState<Ref, Update, Changes>['failures'] = createLru({ max: FAILING_MAX })
  return { ports, replicas: createReplicas(ports), leaders: new Map(), failures, transitions: new Map() }
}

/** The leader of this log, if it is on this node and its own replica is unsealed. */
export function leaderOf<Ref extends BucketRecord, Changes>(
  { leaders, replicas }: State<Ref, Changes>,
  { name, id }: { name: string; id?: string }
): Leader<Ref, Changes> | undefined {
  const leader = leaders.get(name)
  if (leader === undefined || leader.header.id !== (id ?? leader.header.id)) return undefined
  return replicas.all.get(leader.header.id)?.isSealed === false ? leader : undefined
}

/** Entries in flight may still commit. Returns false if this node does not lead that log. */
export function stopLeading<Ref extends BucketRecord, Changes>(
  { leaders }: State<Ref, Changes>,
  name: string,
  id?: string
): boolean {
  const leader = leaders.get(name)
  if (leader === undefined || leader.header.id !== (id ?? leader.header.id)) return false
  leaders.delete(name)
  leader.isDeposed = true
  leader.changed.notify()
  return true
}

function recentFailures<Ref extends BucketRecord, Changes>(
  { ports, failures }: State<Ref, Changes>,
  name: string
): number {
  const last = failures.get(name)
  return last !== undefined && ports.runtime.nowMs() < last.untilMs ? last.count : 0
}

export function countFailure<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  name: string
): void {
  const untilMs = state.ports.runtime.nowMs() + BACKOFF.ms
  state.failures.set(name, { count: recentFailures(state, name) + 1, untilMs })
}

/** Whether logs fail so often, as over a cut link, that records cost less. */
export function isBackingOff<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  name: string
): boolean {
  return recentFailures(state, name) >= BACKOFF.failures
}

export function* afterTransition<Ref extends BucketRecord, Changes>(
  { transitions }: State<Ref, Changes>,
  name: string
): Task<void> {
  while (transitions.has(name)) yield* suspend<void>((resolve) => transitions.get(name)?.push(resolve))
}

/** Opens or closes a log, one at a time, because concurrent proposals of one node would only conflict. */
export function* transition<Ref extends BucketRecord, Changes, T>(
  state: State<Ref, Changes>,
  name: string,
  task: () => Task<T>
): Task<T> {
  yield* afterTransition(state, name)
  const waiting: (() => void)[] = []
  state.transitions.set(name, waiting)
  try {
    return yield* task()
  } finally {
    state.transitions.delete(name)
    for (const resolve of waiting) resolve()
  }
}

/** @param id closes only this log */
export function close<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  name: string,
  id?: string
): Task<Ref | undefined> {
  return transition(state, name, () => {
    stopLeading(state, name, id)
    return readClosed(state.ports, name, id)
  })
}

export function inBackground<Ref extends BucketRecord, Changes>(
  { ports }: State<Ref, Changes>,
  name: string,
  task: Task<unknown>
): void {
  startTask(
    task,
    () => {},
    (error) => ports.onError(name, error)
  )
}
