/** Lifetimes depend on clocks. One may begin by the slowest clock that runs, and end by the fastest. */
import { wallClockMs } from '../machine/machine.ts'
import type { Host } from '../scenario/host.ts'
import { HOUR } from '../scenario/simulate.ts'

/** Longer than any step, so that nothing expires between a check of the time and a read. */
const MARGIN_MS = HOUR

function clocksOf(hosts: readonly Host[]): number[] {
  return hosts.filter(({ isRunning }) => isRunning).map(({ machine }) => wallClockMs(machine))
}

/** The earliest end of a lifetime that begins now. */
export function endOfLifetime(hosts: readonly Host[], lifetimeMs: number): number {
  return Math.min(...clocksOf(hosts)) + lifetimeMs
}

export function mayHavePassed(hosts: readonly Host[], timeMs: number): boolean {
  return Math.max(...clocksOf(hosts)) + MARGIN_MS >= timeMs
}

/** No single clock ends a lock, so the fastest does not count, unless it is right. */
export function mayHaveEndedLock(hosts: readonly Host[], timeMs: number): boolean {
  const [fastest] = hosts.toSorted((a, b) => b.machine.clockOffsetMs - a.machine.clockOffsetMs)
  const others = hosts.filter((host) => host !== fastest || host.machine.clockOffsetMs <= 0)
  return others.some(({ machine }) => wallClockMs(machine) + MARGIN_MS >= timeMs)
}
