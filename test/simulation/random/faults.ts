/**
 * The faults of a random run. They last until a morning, or until the network settles. No more disks are lost
 * in between than the guarantees allow.
 */
import { wallClockMs } from '../machine/machine.ts'
import { DETECTION_MS } from '../oracle/absences.ts'
import { DATA_DIRECTORY, type Host } from '../scenario/host.ts'
import { outlastLeases, untilConnected } from '../scenario/network.ts'
import { MINUTE } from '../scenario/simulate.ts'
import { harmArchive } from './archive-faults.ts'
import { corruptBlock } from './corruption.ts'
import { replaceKey, useNewKey } from './key-replacement.ts'
import { restoreInTurns } from './locked-restore.ts'
import { checkLocksHold } from './locks.ts'
import { playMirrorFault } from './mirrors.ts'
import { isEverybodyOn, isSound, membersOf, type Role, type Run, workersOf } from './run.ts'
import { playSleepFault, WAKE_UP_MS } from './sleep-faults.ts'
import { type Fault, SMALL_CAPACITY, type TimedCrash } from './steps.ts'
import { crashDuring, repair, restartAll, strike } from './strikes.ts'

/** With fewer nodes, names survive only the loss of a minority. */
const NODES_FOR_TWO_LOSSES = 5

function mayLoseDisk(run: Run, role: Role): boolean {
  const allowed = run.roles.length >= NODES_FOR_TWO_LOSSES ? 2 : 1
  const hasOneLeft = run.roles.some(({ state }) => state === 'left')
  return role !== run.roles[0] && run.oracle.losses < allowed && !hasOneLeft && run.splitOff === undefined
}

/** The node keeps its identity and its names. */
function emptyStore({ sim }: Run, host: Host): void {
  host.cutPower()
  sim.record(`${host.name}: lose the store`)
  sim.mayLackClaims = true
  host.writeFiles(`${DATA_DIRECTORY}/store`, {})
}

async function replaceDisk(run: Run, role: Role, disk: Role['snapshot'] | 'empty store'): Promise<void> {
  if (!mayLoseDisk(run, role)) return
  run.oracle.absences.rememberDisk(role.host)
  run.oracle.loseDisk(() =>
    disk === 'empty store' ? emptyStore(run, role.host) : role.host.replaceDisk(disk)
  )
  if (disk === undefined) role.state = 'lost'
  if (run.network.kind !== 'private') run.oracle.nameStates.mayRestart()
  if (role.host === run.sibling?.host) run.sibling.isReady = false
  role.snapshot = undefined
  run.mayLeakClaims = true
  await run.sim.sleep(DETECTION_MS)
}

async function leave(run: Run, role: Role, planned: TimedCrash | undefined): Promise<void> {
  const large = run.roles.filter(({ plan }) => plan.capacity !== '0' && plan.capacity !== SMALL_CAPACITY)
  const isNeeded = role === run.roles[0] || large.length <= run.network.replicas
  const isOwner =
    role.host === run.sibling?.host || (run.network.kind !== 'private' && workersOf(run).includes(role))
  if (isNeeded || isOwner || run.oracle.losses > 0 || !run.roles.every(isSound)) return
  const hasLeft = planned !== undefined && (await crashDuring(run, role.host, planned, 'leave')) === 0
  if (planned !== undefined && !hasLeft) await restartAll(run)
  if (!hasLeft) await role.host.cairn('leave')
  role.state = 'left'
  role.host.replaceDisk()
  run.oracle.absences.forget(role.host)
}

/** This node and the next reach only each other. */
async function partition({ sim, roles }: Run, index: number): Promise<void> {
  for (const one of [index, (index + 1) % roles.length]) roles[one]!.host.setLine({ side: 1 })
  await sim.sleep(DETECTION_MS)
}

async function rebuildIndex(host: Host): Promise<void> {
  await host.shutDown()
  host.setWriteError(undefined)
  host.machine.isOn = true
  await host.cairn('store rebuild')
  await repair(host)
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

/** Whatever ends by the fastest clock may end meanwhile. Locks may not. */
async function clockExcursion(run: Run, host: Host, offsetMs: number, restarts: boolean): Promise<void> {
  const { sim, oracle } = run
  if (!host.isRunning || host.machine.disk.writeError !== undefined) return
  if (restarts) await host.shutDown()
  host.setClock(offsetMs)
  if (restarts) await host.start('start')
  await sim.sleep(MINUTE)
  oracle.releaseExpired()
  oracle.absences.advance(sim.world.scheduler.nowMs)
  await checkLocksHold(run)
  host.setClock(0)
}

/**
 * Only the old phrase reaches the owner's data then. A new machine recovers it, so this one must make way.
 */
async function replaceOwnersKey(run: Run, role: Role): Promise<void> {
  if (!mayLoseDisk(run, role)) return
  await replaceKey(run, role.host)
  await useNewKey(run, role.host)
  await replaceDisk(run, role, undefined)
}

/** Where one node owns all data, these strike that node. */
const FAULTS_OF_A_WRITER: readonly Fault['type'][] = [
  'night',
  'lose-disk',
  'boot-in-1970',
  'outstay-lease',
  'fall-asleep',
  'take-turn',
  'change-shift',
  'restore-in-turns'
]

/** @param wasSteady whether the run was steady before this step */
export async function playFault(run: Run, index: number, fault: Fault, wasSteady: boolean): Promise<void> {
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
    case 'cut-line':
    case 'disk-full':
    case 'disk-error':
      return strike(run, host, fault.type)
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
    case 'new-address':
      return role.plan.router && host.changeAddress()
    case 'wrong-clock':
      return host.setClock(fault.ms)
    case 'clock-excursion':
      return await clockExcursion(run, host, fault.ms, fault.restarts)
    case 'restore-in-turns':
      return wasSteady ? await restoreInTurns(run, host) : undefined
    case 'replace-key': {
      if (!wasSteady || !run.roles.every(isSound)) return
      if (fault.of === 'owner') return await replaceOwnersKey(run, workersOf(run)[0]!)
      const friend = run.roles.at(-1)!.host
      return friend === run.sibling?.host ? undefined : await replaceKey(run, friend)
    }
    case 'boot-in-1970':
      await host.shutDown()
      host.setWriteError(undefined)
      host.setClock(host.machine.clockOffsetMs - wallClockMs(host.machine))
      return await host.start('start')
    case 'sleep':
      run.isCalm = isCalm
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
    case 'lose-store':
      return await replaceDisk(run, role, 'empty store')
    case 'restore-snapshot': {
      // A live snapshot is of the node that did the work, which may be another.
      const restored = [role, ...run.roles].find(({ snapshot, state }) => snapshot && state === 'member')
      return restored && (await replaceDisk(run, restored, restored.snapshot))
    }
    case 'leave':
      return await leave(run, role, fault.crash)
    case 'partition':
      return await partition(run, index)
    case 'corrupt-block':
      run.isCalm = isCalm
      return isEverybodyOn(run) ? await corruptBlock(run, host) : undefined
    case 'lose-archive':
    case 'damage-archive':
      run.isCalm = isCalm
      return wasSteady && isEverybodyOn(run) ? await harmArchive(run, host, fault.type) : undefined
    case 'rebuild-index':
      return await rebuildIndex(host)
    case 'split':
      return await split(run, role)
    case 'add-mirror':
    case 'cut-mirror':
    case 'promote':
    case 'promote-copy':
    case 'remove-mirror':
      run.isCalm = isCalm
      return await playMirrorFault(run, role, fault)
    case 'outstay-lease':
      return await outstayLease(run, host)
    default:
      return await playSleepFault(run, host, fault, wasSteady)
  }
}
