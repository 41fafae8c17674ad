/** The snapshot of a running node, as a hypervisor takes it, in the middle of a write. */
import { takeCensus } from '../oracle/census.ts'
import type { Role, Run } from './run.ts'

/** Shorter than the time between the first block of a write and its commit. */
const POLL_MS = 5

/**
 * Takes the snapshot some time after any node has stored a new block, or after the work if that stores none.
 * @param work has begun, but has sent nothing yet
 */
export async function snapshotDuring(
  { sim }: Run,
  role: Role,
  work: Promise<void>,
  afterMs: number
): Promise<void> {
  const { scheduler } = sim.world
  const countBlocks = (): number => {
    const census = takeCensus(sim.hosts)
    return sim.hosts.reduce((sum, host) => sum + census.blockCountOf(host), 0)
  }
  let isWorking = true
  const stop = () => (isWorking = false)
  void work.then(stop, stop)
  for (const before = countBlocks(); isWorking && countBlocks() <= before;) await scheduler.sleep(POLL_MS)
  await scheduler.sleep(afterMs)
  sim.record(`${role.host.name}: snapshot of the running node`)
  role.snapshot = role.host.machine.disk.snapshot()
}
