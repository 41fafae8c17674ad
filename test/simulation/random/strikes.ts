/** The faults that strike one machine in an instant, also in the middle of a command, and their repair. */
import type { Host } from '../scenario/host.ts'
import { untilConnected } from '../scenario/network.ts'
import { SECOND } from '../scenario/simulate.ts'
import { tryCommand } from './commands.ts'
import { membersOf, type Role, type Run } from './run.ts'
import type { Strike, TimedCrash } from './steps.ts'

/** For restarted nodes to exchange what they missed. */
const RESTART_MS = 15 * SECOND

export function strike(run: Run, host: Host, type: Strike['type']): void {
  if (type === 'kill') host.kill()
  else if (type === 'power-cut') host.cutPower()
  else if (type === 'blackout') for (const one of membersOf(run)) one.cutPower()
  else if (type === 'cut-line') host.setLine({ isCut: true })
  // A failed disk stays failed, so that `repair` restarts its node.
  else if (host.machine.disk.writeError !== 'EIO') host.setWriteError(type === 'disk-full' ? 'ENOSPC' : 'EIO')
}

export async function strikeLater(run: Run, role: Role, { type, afterMs, victim }: Strike): Promise<void> {
  const members = membersOf(run)
  const next = members[(members.indexOf(role.host) + 1) % members.length]!
  await run.sim.world.scheduler.sleep(afterMs)
  strike(run, victim === 'this' ? role.host : next, type)
}

/** Resolves to the exit code of the command. */
export async function crashDuring(
  run: Run,
  host: Host,
  { type, afterMs }: TimedCrash,
  line: string,
  stdin?: string
): Promise<number> {
  const crashed = run.sim.world.scheduler.sleep(afterMs).then(() => strike(run, host, type))
  const [{ exit }] = await Promise.all([tryCommand(host, line, stdin), crashed])
  return exit
}

/** Ends the faults of one machine, and starts its node if that is not running. */
export async function repair(host: Host): Promise<void> {
  const { line, disk, clockOffsetMs } = host.machine
  if (line.isCut || line.side !== 0) host.setLine({ isCut: false, side: 0 })
  if (clockOffsetMs !== 0) host.setClock(0)
  // A node stops using a disk that has failed, until it is restarted.
  if (disk.writeError === 'EIO') host.kill()
  if (disk.writeError !== undefined) host.setWriteError(undefined)
  if (!host.isRunning) await host.start('start')
}

export async function restartAll(run: Run): Promise<void> {
  await Promise.all(membersOf(run).map(repair))
  await untilConnected(run.sim, membersOf(run))
  await run.sim.sleep(RESTART_MS)
}
