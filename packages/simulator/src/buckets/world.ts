/**
 * Scheduling of tasks in virtual time. The shipped tree code returns promises, but never waits for the
 * simulation. They are awaited in order between two events, so a run still depends on its seed alone.
 */
import {
  dequeue,
  enqueue,
  nextMs,
  pick,
  type Random,
  type Runtime,
  startTask,
  suspend,
  type Task
} from '@cairn/core'
import type { Cluster } from '../cluster/state.ts'

/** Processor time of a computation, at most, ms. */
const COMPUTE_MS = 2

export interface World {
  readonly cluster: Cluster
  readonly random: Random
  /** Computations in progress. Each resolves with the function that resumes its task. */
  readonly computing: Promise<() => void>[]
  ids: number
}

/** One run of a node, or a client. Its timers wait while it is paused, and end with it. */
export interface Process extends Runtime {
  readonly world: World
  isAlive(): boolean
}

/** @param node undefined for a client, which no fault affects */
export function createProcess(world: World, node?: number): Process {
  const { cluster, random } = world
  const state = node === undefined ? undefined : cluster.nodes[node]
  const boot = state?.boot
  const isAlive = () => state === undefined || (state.up && state.boot === boot)
  return {
    world,
    random,
    isAlive,
    nowMs: () => cluster.nowMs,
    newId: () => (++world.ids).toString(36).padStart(8, '0'),
    after(ms, run) {
      let isCancelled = false
      const fire = (): void => {
        if (isCancelled || !isAlive()) return
        if (state !== undefined && state.frozenUntilMs > cluster.nowMs)
          enqueue(cluster.queue, state.frozenUntilMs, fire)
        else run()
      }
      enqueue(cluster.queue, cluster.nowMs + ms, fire)
      return () => {
        isCancelled = true
      }
    }
  }
}

/** Waits for work that needs no simulated event. */
export function compute<T>(process: Process, work: Promise<T>): Task<T> {
  const afterMs = pick(process.random, COMPUTE_MS + 1)
  const resume = (run: () => void) => () => void process.after(afterMs, run)
  return suspend((resolve, reject) => {
    const settled = work.then(
      (value) => resume(() => resolve(value)),
      (error: unknown) => resume(() => reject(error))
    )
    process.world.computing.push(settled)
  })
}

/** Runs a task to its end. Returns undefined after `limitMs`. @throws the task's error */
export async function runToEnd<T>(world: World, task: Task<T>, limitMs: number): Promise<T | undefined> {
  const { cluster, computing } = world
  const untilMs = cluster.nowMs + limitMs
  let end: (() => T) | undefined
  startTask(
    task,
    (value) => {
      end = () => value
    },
    (error) => {
      end = () => {
        throw error
      }
    }
  )
  while (end === undefined) {
    const work = computing.shift()
    if (work !== undefined) (await work)()
    else if (nextMs(cluster.queue) > untilMs) return undefined
    else {
      cluster.nowMs = nextMs(cluster.queue)
      dequeue(cluster.queue)?.()
    }
  }
  return end()
}

/** Runs tasks concurrently, until all have ended or one fails. */
export function runAll(tasks: readonly Task<unknown>[]): Task<void> {
  return suspend<void>((resolve, reject) => {
    let left = tasks.length
    for (const task of tasks) startTask(task, () => --left === 0 && resolve(), reject)
  })
}
