/** CPU time of a test file with all of its processes. It comes from /proc, and is zero on other systems. */
import { type Owner, pidsOf, statOf } from './leaks.ts'

/** The unit of times in /proc, the same on every Linux. */
const TICKS_PER_SECOND = 100
/** Nobody inherits the time of a daemon when it exits, so daemons are sampled. */
const SAMPLE_MS = 3_000

/** User and system time of a process and of the children that it has waited for. */
function secondsOf(pid: number): number {
  const times = statOf(pid).slice(11, 15)
  return times.reduce((sum, ticks) => sum + Number(ticks), 0) / TICKS_PER_SECOND
}

/** Starts measuring. Call the returned function before the main process exits, to get the seconds used. */
export function measureCpu(owner: Owner): () => number {
  if (process.platform !== 'linux') return () => 0
  const before = secondsOf(owner.pid)
  const roots = new Map([[owner.pid, before]])
  const record = (pid: number) => roots.set(pid, Math.max(roots.get(pid) ?? 0, secondsOf(pid)))
  const timer = setInterval(() => {
    const pids = pidsOf(owner)
    for (const pid of pids) if (!pids.includes(Number(statOf(pid)[1]))) record(pid)
  }, SAMPLE_MS)
  return () => {
    clearInterval(timer)
    record(owner.pid)
    return [...roots.values()].reduce((sum, seconds) => sum + seconds, -before)
  }
}
