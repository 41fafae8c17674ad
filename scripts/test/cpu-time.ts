/** CPU time of a test file with all of its processes. It comes from /proc, and is zero on other systems. */
import { type Owner, pidsOf, statOf } from './leaks.ts'

/** The unit of times in /proc, the same on every Linux. */
const TICKS_PER_SECOND = 100
/** Nobody inherits the time of a daemon when it exits, so daemons are sampled. */
const SAMPLE_MS = 3_000

const total = (values: number[]): number => values.reduce((sum, value) => sum + value, 0)

/** User and system time of a process and of the children that it has waited for. */
function secondsOf(pid: number): number {
  return total(statOf(pid).slice(11, 15).map(Number)) / TICKS_PER_SECOND
}

/** Starts measuring. Call the returned function before the main process exits, to get the seconds used. */
export function measureCpu(owner: Owner): () => number {
  if (process.platform !== 'linux') return () => 0
  const before = secondsOf(owner.pid)
  const roots = new Map([[owner.pid, before]])
  const record = (pid: number) => roots.set(pid, Math.max(roots.get(pid) ?? 0, secondsOf(pid)))
  // A lower bound, for a file whose process exits before the last reading.
  let sampled = 0
  const timer = setInterval(() => {
    const pids = pidsOf(owner)
    sampled = Math.max(sampled, total(pids.map(secondsOf)))
    for (const pid of pids) if (!pids.includes(Number(statOf(pid)[1]))) record(pid)
  }, SAMPLE_MS)
  return () => {
    clearInterval(timer)
    record(owner.pid)
    return Math.max(sampled, total([...roots.values()])) - before
  }
}
