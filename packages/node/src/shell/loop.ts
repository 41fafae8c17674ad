/**
 * The event loop around the pure core. It feeds events one at a time, performs actions in order, and keeps
 * one timer for the next deadline. It makes no decisions.
 */
import {
  type Core,
  type CoreAction,
  type CoreEvent,
  coreDeadline,
  coreStep,
  isGossip,
  type PeerId
} from '@cairn/core'

/** Longer waits are split, because setTimeout takes 31 bits of milliseconds. */
const TIMER_MS_MAX = 60_000
/**
 * Time slice after which the loop yields to I/O, ms. On an overloaded machine the slice grows to half of the
 * last pause, or events would wait for seconds. Estimates.
 */
const SLICE_MS = 8
const SLICE_MS_MAX = 64
/** Queued gossip messages per peer, as many as a sender queues. Gossip is best-effort: more are dropped. */
export const GOSSIP_PER_PEER_MAX = 256

type Gossip = Extract<CoreEvent, { type: 'message' }>

export interface Loop {
  dispatch(event: CoreEvent): void
  /** Resolves once the core has processed all events dispatched so far. */
  taken(): Promise<void>
  /** The number of queued events. */
  waiting(): number
  stop(): void
}

/** The loop's clock and scheduler, replaceable in tests. */
export interface Timing {
  nowMs(): number
  /** Runs something after a time. The returned function cancels it. */
  after(ms: number, run: () => void): () => void
  /** Schedules a callback after pending I/O. */
  soon(run: () => void): void
}

const machineTiming: Timing = {
  nowMs: monotonicMs,
  after(ms, run) {
    const timer = setTimeout(run, ms)
    return () => clearTimeout(timer)
  },
  soon: (run) => void setImmediate(run)
}

/** Monotonic time in milliseconds, unrelated to the wall clock. */
export function monotonicMs(): number {
  return performance.now()
}

export interface LoopOptions {
  /** Performs one action. Events that it dispatches are queued. */
  perform(action: CoreAction): void
  /** The core or `perform` threw. That is a bug, and the node must not go on. */
  failed(error: unknown): void
  timing?: Timing
}

export function startLoop(core: Core, { perform, failed, timing = machineTiming }: LoopOptions): Loop {
  let waiting: CoreEvent[] = []
  let next = 0
  /**
   * Gossip gets the first half of each slice: a probe queued behind data events would get this node declared
   * dead.
   */
  const gossip: Gossip[] = []
  const gossipFrom = new Map<PeerId, number>()
  /** Events dispatched to each queue. Those no longer queued have been processed. */
  const delivered = { waiting: 0, gossip: 0 }
  let busy = false
  let stopped = false
  /** When the last slice ended. */
  let idleSinceMs = timing.nowMs()
  let disarm = (): void => undefined
  /** When the timer fires, or infinity if it is not set. */
  let firesAtMs = Number.POSITIVE_INFINITY

  const backlog = (): number => waiting.length - next + gossip.length
  const step = (event: CoreEvent): void => {
    for (const action of coreStep(core, event, timing.nowMs())) perform(action)
  }
  const nextGossip = (): Gossip => {
    const event = gossip.shift() as Gossip
    const queued = (gossipFrom.get(event.from) ?? 0) - 1
    if (queued > 0) gossipFrom.set(event.from, queued)
    else gossipFrom.delete(event.from)
    return event
  }
  const slice = (): void => {
    const startMs = timing.nowMs()
    // Behind a long queue the tick would come late, and the core would take that for a stall.
    if (backlog() > 0 && coreDeadline(core) + SLICE_MS < startMs) step({ type: 'tick' })
    const sliceMs = Math.min(SLICE_MS_MAX, Math.max(SLICE_MS, (startMs - idleSinceMs) / 2))
    while (gossip.length > 0 && !stopped && timing.nowMs() - startMs < sliceMs / 2) step(nextGossip())
    // Other events keep their half even if one gossip message overran the slice, or they would starve.
    const endMs = Math.max(startMs + sliceMs, timing.nowMs() + sliceMs / 2)
    while (next < waiting.length && !stopped && timing.nowMs() < endMs) step(waiting[next++] as CoreEvent)
    idleSinceMs = timing.nowMs()
  }
  const run = (): void => {
    if (stopped) return
    busy = true
    try {
      slice()
    } catch (error) {
      stopped = true
      disarm()
      failed(error)
    }
    waiting = stopped ? [] : waiting.slice(next)
    next = 0
    if (backlog() > 0 && !stopped) timing.soon(run)
    else {
      busy = false
      arm()
    }
  }
  /**
   * Sets the timer, unless it already fires before the deadline. Most events postpone the deadline, and one
   * early wake-up costs less than resetting the timer after each.
   */
  const arm = (): void => {
    if (stopped) return
    const nowMs = timing.nowMs()
    const inMs = Math.ceil(Math.max(1, Math.min(coreDeadline(core) - nowMs, TIMER_MS_MAX)))
    if (firesAtMs <= nowMs + inMs) return
    disarm()
    firesAtMs = nowMs + inMs
    disarm = timing.after(inMs, () => {
      firesAtMs = Number.POSITIVE_INFINITY
      if (timing.nowMs() < coreDeadline(core)) arm()
      else dispatch({ type: 'tick' })
    })
  }
  const dispatch = (event: CoreEvent): void => {
    if (stopped) return
    if (event.type === 'message' && isGossip(event.message)) {
      const queued = gossipFrom.get(event.from) ?? 0
      if (queued >= GOSSIP_PER_PEER_MAX) return
      gossipFrom.set(event.from, queued + 1)
      gossip.push(event)
      delivered.gossip++
    } else {
      waiting.push(event)
      delivered.waiting++
    }
    if (!busy) run()
  }
  arm()
  return {
    dispatch,
    async taken() {
      const before = { ...delivered }
      const isOpen = (): boolean =>
        delivered.waiting - (waiting.length - next) < before.waiting ||
        delivered.gossip - gossip.length < before.gossip
      while (isOpen() && !stopped) await new Promise<void>((resolve) => timing.soon(resolve))
    },
    waiting: backlog,
    stop() {
      stopped = true
      disarm()
    }
  }
}
