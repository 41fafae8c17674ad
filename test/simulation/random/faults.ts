/**
 * The faults of a random run. They last until the network settles. No more disks are lost in between than
 * the guarantees allow.
 */
import type { Host } from '../scenario/host.ts'
import { SECOND } from '../scenario/simulate.ts'
import type { Crash, Fault } from './plan.ts'
import { membersOf, type Role, type Run, runningFrom } from './run.ts'

/** Long enough for the others to miss a node, and to replace it as a voter. */
const DETECTION_MS = 25 * SECOND
/** After a jump, long enough for the overdue timers to take effect. */
const WAKE_UP_MS = 15 * SECOND
/** With fewer nodes, names survive only the loss of a minority. */
const NODES_FOR_TWO_LOSSES = 5

export function crash(run: Run, host: Host, type: Crash): void {
  run.mayHaveLostJournals ||= type !== 'kill'
  if (type === 'kill') host.kill()
  else for (const one of type === 'blackout' ? membersOf(run) : [host]) one.cutPower()
}

/** Ends the faults of one machine, and starts its node if that is not running. */
export async function repair(host: Host): Promise<void> {
  const { line, disk, clockOffsetMs } = host.machine
  if (line.isCut) host.setLine({ isCut: false })
  if (clockOffsetMs !== 0) host.setClock(0)
  // A node stops using a disk that has failed, until it is restarted.
  if (disk.writeError === 'EIO') host.kill()
  if (disk.writeError !== undefined) host.setWriteError(undefined)
  if (!host.isRunning) await host.start('start')
}

function mayLoseDisk(run: Run, role: Role): boolean {
  const allowed = run.roles.length >= NODES_FOR_TWO_LOSSES ? 2 : 1
  const hasOneLeft = run.roles.some(({ state }) => state === 'left')
  return role !== run.roles[0] && run.oracle.losses < allowed && !hasOneLeft
}

async function leave(run: Run, role: Role): Promise<void> {
  const storing = run.roles.filter(({ plan }) => plan.capacity !== '0' && plan.capacity !== '32MiB')
  const isSound = ({ host: { isRunning, machine } }: Role) =>
    isRunning && !machine.line.isCut && machine.disk.writeError === undefined
  if (role === run.roles[0] || storing.length <= 3 || run.oracle.losses > 0 || !run.roles.every(isSound))
    return
  await role.host.cairn('leave')
  role.state = 'left'
  role.host.replaceDisk()
}

export async function playFault(run: Run, index: number, fault: Fault): Promise<void> {
  const { sim, roles, oracle } = run
  // A lost disk is most dangerous on a node that was writing.
  const role = (fault.type === 'lose-disk' && runningFrom(run, index || 1)) || roles[index]!
  const { host } = role
  if (role.state !== 'member') return
  switch (fault.type) {
    case 'kill':
    case 'power-cut':
    case 'blackout':
      return crash(run, host, fault.type)
    case 'shut-down':
      return await host.shutDown()
    case 'start':
      return await repair(host)
    case 'night':
      // Only this node and the first stay on.
      for (const other of membersOf(run).slice(1)) {
        if (other === roles[index || 1]?.host || !other.isRunning) continue
        await other.shutDown()
        await sim.sleep(DETECTION_MS)
      }
      return
    case 'cut-line':
      return host.setLine({ isCut: true })
    case 'new-address':
      return role.plan.isBehindRouter ? host.changeAddress() : undefined
    case 'disk-full':
    case 'disk-error':
      return host.setWriteError(fault.type === 'disk-full' ? 'ENOSPC' : 'EIO')
    case 'wrong-clock':
      return host.setClock(fault.ms)
    case 'sleep':
      return await sim.sleep(fault.ms)
    case 'jump':
      sim.jump(fault.ms)
      return await sim.sleep(WAKE_UP_MS)
    case 'snapshot':
      // The manual allows a backup of a stopped node.
      await host.shutDown()
      role.snapshot = host.machine.disk.snapshot()
      return await repair(host)
    case 'lose-disk':
    case 'restore-snapshot':
      if (!mayLoseDisk(run, role) || (fault.type === 'restore-snapshot' && role.snapshot === undefined))
        return
      host.replaceDisk(fault.type === 'lose-disk' ? undefined : role.snapshot)
      if (fault.type === 'lose-disk') role.state = 'lost'
      role.snapshot = undefined
      oracle.losses++
      run.mayHaveLostJournals = true
      return await sim.sleep(DETECTION_MS)
    case 'leave':
      return await leave(run, role)
  }
}
