/**
 * The faults of a random run. They last until a morning, or until the network settles. No more disks are lost
 * in between than the guarantees allow.
 */
import { wallClockMs } from '../machine/machine.ts'
import type { Host } from '../scenario/host.ts'
import { outlastLeases, untilConnected } from '../scenario/network.ts'
import { SECOND } from '../scenario/simulate.ts'
import { membersOf, type Role, type Run, workersOf } from './run.ts'
import type { Crash, Fault } from './steps.ts'

/** Long enough for the others to miss a node, and to replace it as a voter. */
const DETECTION_MS = 25 * SECOND
/** After a jump or a start, long enough for the overdue timers to take effect. */
const WAKE_UP_MS = 15 * SECOND
/** With fewer nodes, names survive only the loss of a minority. */
const NODES_FOR_TWO_LOSSES = 5

export function crash(run: Run, host: Host, type: Crash): void {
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

function isSound({ host: { isRunning, machine } }: Role): boolean {
  return isRunning && !machine.line.isCut && machine.disk.writeError === undefined
}

function mayLoseDisk(run: Run, role: Role): boolean {
  const allowed = run.roles.length >= NODES_FOR_TWO_LOSSES ? 2 : 1
  const hasOneLeft = run.roles.some(({ state }) => state === 'left')
  return role !== run.roles[0] && run.oracle.losses < allowed && !hasOneLeft && run.splitOff === undefined
}

async function replaceDisk(run: Run, role: Role, disk: Role['snapshot']): Promise<void> {
  if (!mayLoseDisk(run, role)) return
  run.oracle.loseDisk(() => role.host.replaceDisk(disk))
  if (disk === undefined) role.state = 'lost'
  role.snapshot = undefined
  run.mayLeakClaims = true
  await run.sim.sleep(DETECTION_MS)
}

async function leave(run: Run, role: Role): Promise<void> {
  const large = run.roles.filter(({ plan }) => plan.capacity !== '0' && plan.capacity !== '32MiB')
  const isNeeded = role === run.roles[0] || large.length <= run.network.replicas
  const isOwner =
    role.host === run.sibling?.host || (run.network.kind !== 'private' && workersOf(run).includes(role))
  if (isNeeded || isOwner || run.oracle.losses > 0 || !run.roles.every(isSound)) return
  await role.host.cairn('leave')
  role.state = 'left'
  role.host.replaceDisk()
}

/** Only this node and the first stay on. They go off one by one, so that the voters can be replaced. */
async function night(run: Run, awake: Host): Promise<void> {
  for (const other of membersOf(run).slice(1)) {
    if (other === awake || !other.isRunning) continue
    await other.shutDown()
    await run.sim.sleep(DETECTION_MS)
  }
}

/** A morning that does not wait for repair. */
async function dawn(run: Run): Promise<void> {
  await Promise.all(membersOf(run).map(repair))
  await untilConnected(run.sim, membersOf(run))
}

/** Once its absence has been noticed, a node that is not needed as a relay must not be missed. */
async function goAway(run: Run, role: Role, wasCalm: boolean): Promise<void> {
  const { network, roles, sim } = run
  await role.host.shutDown()
  await sim.sleep(DETECTION_MS)
  const isRelay = role === roles[0] && roles.some(({ plan }) => plan.router !== undefined)
  run.isCalm = wasCalm && network.kind === 'private' && roles.length > 2 && !isRelay
}

/** The user takes the others for lost, although only the line is cut. */
async function split(run: Run, { host }: Role): Promise<void> {
  if (run.oracle.losses > 0 || !run.roles.every(isSound)) return
  host.setLine({ isCut: true })
  await run.sim.sleep(DETECTION_MS)
  run.splitOff = host
  run.oracle.beginSplit()
  run.mayLeakClaims = true
  const { stdout } = await host.cairn('recover --yes', { exit: 'any' })
  for (const [, name] of stdout.matchAll(/^(\w+): .* it was set back/gm)) run.oracle.setBack(name!)
}

/** The owner stays away until the others have deleted its data. */
async function outstayLease({ sim, oracle }: Run, owner: Host): Promise<void> {
  await owner.shutDown()
  await sim.sleep(DETECTION_MS)
  oracle.expireEverything()
  await outlastLeases(sim)
  await repair(owner)
  await sim.sleep(WAKE_UP_MS)
}

/** Where one node owns all data, these strike that node. */
const FAULTS_OF_A_WRITER: readonly Fault['type'][] = ['night', 'lose-disk', 'boot-in-1970', 'outstay-lease']

export async function playFault(run: Run, index: number, fault: Fault): Promise<void> {
  const { sim, isCalm } = run
  run.isCalm = false
  const strikesOwner = run.network.kind !== 'private' && FAULTS_OF_A_WRITER.includes(fault.type)
  const role = strikesOwner ? workersOf(run)[0]! : run.roles[index]!
  const { host } = role
  if (role.state !== 'member') return
  switch (fault.type) {
    case 'kill':
    case 'power-cut':
    case 'blackout':
      return crash(run, host, fault.type)
    case 'shut-down':
      return await host.shutDown()
    case 'go-away':
      return await goAway(run, role, isCalm)
    case 'night':
      return await night(run, host)
    case 'morning':
      await Promise.all(membersOf(run).map(repair))
      return await sim.sleep(WAKE_UP_MS)
    case 'dawn':
      return await dawn(run)
    case 'restart':
      for (const one of membersOf(run).slice(1)) await one.shutDown()
      return await dawn(run)
    case 'start-offline':
      await host.shutDown()
      host.setWriteError(undefined)
      host.setLine({ isCut: true })
      await host.start('start')
      return await sim.sleep(DETECTION_MS)
    case 'cut-line':
      return host.setLine({ isCut: true })
    case 'new-address':
      return role.plan.router && host.changeAddress()
    case 'disk-full':
    case 'disk-error':
      // A failed disk stays failed, so that `repair` restarts its node.
      if (host.machine.disk.writeError === 'EIO') return
      return host.setWriteError(fault.type === 'disk-full' ? 'ENOSPC' : 'EIO')
    case 'wrong-clock':
      return host.setClock(fault.ms)
    case 'boot-in-1970':
      await host.shutDown()
      host.setWriteError(undefined)
      host.setClock(host.machine.clockOffsetMs - wallClockMs(host.machine))
      return await host.start('start')
    case 'sleep':
      return await sim.sleep(fault.ms)
    case 'jump':
      if (run.network.kind === 'public') run.oracle.mayStrandSingleCopies()
      sim.jump(fault.ms)
      return await sim.sleep(WAKE_UP_MS)
    case 'snapshot':
      // The manual allows a backup of a stopped node.
      await host.shutDown()
      role.snapshot = host.machine.disk.snapshot()
      return await repair(host)
    case 'lose-disk':
      return await replaceDisk(run, role, undefined)
    case 'restore-snapshot':
      return role.snapshot && (await replaceDisk(run, role, role.snapshot))
    case 'leave':
      return await leave(run, role)
    case 'split':
      return await split(run, role)
    case 'outstay-lease':
      return await outstayLease(run, host)
  }
}
