/**
 * Liveness probes of a node with unanswered requests: a suspended process keeps its sockets open. Probes
 * overlap, and a late answer counts, because on a full line they queue behind the requests' own bytes.
 *
 * Silence alone cannot tell a frozen node from the client's own full line, so its limit is long. It is short
 * if another node answers promptly meanwhile. Time is counted in ticks, so a pause of this process is no
 * silence.
 */

import { NOT_WANTED } from '@cairn/core'

/** Interval of the probes while the client has another node, ms. */
const TICK_MS = 1_000
/** Without another node, only every so many ticks send a probe. */
const LONE_PROBE_TICKS = 5
/** Silent ticks after which the other nodes are probed too. */
const COMPARE_TICKS = 2
/** Silent ticks after which a watch ends. */
const LIMIT_TICKS = { 'if-another-answers': 4, 'in-any-case': 20 }
/** The same on the slowest line. */
const LIMIT_TICKS_MAX = 60
/** The silence may last this multiple of the recent slowest probe: four retransmissions with backoff. */
const LATENCY_FACTOR = 16

export type GiveUp = keyof typeof LIMIT_TICKS

export interface Liveness {
  /** Records a sign of life. */
  answered(): void
  /** Aborts the controller if the node stays silent. Returns the function that ends the watch. */
  watch(giveUp: GiveUp, controller: AbortController): () => void
}

export interface Probes {
  /** Resolves if the node answers. */
  probe(signal: AbortSignal): Promise<unknown>
  /** A probe of each node that could serve in its place. */
  others(): ((signal: AbortSignal) => Promise<unknown>)[]
}

export function createLiveness({ probe, others }: Probes, tickMs = TICK_MS): Liveness {
  const watches = new Set<{ giveUp: GiveUp; controller: AbortController }>()
  let running: { timer: ReturnType<typeof setInterval>; stopped: AbortController } | undefined
  let silentTicks = 0
  let latencyTicks = 0
  let hasOtherAnswered = false

  const answered = (): void => {
    silentTicks = 0
    hasOtherAnswered = false
  }
  const probeNode = async (signal: AbortSignal): Promise<void> => {
    const startedMs = performance.now()
    await probe(signal)
    latencyTicks = Math.max(latencyTicks / 2, (performance.now() - startedMs) / tickMs)
    answered()
  }
  const probeOthers = async (stopped: AbortSignal): Promise<void> => {
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(tickMs)])
    await Promise.any(others().map((probeOther) => probeOther(signal)))
    hasOtherAnswered = silentTicks >= COMPARE_TICKS
  }
  const isOver = (giveUp: GiveUp): boolean =>
    (giveUp === 'in-any-case' || hasOtherAnswered) &&
    silentTicks >= Math.min(LIMIT_TICKS_MAX, Math.max(LIMIT_TICKS[giveUp], LATENCY_FACTOR * latencyTicks))
  const tick = (stopped: AbortSignal): void => {
    silentTicks++
    // A probe that fails counts as silence.
    const hasOthers = others().length > 0
    if (hasOthers || silentTicks % LONE_PROBE_TICKS === 0) probeNode(stopped).catch(() => {})
    if (hasOthers && silentTicks >= COMPARE_TICKS && !hasOtherAnswered) probeOthers(stopped).catch(() => {})
    const silentS = (silentTicks * tickMs) / 1_000
    for (const { giveUp, controller } of watches)
      if (isOver(giveUp)) controller.abort(new Error(`no response or heartbeat for ${silentS} s`))
  }
  return {
    answered,
    watch(giveUp, controller) {
      const watch = { giveUp, controller }
      watches.add(watch)
      if (running === undefined) {
        const stopped = new AbortController()
        running = { timer: setInterval(tick, tickMs, stopped.signal), stopped }
      }
      return () => {
        if (!watches.delete(watch) || watches.size > 0) return
        clearInterval(running?.timer)
        running?.stopped.abort(NOT_WANTED)
        running = undefined
        answered() // time without a request is no silence
      }
    }
  }
}
