/**
 * Simulated request and response on a connection. As with TCP, a message on a cut link is lost or arrives
 * when the link is back, possibly long after its sender has given up.
 */
import { CairnError, enqueue, pick, startTask, suspend, type Task } from '@cairn/core'
import { delayMs, queueingMs, reaches } from '../engine/network.ts'
import type { Process, World } from './world.ts'

/** The node's timeout for a response, ms. */
export const ANSWER_MS = 60_000
/** Mean interval between retransmissions, ms. */
const RETRANSMIT_MS = 1_500
/** The chance that a connection breaks instead of retransmitting once more. */
const BREAK_CHANCE = 0.05
/** A client is at the site of its node. */
const CLIENT_DELAY_MS_MAX = 15

export interface Endpoint {
  /** Undefined for a client, which reaches every node. */
  readonly node: number | undefined
  readonly process: Process
}

/** Thrown for every failure, because a stack trace costs more than the rest of a call. */
export const NO_ANSWER = new CairnError('UNREACHABLE', 'the node did not answer')

/** @throws NO_ANSWER, or the error of `serve` */
export function call<T>(from: Endpoint, to: Endpoint, timeoutMs: number, serve: () => Task<T>): Task<T> {
  const { world } = from.process
  return suspend((resolve, reject) => {
    let isDone = false
    const end = (answer: () => void): void => {
      from.process.after(0, () => {
        if (isDone) return
        isDone = true
        answer()
      })
    }
    const fail = () => end(() => reject(NO_ANSWER))
    const reply = (answer: () => void) => transmit(world, to, from, () => end(answer))
    from.process.after(timeoutMs, fail)
    transmit(world, from, to, () => {
      if (!to.process.isAlive()) return fail()
      to.process.after(0, () =>
        startTask(
          serve(),
          (value) => reply(() => resolve(value)),
          (error) => reply(() => reject(error))
        )
      )
    })
  })
}

function transmit(world: World, from: Endpoint, to: Endpoint, arrive: () => void): void {
  const { cluster, random } = world
  const { network, queue } = cluster
  const [a, b] = [from.node, to.node]
  const isBetweenNodes = a !== undefined && b !== undefined
  const isCut = isBetweenNodes && !reaches(network, a, b)
  const tripMs = () =>
    isBetweenNodes
      ? delayMs(network) + queueingMs(network, a, b, cluster.nowMs)
      : Math.min(CLIENT_DELAY_MS_MAX, delayMs(network))
  if (!isCut && random() >= network.link.loss) enqueue(queue, cluster.nowMs + tripMs(), arrive)
  else if (!isCut || random() >= BREAK_CHANCE) {
    const afterMs = pick(random, isCut ? 2 * RETRANSMIT_MS : RETRANSMIT_MS / 4)
    enqueue(queue, cluster.nowMs + afterMs, () => transmit(world, from, to, arrive))
  }
}
