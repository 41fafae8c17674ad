/**
 * The end of the faults, with the remedies of docs/disaster-recovery.md. Afterwards the network must be
 * connected and HEALTHY, and everything must be readable and have all its copies.
 */
import type { FsckReport } from '@cairn/blocks'
import { createRandom } from '../machine/random.ts'
import { REPLICAS, Violation } from '../oracle/oracle.ts'
import type { Host } from '../scenario/host.ts'
import { join, untilConnected, untilHealthy, untilOffline, verdictOf } from '../scenario/network.ts'
import { DAY, SECOND } from '../scenario/simulate.ts'
import { repair } from './faults.ts'
import { BACKUP, BUCKET } from './plan.ts'
import { flagsOf, hostFor, membersOf, type Run } from './run.ts'
import { putObject, readObject, storeFolder } from './work.ts'

const EXIT_NOT_FOUND = 4
const EXIT_INTEGRITY = 7
/** For the nodes to exchange what they missed, before anybody reads. */
const CATCH_UP_MS = 15 * SECOND
/** Longer than the trash, abandoned uploads and tombstones last. */
const COLLECTION_JUMP_MS = 9 * DAY
/** Four jumps outlast what is retained for 30 days. The rounds after them collect it. */
const COLLECTION_ROUNDS = 8

async function reassemble(run: Run, removal: 'forget' | 'expel'): Promise<void> {
  const { sim, roles } = run
  await Promise.all(membersOf(run).map(repair))
  await untilConnected(sim, membersOf(run))
  const first = roles[0]!.host
  for (const role of roles.filter(({ state }) => state !== 'member')) {
    if (role.state === 'lost') {
      await untilOffline(sim, first, [role.host])
      // After a long jump the node has already been dropped from the list.
      const line = removal === 'expel' ? `expel ${role.host.name} --yes` : `forget ${role.host.name}`
      await first.cairn(line, { exit: [0, EXIT_NOT_FOUND] })
    }
    role.host = hostFor(sim, role.plan)
    role.state = 'member'
    role.snapshot = undefined
    await join(role.host, first, flagsOf(role.plan))
  }
  await untilConnected(sim, membersOf(run))
  await sim.sleep(CATCH_UP_MS)
}

/** Resolves to the reason if the read fails. */
async function readFolder(run: Run, host: Host, name: string): Promise<string | undefined> {
  const ref = await host.cairn(`ref get ${name} --latest --json`, { exit: 'any' })
  if (ref.exit === EXIT_NOT_FOUND) return void run.oracle.checkRead(name, undefined)
  if (ref.exit !== 0) return ref.stdout
  const { root } = JSON.parse(ref.stdout)
  if (root === undefined) return void run.oracle.checkRead(name, undefined)
  const output = `/tmp/${run.sim.steps.length}`
  const { exit, stderr } = await host.cairn(`get ${root} --output ${output}`, { exit: 'any' })
  return exit === 0 ? void run.oracle.checkRead(name, host.readFiles(output)) : stderr
}

/** Reads everything, and stores again what was allowed to be lost. */
async function readAll(run: Run, host: Host, label: string): Promise<void> {
  for (const target of run.oracle.histories.keys()) {
    const [, key] = target.split('/')
    const failure = key === undefined ? await readFolder(run, host, target) : await readObject(run, host, key)
    if (failure === undefined) continue
    run.oracle.checkUnreadable(target, failure)
    if (key === undefined) await storeFolder(run, host, target, run.folders.get(target)!, label)
    else await putObject(run, host, key, createRandom(`${label} ${key}`).bytes(2_000), label)
    const again = key === undefined ? await readFolder(run, host, target) : await readObject(run, host, key)
    if (again !== undefined) throw new Violation('storing again heals', `${target} cannot be read: ${again}`)
  }
}

export async function settle(run: Run, removal: 'forget' | 'expel', label: string): Promise<void> {
  const { sim, oracle } = run
  await reassemble(run, removal)
  const host = run.roles[1]!.host
  if (oracle.losses > 0) {
    for (const one of membersOf(run)) if ((await verdictOf(one)) === 'healthy') oracle.checkHealthy(one, 1)
    await host.cairn('recover --yes', { exit: [0, EXIT_INTEGRITY] })
  }
  await readAll(run, host, label)
  if (oracle.losses > 0)
    await host.cairn('recover --yes --discard-lost-ranges --accept-losses', { exit: [0, EXIT_INTEGRITY] })
  await untilHealthy(sim, host)
  // A write in flight is no shortage, so HEALTHY may come a moment before the last copy.
  await sim.sleep(CATCH_UP_MS)
  oracle.checkHealthy(host, REPLICAS)
  for (const history of oracle.histories.values()) history.markReplicated()
  oracle.losses = 0
}

/** An upload whose journal is lost leaks claims without a name, which only `fsck --repair` ends. */
async function endLeaksOfLostUploads(host: Host): Promise<void> {
  const { problems = [] }: Partial<FsckReport> = JSON.parse(
    (await host.cairn('fsck --json', { exit: 'any' })).stdout
  )
  if (problems.length > 0 && problems.every(({ name }) => name === undefined))
    await host.cairn('fsck --repair')
}

/** Removes everything. Its blocks must then be freed, and fsck must find nothing. */
export async function checkCollection(run: Run): Promise<void> {
  const { sim, oracle } = run
  const host = run.roles[1]!.host
  const names = [...oracle.histories.keys()].filter((target) => !target.includes('/') && target !== BACKUP)
  for (const line of [...names.map((name) => `rm ${name}`), `backup rm ${BACKUP}`, `rm ${BUCKET} --yes`])
    await host.cairn(line, { exit: [0, EXIT_NOT_FOUND] })
  if (run.mayHaveLostJournals) await endLeaksOfLostUploads(host)
  for (let round = 0; round < COLLECTION_ROUNDS && oracle.remainingBlocks().length > 0; round++) {
    if (round > 0) sim.jump(COLLECTION_JUMP_MS)
    await sim.sleep(CATCH_UP_MS)
    for (const one of membersOf(run)) await one.cairn('gc --now')
  }
  const fsck = await host.cairn('fsck', { exit: 'any' })
  const remaining = oracle.remainingBlocks()
  if (remaining.length > 0)
    throw new Violation('deleted data is freed', `blocks remain of ${remaining.join('; ')}\n${fsck.stdout}`)
  if (fsck.exit !== 0) throw new Violation('fsck is clean', `${fsck.stdout}\n${fsck.stderr}`)
}
