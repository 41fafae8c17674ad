/** One direction of a link: random loss, a drop-tail queue, a fixed rate, and a propagation delay. */

export interface Direction {
  mbit: number
  delayMs: number
  /** The router's queue, as the time that it takes to drain. */
  queueMs: number
  /** The share of packets that are lost, from 0 to 1. */
  loss: number
}

/** Returns the function that gives a packet's time of arrival, or undefined if the packet is dropped. */
export function createLink({ mbit, delayMs, queueMs, loss }: Direction, random = Math.random) {
  let busyUntilMs = 0
  return (bytes: number, nowMs: number): number | undefined => {
    if (busyUntilMs - nowMs > queueMs || random() < loss) return undefined
    busyUntilMs = Math.max(busyUntilMs, nowMs) + (8 * bytes) / (1_000 * mbit)
    return busyUntilMs + delayMs
  }
}
