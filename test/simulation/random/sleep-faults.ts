/** Nodes that go to sleep, take turns, return, or stay away until they are gone. */
import { DETECTION_MS } from '../oracle/absences.ts'
import { takeCensus } from '../oracle/census.ts'
import type { Host } from '../scenario/host.ts'
import { DAY, HOUR, SECOND } from '../scenario/simulate.ts'
import { membersOf, type Role, type Run } from './run.ts'
import { areConnected } from './sleep-checks.ts'
import { type Departure, SLEEP_DAYS, type SleepFault, SMALL_CAPACITY } from './steps.ts'
import { repair } from './strikes.ts'

/** After a jump or a start, long enough for the overdue timers to take effect. */
export const WAKE_UP_MS = 15 * SECOND
const SHIFT_MS = 8 * HOUR

/** This node and the following ones, without the first. */
function laptopsFrom(run: Run, host: Host): Host[] {
  const laptops = membersOf(run).slice(1)
  const index = Math.max(0, laptops.indexOf(host))
  return [...laptops.slice(index), ...laptops.slice(0, index)]
}

/** They all go at once. */
export async function switchOff({ sim }: Run, hosts: readonly Host[], by: Departure): Promise<void> {
  const running = hosts.filter(({ isRunning }) => isRunning)
  await Promise.all(running.map((host) => (by === 'shut-down' ? host.shutDown() : host.cutPower())))
  if (running.length > 0) await sim.sleep(DETECTION_MS)
}

/** Where some nodes may sleep, only those go off. */
function sleepersAfter(run: Run, host: Host): Host[] {
  const others = laptopsFrom(run, host).slice(1)
  const sleepers = others.filter((one) => run.oracle.absences.maySleep(one))
  return sleepers.length > 0 ? sleepers : others
}

async function takeTurn(run: Run, laptop: Host, by: Departure): Promise<void> {
  const others = membersOf(run)
    .slice(1)
    .filter((host) => host !== laptop)
  await switchOff(run, others, by)
  if (laptop.isRunning) return
  run.sim.jump(SHIFT_MS)
  await repair(laptop)
  await run.sim.sleep(DETECTION_MS)
}

/** Without the first node, those behind routers may take each other for dead. */
async function reboot(run: Run, host: Host): Promise<void> {
  if (!host.isRunning) return
  const { absences } = run.oracle
  if (host === run.roles[0]!.host) run.isSteady &&= membersOf(run).every((one) => absences.maySleep(one))
  await host.shutDown()
  await repair(host)
  await run.sim.sleep(DETECTION_MS)
}

/** Once all offline nodes are gone, their copies are replaced, if enough online nodes have the space. */
async function untilReplaced(run: Run, wasSteady: boolean): Promise<void> {
  const { sim, oracle, network, roles } = run
  oracle.absences.advance(sim.world.scheduler.nowMs)
  const online = oracle.absences.counted()
  const hasSpace = ({ host, plan }: Role) => host.isRunning && !['0', SMALL_CAPACITY].includes(plan.capacity)
  if (!wasSteady || online.some(({ isRunning }) => !isRunning)) return
  if (roles.filter(hasSpace).length < network.replicas) return
  await sim.until('the copies of the nodes that are gone are replaced', () => {
    const { storesWith } = takeCensus(online)
    return oracle.settled.keys.every((key) => storesWith(key).length >= network.replicas)
  })
}

/** @param wasSteady whether the run was steady before this step */
export async function playSleepFault(
  run: Run,
  host: Host,
  fault: SleepFault,
  wasSteady: boolean
): Promise<void> {
  const { sim, oracle } = run
  switch (fault.type) {
    case 'fall-asleep':
      return await switchOff(run, sleepersAfter(run, host).slice(0, fault.count), fault.by)
    case 'take-turn': {
      const laptops = laptopsFrom(run, host)
      return await takeTurn(run, laptops[fault.laptop % laptops.length]!, fault.by)
    }
    case 'change-shift':
      await switchOff(run, [host], 'shut-down')
      await Promise.all(membersOf(run).flatMap((one) => (one === host ? [] : repair(one))))
      return await sim.sleep(DETECTION_MS)
    case 'reboot':
      return await reboot(run, host)
    case 'wake':
      await repair(host)
      return await sim.sleep(WAKE_UP_MS)
    case 'oversleep':
      sim.jump(SLEEP_DAYS * DAY + HOUR)
      await sim.sleep(WAKE_UP_MS)
      return await untilReplaced(run, wasSteady)
    case 'forget-sleeper': {
      const sleeper = membersOf(run).find(({ isRunning }) => !isRunning)
      if (sleeper === undefined || !wasSteady || !host.isRunning || !areConnected(run)) return
      await host.cairn(`forget ${sleeper.name}`)
      oracle.absences.forget(sleeper)
      return await untilReplaced(run, wasSteady)
    }
  }
}
