/**
 * The guarantees about sleepers. The strict ones hold while a run is *steady*: since the network was last
 * HEALTHY nothing has failed, the first node is on, and every other node is online or asleep.
 */
import type { NodeStatus } from '@cairn/client'
import { takeCensus } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import type { CommandResult, Host } from '../scenario/host.ts'
import { peersOf } from '../scenario/network.ts'
import { MINUTE, SECOND } from '../scenario/simulate.ts'
import { EXIT } from './exit-codes.ts'
import { rowsOf } from './json-rows.ts'
import { locksOf } from './locks.ts'
import { isSound, membersOf, type Run } from './run.ts'
import { BACKUP, type Fault, hasSleepers, type Step } from './steps.ts'

const PAUSE_WARNING = 'No old states are removed until it can be read'

/** The nodes notice a departure or a return within this time. */
const AGREEMENT_MS_MAX = MINUTE
const POLL_MS = 2 * SECOND
/** For the last copy of a write in flight, which is no shortage. */
const IN_FLIGHT_MS = 15 * SECOND

/** Each of these only stops or starts nodes or lets time pass, and ends when the others have noticed. */
const HARMLESS_FAULTS: readonly Fault['type'][] = [
  'night',
  'morning',
  'go-away',
  'jump',
  'fall-asleep',
  'take-turn',
  'change-shift',
  'reboot',
  'wake'
]
const NOTICED_FAULTS: readonly Fault['type'][] = [
  ...HARMLESS_FAULTS,
  'lose-disk',
  'oversleep',
  'forget-sleeper'
]

function sleepersOf({ sim, oracle }: Run): Host[] {
  return sim.hosts.filter((host) => oracle.absences.presenceOf(host) === 'asleep')
}

/** Whether the running nodes can all reach each other. */
export function areConnected({ roles, splitOff }: Run): boolean {
  const running = roles.filter(({ host }) => host.isRunning)
  return splitOff === undefined && roles[0]!.host.isRunning && running.every(isSound)
}

/** Undefined if all running nodes list the same sleepers, and the oracle's. */
async function disagreementOf({ sim, oracle }: Run): Promise<string | undefined> {
  const running = sim.hosts.filter(({ isRunning }) => isRunning)
  const views = await Promise.all(running.map(peersOf))
  for (const host of sim.hosts) {
    const presence = oracle.absences.presenceOf(host)
    const seen = views.map((peers) => {
      const { asleep, state } = peers.find(({ name }) => name === host.name) ?? {}
      return asleep ? 'asleep' : state === 'alive' || state === 'suspect' ? 'online' : 'gone'
    })
    if (seen.every((one) => one === (presence === 'unknown' ? seen[0] : presence))) continue
    const answers = running.map(({ name }, i) => `${seen[i]} for ${name}`)
    return `${host.name} is ${presence}, but ${answers.join(', ')}`
  }
  return undefined
}

/** Call it some time after a node has stopped or started. */
export async function checkAgreement(run: Run): Promise<void> {
  const { scheduler } = run.sim.world
  if (!hasSleepers(run.network) || !areConnected(run)) return
  for (const endMs = scheduler.nowMs + AGREEMENT_MS_MAX; ; await scheduler.sleep(POLL_MS)) {
    run.oracle.absences.advance(scheduler.nowMs)
    const disagreement = await disagreementOf(run)
    if (disagreement === undefined) return run.oracle.absences.recordContact()
    if (scheduler.nowMs > endMs) throw new Violation('all agree on who sleeps', disagreement)
  }
}

/** A step that fills a disk changes the placement. */
export function isHarmless(step: Step): boolean {
  if ('settle' in step || 'friend' in step) return true
  if ('fault' in step) return step.fault.type === 'sleep' || HARMLESS_FAULTS.includes(step.fault.type)
  const { work, strike } = step
  return strike === undefined && work.type !== 'fill-quota' && !('change' in work && work.change === 'large')
}

export async function checkSleepAfter(run: Run, step: Step): Promise<void> {
  const { sim, oracle, roles } = run
  if ('fault' in step && NOTICED_FAULTS.includes(step.fault.type)) await checkAgreement(run)
  oracle.absences.advance(sim.world.scheduler.nowMs)
  const sleepers = sleepersOf(run)
  run.isSteady &&=
    roles[0]!.host.isRunning && membersOf(run).every((host) => host.isRunning || sleepers.includes(host))
  if (!run.isSteady || !hasSleepers(run.network)) return
  const areAllAsleep = (holders: string[]) =>
    holders.every((name) => sleepers.some((one) => one.name === name))
  oracle.checkUnmoved((holders) => ('work' in step || 'friend' in step) && areAllAsleep(holders))
}

/** Among friends, the owner's machine and the first node suffice for a backup. */
export function mustBackUp({ network, isSteady, fillers, roles }: Run, host: Host): boolean {
  const isOwner = network.kind === 'friends' && host === roles[1]!.host
  return isOwner && hasSleepers(network) && isSteady && fillers.length === 0
}

/**
 * Whether the backup's name must have its quorum too. The owner takes the first node for the server at once
 * only if it stores nothing, or no friend can be dialled (docs/known-issues.md).
 */
export function mustHaveQuorum(run: Run, host: Host): boolean {
  const [server, , ...friends] = run.network.nodes
  return mustBackUp(run, host) && (server!.capacity === '0' || friends.every(({ router }) => router))
}

interface ListedState {
  name: string
  root?: string
  owner?: string
}

/**
 * Only the last state of a replaced machine tells whether a disk is absent. So its successor must remove no
 * state until it can read that one, and must say so.
 */
function mustPauseRetention(run: Run, [newest, ...older]: ListedState[], warnings: string): boolean {
  const inherited = older.find(({ owner }) => owner !== newest?.owner)
  if (inherited === undefined || !warnings.includes(PAUSE_WARNING)) return false
  const census = takeCensus(run.sim.hosts)
  const sleepers = sleepersOf(run).map(({ name }) => name)
  const blocks = census.blocksOf({ files: {}, root: inherited.root })
  const areAsleep = (holders: string[]) =>
    holders.length > 0 && holders.every((name) => sleepers.includes(name))
  return blocks.map(census.storesWith).some(areAsleep)
}

/**
 * Beside the states that `--keep-last` retains, only locked ones and the last complete one may stay.
 * @param warnings those of the last run
 */
export async function checkPruned(run: Run, host: Host, warnings: string): Promise<void> {
  const { backupStates } = run
  const { stdout } = await host.cairn(`backup ls ${BACKUP} --json`)
  const locked = (await locksOf(host)).map(({ root }) => root)
  const listed = rowsOf<ListedState>(stdout).filter(({ root }) => root !== undefined)
  if (mustPauseRetention(run, listed, warnings)) return
  const states = listed.filter(({ root }) => !locked.includes(root as string))
  if (states.length > backupStates.keepLast + 1)
    throw new Violation('the owner and a server suffice', `${states.map(({ name }) => name)} are retained`)
}

/** In a steady run a read fails only for a block whose holders sleep, and names one of them. */
export function checkFailedRead(run: Run, root: string, { exit, stderr }: CommandResult): void {
  if (!run.isSteady || !hasSleepers(run.network)) return
  const census = takeCensus(run.sim.hosts)
  const content = { files: {}, root }
  if (!census.isIntact(content)) return
  const sleepers = sleepersOf(run).map(({ name }) => name)
  const toWake = census
    .blocksOf(content)
    .map(census.storesWith)
    .filter((holders) => holders.every((name) => sleepers.includes(name)))
    .flat()
  const isNamed = stderr.split(/\W+/).some((word) => toWake.includes(word))
  if (isNamed && exit !== EXIT.notFound && exit !== EXIT.integrity) return
  const cause = toWake.length === 0 ? 'all its blocks are online' : `${[...new Set(toWake)]} must wake`
  throw new Violation('sleeping data is not lost', `${cause}, but a read exited with ${exit}: ${stderr}`)
}

/** While nodes may be asleep, HEALTHY stands for all copies, and no repair would hide a missing one. */
export async function checkVerdict(run: Run, host: Host, verdict: NodeStatus['verdict']): Promise<void> {
  const { sim, oracle, network } = run
  if (verdict === 'lost' && run.isSteady && sleepersOf(run).length > 0)
    throw new Violation('sleeping data is not lost', `${host.name} says LOST`)
  if (verdict !== 'healthy') return
  const counted = oracle.absences.counted()
  oracle.checkHealthy(host, 1, counted)
  if (!sim.hosts.some((one) => !one.isRunning && oracle.absences.maySleep(one))) return
  await sim.sleep(IN_FLIGHT_MS)
  oracle.checkHealthy(host, network.replicas, counted)
}
