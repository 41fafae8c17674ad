/**
 * The end of the faults, with the remedies of docs/operate/disaster-recovery.md. Afterwards the network must
 * be connected and HEALTHY, and everything must be readable and have all its copies.
 */
import { createRandom } from '../machine/random.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { join, peersOf, untilConnected, untilHealthy, untilOffline, verdictOf } from '../scenario/network.ts'
import { DAY, SECOND } from '../scenario/simulate.ts'
import { setReplicas } from './administration.ts'
import { EXIT } from './exit-codes.ts'
import { repair } from './faults.ts'
import { readFolder, storeFolder } from './folders.ts'
import { deleteObject, isVersion, putObject, readObject } from './objects.ts'
import { checkListed, collectEverywhere } from './retention.ts'
import { flagsOf, hostFor, membersOf, type Role, type Run, recoverKey, workersOf } from './run.ts'
import { BUCKET, type Remedy, VERSIONED_BUCKET } from './steps.ts'
import type { Writer } from './write.ts'

/** For the nodes to exchange what they missed, before anybody reads. */
export const CATCH_UP_MS = 15 * SECOND

/** Nodes that can connect again do so within a minute. */
const RECONNECTION_MS_MAX = 60 * SECOND

async function checkVerdict({ oracle }: Run, host: Host): Promise<void> {
  if ((await verdictOf(host)) === 'healthy') oracle.checkHealthy(host, 1)
}

async function replace(run: Run, role: Role, { removal, user }: Remedy): Promise<void> {
  const { sim, roles, network } = run
  const first = roles[0]!.host
  if (role.state === 'lost') await untilOffline(sim, first, [role.host])
  if (role.state === 'lost' && network.kind !== 'public') {
    // After a long jump the node has already been dropped from the list.
    const line = removal === 'expel' ? `expel ${role.host.name} --yes` : `forget ${role.host.name}`
    await first.cairn(line, { exit: [0, EXIT.notFound] })
  }
  role.host = hostFor(sim, role.plan)
  role.state = 'member'
  role.snapshot = undefined
  await join(role.host, first, flagsOf(role.plan))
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
}

/** Among friends, each node has its own list of forgotten ones. */
async function forgetOffline(host: Host): Promise<void> {
  for (const { id, state } of await peersOf(host)) if (state === 'dead') await host.cairn(`forget ${id}`)
}

/** The user's names: folders, backups and buckets. */
export function namesOf({ network, folders, hasVersions }: Run): string[] {
  const buckets = network.kind === 'private' ? [BUCKET] : []
  return [...folders.keys(), ...buckets, ...(hasVersions ? [VERSIONED_BUCKET] : [])]
}

/** A name without a fork refuses the command, and one that the other side has created may be missing. */
async function resolveForks(run: Run, host: Host): Promise<void> {
  const { sim, oracle } = run
  for (const name of namesOf(run))
    await host.cairn(`ref resolve ${name}`, { exit: [0, EXIT.usage, EXIT.notFound] })
  sim.jump(DAY)
  await sim.sleep(CATCH_UP_MS)
  for (const one of membersOf(run)) await one.cairn('gc --now')
  oracle.checkBothSidesRetained()
}

async function recover(host: Host, flags = ''): Promise<void> {
  await host.cairn(`recover --yes ${flags}`.trim(), { exit: [0, EXIT.integrity] })
}

function read({ run, host }: Writer, target: string): Promise<string | undefined> {
  return target.includes('/') ? readObject(run, host, target) : readFolder(run, host, target)
}

/** A version cannot be written a second time, so it is deleted. */
function storeAgain(writer: Writer, target: string): Promise<void> {
  const [, key] = target.split('/')
  if (key === undefined) return storeFolder(writer, target, writer.run.folders.get(target)!.files)
  if (isVersion(target)) return deleteObject(writer, target)
  return putObject(writer, key, createRandom(`${writer.label} ${key}`).bytes(2_000))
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

/** Once a node says HEALTHY, everything must have all its copies. */
export async function untilReplicated(run: Run, host: Host): Promise<void> {
  const { sim, oracle, network } = run
  await untilHealthy(sim, host)
  // A write in flight is no shortage, so HEALTHY may come a moment before the last copy.
  await sim.sleep(CATCH_UP_MS)
  oracle.checkHealthy(host, network.replicas)
  oracle.markAllReplicated()
  run.isCalm = true
}

export async function settle(run: Run, remedy: Remedy, label: string): Promise<void> {
  const { oracle, network } = run
  await reassemble(run, remedy)
  const host = run.roles[1]!.host
  if (run.splitOff !== undefined) await resolveForks(run, host)
  const needsRecovery = oracle.losses > 0 || run.splitOff !== undefined
  run.splitOff = undefined
  if (needsRecovery) {
    const observers = network.kind === 'private' ? membersOf(run) : [host]
    if (remedy.user !== 'hasty') for (const one of observers) await checkVerdict(run, one)
    await recover(host)
    if (remedy.user === 'hasty') await collectEverywhere(run)
  }
  if (run.hasRaisedFactor) await host.cairn(setReplicas(network.replicas))
  run.hasRaisedFactor = false
  await readAll({ run, host, label })
  if (needsRecovery) await recover(host, '--discard-lost-ranges --accept-losses')
  await untilReplicated(run, host)
}
