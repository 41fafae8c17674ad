/**
 * The end of the faults, with the remedies of docs/operate/disaster-recovery.md. Afterwards the network must
 * be connected and HEALTHY, and everything must be readable and have all its copies.
 */
import { createRandom } from '../machine/random.ts'
import { Violation } from '../oracle/violation.ts'
import { DATA_DIRECTORY, type Host } from '../scenario/host.ts'
import { join, peersOf, untilConnected, untilHealthy, untilOffline, verdictOf } from '../scenario/network.ts'
import { DAY, SECOND } from '../scenario/simulate.ts'
import { setReplicas } from './administration.ts'
import { ballastNameOf, makeSpaceIfAdvised, untilCopiesRest } from './ballast.ts'
import { EXIT } from './exit-codes.ts'
import { readFolder, storeFolder } from './folders.ts'
import { checkListings } from './listings.ts'
import { deleteObject, isVersion, putObject, readObject } from './objects.ts'
import { freeQuota } from './quota.ts'
import { allowNewestBackup, allowStatesOfSmallSide } from './recovered-states.ts'
import { checkListed, collectEverywhere } from './retention.ts'
import {
  addS3Key,
  flagsOf,
  hostFor,
  membersOf,
  type Role,
  type Run,
  recoverKey,
  registerHost,
  workersOf
} from './run.ts'
import { checkAgreement } from './sleep-checks.ts'
import { BACKUP, type Remedy } from './steps.ts'
import { crashDuring, repair, restartAll } from './strikes.ts'
import type { Writer } from './write.ts'

/** For the nodes to exchange what they missed, before anybody reads. */
export const CATCH_UP_MS = 15 * SECOND
/** A node tries to update the name of a pending state every 35 s. */
const PUBLICATION_MS = 45 * SECOND

/** The lifetime of the pins that retain the losing side of a fork. */
const FORK_PIN_MS = 30 * DAY

/** Nodes that can connect again do so within a minute. */
const RECONNECTION_MS_MAX = 60 * SECOND

async function checkVerdict({ oracle }: Run, host: Host): Promise<void> {
  if ((await verdictOf(host)) === 'healthy') oracle.checkHealthy(host, 1)
}

/** Resolves to true if a first attempt of the command was made, and cut short. */
async function crashIfPlanned(
  run: Run,
  host: Host,
  { crash }: Remedy,
  command: NonNullable<Remedy['crash']>['during'],
  line: string,
  stdin?: string
): Promise<boolean> {
  if (crash?.during !== command) return false
  await crashDuring(run, host, crash, line, stdin)
  await restartAll(run)
  return true
}

async function replace(run: Run, role: Role, remedy: Remedy): Promise<void> {
  const { removal, user } = remedy
  const { sim, roles, network } = run
  const first = roles[0]!.host
  if (role.state === 'lost') await untilOffline(sim, first, [role.host])
  if (role.state === 'lost' && network.kind !== 'public') {
    // After a long jump the node has already been dropped from the list.
    const line = removal === 'expel' ? `expel ${role.host.name} --yes` : `forget ${role.host.name}`
    if (await crashIfPlanned(run, first, remedy, 'forget', line)) await untilOffline(sim, first, [role.host])
    await first.cairn(line, { exit: [0, EXIT.notFound] })
  }
  run.oracle.absences.forget(role.host)
  role.host = hostFor(sim, role.plan)
  registerHost(run, role)
  role.state = 'member'
  role.snapshot = undefined
  await join(role.host, first, flagsOf(network, role.plan))
  if (run.phrase !== undefined && workersOf(run).includes(role))
    await crashIfPlanned(run, role.host, remedy, 'key recover', 'key recover', run.phrase)
  if (user !== 'anxious' || !workersOf(run).includes(role)) return await recoverKey(run, role)
  await sim.sleep(CATCH_UP_MS)
  await verdictOf(role.host)
  await recoverKey(run, role)
  await checkVerdict(run, role.host)
}

async function reassemble(run: Run, remedy: Remedy): Promise<void> {
  const { sim, roles } = run
  await Promise.all(membersOf(run).map(repair))
  await untilConnected(sim, membersOf(run), RECONNECTION_MS_MAX)
  for (const role of roles) if (role.state !== 'member') await replace(run, role, remedy)
  await untilConnected(sim, membersOf(run))
  await sim.sleep(CATCH_UP_MS)
  if (run.network.kind === 'friends') await forgetOffline(roles[1]!.host)
  await checkAgreement(run)
}

/** Among friends, each node has its own list of forgotten ones. */
async function forgetOffline(host: Host): Promise<void> {
  for (const { id, state } of await peersOf(host)) if (state === 'dead') await host.cairn(`forget ${id}`)
}

/** The user's names: folders, backups and buckets. */
export function namesOf({ folders, expiringNames, schedules, buckets }: Run): string[] {
  return [...folders.keys(), ...expiringNames, ...schedules.keys(), ...buckets]
}

/** A name without a fork refuses the command, and one that the other side has created may be missing. */
async function resolveForks(run: Run, host: Host): Promise<void> {
  const { sim, oracle, otherPerson } = run
  oracle.nameStates.mayExpire(oracle.endOfLifetime(FORK_PIN_MS))
  await otherPerson?.host.cairn(`ref resolve ${BACKUP}`, { exit: [0, EXIT.usage] })
  const otherBackups = [...run.otherBackups].flatMap((name) => [name, `${name}@partial`])
  const ballast = run.network.fullPercent ? [ballastNameOf(run, host)] : []
  for (const name of [...namesOf(run), ...otherBackups, ...ballast])
    await host.cairn(`ref resolve ${name}`, { exit: [0, EXIT.usage, EXIT.notFound] })
  sim.jump(DAY)
  oracle.releaseExpired()
  await sim.sleep(CATCH_UP_MS)
  for (const one of membersOf(run)) await one.cairn('gc --now')
  oracle.checkBothSidesRetained()
}

/** Among friends, each person recovers their own names. */
async function recover(run: Run, host: Host, flags = ''): Promise<void> {
  const { network, otherPerson } = run
  for (const one of network.kind === 'friends' && otherPerson ? [host, otherPerson.host] : [host]) {
    const { stdout } = await one.cairn(`recover --yes ${flags}`.trim(), { exit: [0, EXIT.integrity] })
    if (one === host) allowNewestBackup(run, stdout)
  }
}

function read({ run, host }: Writer, target: string): Promise<string | undefined> {
  return target.includes('/') ? readObject(run, host, target) : readFolder(run, host, target)
}

/** A version cannot be written a second time, so it is deleted. */
function storeAgain(writer: Writer, target: string): Promise<unknown> {
  if (!target.includes('/')) return storeFolder(writer, target, writer.run.folders.get(target)!.files)
  if (isVersion(target)) return deleteObject(writer, target)
  return putObject(writer, target, createRandom(`${writer.label} ${target}`).bytes(2_000))
}

/** Reads everything, and stores again what was allowed to be lost. */
async function readAll(writer: Writer): Promise<void> {
  const { run, host } = writer
  for (const target of run.oracle.histories.keys()) {
    const failure = (await read(writer, target)) ?? run.oracle.damageOf(target)
    if (failure === undefined) continue
    run.oracle.checkUnreadable(target, failure)
    await storeAgain(writer, target)
    const again = await read(writer, target)
    if (again !== undefined) throw new Violation('storing again heals', `${target} cannot be read: ${again}`)
  }
  await checkListed(run, host)
}

/** A backup without a quorum is an unfinished write, until its node has updated the name. */
function hasPendingState(host: Host): boolean {
  return Object.keys(host.readFiles(`${DATA_DIRECTORY}/backups`)).some((file) => file.endsWith('.pending'))
}

/** Once a node says HEALTHY, everything must have all its copies. */
export async function untilReplicated(run: Run, host: Host): Promise<void> {
  const { sim, oracle, network } = run
  await makeSpaceIfAdvised(run, host)
  await untilHealthy(sim, host).catch(async (error: unknown) => {
    if ((await verdictOf(host)) !== 'lost') throw error
    throw new Violation('LOST means a loss', `${host.name} says LOST, although everything has been read`)
  })
  // A write in flight is no shortage, so HEALTHY may come a moment before the last copy.
  await sim.sleep(CATCH_UP_MS)
  await checkAgreement(run)
  oracle.checkHealthy(host, network.replicas)
  await untilCopiesRest(run)
  await checkListings(run, host)
  oracle.recordAllReplicated()
  run.isCalm = true
  run.isSteady = true
}

export async function settle(run: Run, remedy: Remedy, label: string): Promise<void> {
  const { oracle, network } = run
  run.isSteady = false
  await allowStatesOfSmallSide(run)
  await reassemble(run, remedy)
  const host = run.roles[1]!.host
  if (run.splitOff !== undefined) await resolveForks(run, host)
  const needsRecovery = oracle.losses > 0 || run.splitOff !== undefined
  run.splitOff = undefined
  if (needsRecovery) {
    const observers = network.kind === 'private' ? membersOf(run) : [host]
    if (remedy.user !== 'hasty') for (const one of observers) await checkVerdict(run, one)
    await crashIfPlanned(run, host, remedy, 'recover', 'recover --yes')
    await recover(run, host)
    if (remedy.user === 'hasty') await collectEverywhere(run)
  }
  if (run.hasRaisedFactor) await host.cairn(setReplicas(network.replicas))
  run.hasRaisedFactor = false
  if (network.buckets !== 'none' && host.s3Key === undefined) await addS3Key(run, host)
  await freeQuota({ run, host, label })
  if (membersOf(run).some(hasPendingState)) await run.sim.sleep(PUBLICATION_MS)
  await readAll({ run, host, label })
  if (needsRecovery) await recover(run, host, '--discard-lost-ranges --accept-losses')
  await untilReplicated(run, host)
}
