/**
 * Bit rot in one copy of a folder's block. The guarantees leave out corruption that nothing has read, so the
 * step itself reads and scrubs, and ends only when the copy is replaced.
 */
import { takeCensus } from '../oracle/census.ts'
import { storedCopies } from '../oracle/stored-blocks.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { readFolder } from './folders.ts'
import { type Run, runningFrom } from './run.ts'
import { FOLDERS } from './steps.ts'

/** Call it while every node is online. */
export async function corruptBlock(run: Run, host: Host): Promise<void> {
  const { sim, oracle, network, roles } = run
  const name = FOLDERS[0]!
  const { content } = oracle.historyOf(name).current
  const census = takeCensus(sim.hosts)
  if (content === undefined || census.copiesOf(content) < network.replicas) return
  const keys = census.blocksOf(content)
  const { disk } = host.machine
  const copies = storedCopies(disk).filter(({ key }) => keys.includes(key))
  if (copies.length === 0) return
  const { inode, end } = sim.random.pick(copies)
  sim.record(`${host.name}: a block of ${name} rots`)
  disk.corrupt(inode, end - 1)
  const reader = runningFrom(
    run,
    roles.findIndex((role) => role.host === host)
  )!.host
  const failure = await readFolder(run, reader, name)
  if (failure !== undefined) throw new Violation('retained data stays', `${name} cannot be read: ${failure}`)
  await host.cairn('scrub --now')
  await sim.until('the copy is replaced', () => takeCensus(sim.hosts).copiesOf(content) >= network.replicas)
}
