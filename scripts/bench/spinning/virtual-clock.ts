/**
 * A clock for modelled disks under real code. It jumps to the next completion whenever the whole process is
 * waiting, so CPU and network take no time and the machine's load hardly matters. Needs Linux.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { performance } from 'node:perf_hooks'
import { setTimeout as wait } from 'node:timers/promises'

/** The process counts as waiting once its event loop has been idle for half of this time, ms. */
const QUIET_MS = 2

export class VirtualClock {
  nowMs = 0
  readonly #pending: { atMs: number; run: () => void }[] = []

  at(atMs: number, run: () => void): void {
    this.#pending.push({ atMs, run })
    if (this.#pending.length === 1) void this.#advance()
  }

  async #advance(): Promise<void> {
    for (let isLast = false; !isLast;) {
      while (!(await isWaiting()));
      const [next] = this.#pending.sort((a, b) => a.atMs - b.atMs).splice(0, 1)
      if (next === undefined) return
      isLast = this.#pending.length === 0
      this.nowMs = next.atMs
      next.run()
    }
  }
}

async function isWaiting(): Promise<boolean> {
  const wereAsleep = areThreadsAsleep()
  const before = performance.eventLoopUtilization()
  await wait(QUIET_MS)
  if (!wereAsleep) return false
  const { idle, active } = performance.eventLoopUtilization(before)
  return idle >= QUIET_MS / 2 && active < QUIET_MS / 2 && areThreadsAsleep()
}

/** Whether no other thread is running, ready to run or waiting for the real disk. */
function areThreadsAsleep(): boolean {
  return readdirSync('/proc/self/task').every((id) => {
    if (Number(id) === process.pid) return true
    try {
      const stat = readFileSync(`/proc/self/task/${id}/stat`, 'latin1')
      return stat[stat.lastIndexOf(')') + 2] === 'S'
    } catch {
      return false // it has just ended
    }
  })
}
