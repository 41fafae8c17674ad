/** Data that makes the disks of a run 60 to 90 % full, and the space that must remain beside it. */
import type { NodeStatus } from '@cairn/client'
import { createRandom } from '../machine/random.ts'
import { takeCensus } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import type { Files, Host } from '../scenario/host.ts'
import { MINUTE, SECOND } from '../scenario/simulate.ts'
import { EXIT } from './exit-codes.ts'
import { putWithoutName } from './pins.ts'
import { collectEverywhere } from './retention.ts'
import { membersOf, type Run, workersOf } from './run.ts'
import { areConnected } from './sleep-checks.ts'
import type { Writer } from './write.ts'

const BALLAST = 'ballast'
/** The bytes of `SMALL_CAPACITY`, and those of them that a store reserves for its own use. */
const DISK = { bytes: 32 * 1024 * 1024, reservedBytes: 6_500_000 }
const HEADROOM_FROM_PERCENT = 90
/** Smaller files would spread more evenly, and cost more CPU time. */
const FILE_BYTES = 250_000
/** A share that did not fit shrinks by this many, which is about 2 MB on each of four disks. */
const FEWER_FILES = 12
/** A put of this many files reaches every node. */
const NEW_FILES = 4
/** Surplus replicas on a full disk are trimmed within this time. */
const TRIMMING_MS_MAX = 10 * MINUTE
/** Longer than the pauses between two moves. */
const RESTING_MS = 30 * SECOND
const RETRY_MS = 30 * SECOND

function filesOf(label: string, count: number): Files {
  const random = createRandom(label)
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`file${i}`, random.bytes(FILE_BYTES)]))
}

/** Among friends each role has its own, because two machines of one person share their names. */
export function ballastNameOf({ network, roles }: Run, host: Host): string {
  return network.kind === 'friends' ? `${BALLAST}${roles.findIndex((role) => role.host === host)}` : BALLAST
}

/** Among friends no quota suffices for all of it, so each stores a share. */
export async function storeBallast(run: Run): Promise<void> {
  const { network, roles, oracle } = run
  if (network.fullPercent === undefined) return
  const storing = roles.filter(({ plan }) => plan.capacity !== '0')
  const bytesPerDisk = (DISK.bytes * network.fullPercent) / 100 - DISK.reservedBytes
  const owners = network.kind === 'friends' ? storing : workersOf(run).slice(-1)
  const count = (bytesPerDisk * storing.length) / network.replicas / owners.length / FILE_BYTES
  for (const { host } of owners)
    oracle.ballast.push({ files: {}, root: await storeShare(run, host, Math.round(count)) })
}

/**
 * Returns its root. Placement is uneven, so the ballast may fill so many disks that some blocks lack a copy.
 * The user then removes it, and stores less.
 */
async function storeShare(run: Run, host: Host, count: number): Promise<string> {
  const name = ballastNameOf(run, host)
  const mayNotFit = run.network.fullPercent! >= HEADROOM_FROM_PERCENT
  for (let attempt = 0; ; attempt++) {
    const label = `${BALLAST} ${host.name}${' again'.repeat(attempt)}`
    host.writeFiles(`/${BALLAST}`, filesOf(label, count - attempt * FEWER_FILES))
    const { exit, stdout: root } = await host.cairn(
      `put /${BALLAST} --name ${name} --no-encrypt --only-cid`,
      {
        exit: mayNotFit && attempt === 0 ? [0, EXIT.underReplicated] : 0
      }
    )
    host.writeFiles(`/${BALLAST}`, {})
    if (exit === 0) return root
    await host.cairn(`rm ${name} --yes --permanent`)
    await collectEverywhere(run)
    await run.sim.sleep(RESTING_MS)
  }
}

/**
 * Repair does not use the last tenth of a disk. If the ballast alone reaches it and `status` says that repair
 * waits for space, the user removes the ballast. Fuller disks than the ballast explains get no such help.
 */
export async function makeSpaceIfAdvised(run: Run, host: Host): Promise<void> {
  const { sim, network, oracle } = run
  if (oracle.ballast.length === 0) return
  let isAdvised = false
  await sim.until(`${host.name} says HEALTHY, or asks for space`, async () => {
    const { verdict, reason } = await host.api<NodeStatus>('/v1/status')
    isAdvised = reason.includes('once there is free space') && reachesHeadroom(run)
    return isAdvised || verdict === 'healthy'
  })
  if (!isAdvised) return
  oracle.ballast.length = 0
  for (const owner of network.kind === 'friends' ? membersOf(run) : [host])
    await owner.cairn(`rm ${ballastNameOf(run, owner)} --yes --permanent`, { exit: [0, EXIT.notFound] })
  await collectEverywhere(run)
}

/** Placement is uneven, so one disk can get there before the average. Fourth copies do not count. */
function reachesHeadroom({ sim, network, oracle }: Run): boolean {
  if (network.fullPercent! >= HEADROOM_FROM_PERCENT) return true
  const census = takeCensus(sim.hosts.filter(({ isRunning }) => isRunning))
  const stores = oracle.ballast.flatMap(census.blocksOf).map(census.storesWith)
  const copies = Map.groupBy(stores.filter(({ length }) => length <= network.replicas).flat(), (name) => name)
  const limitBytes = (DISK.bytes * HEADROOM_FROM_PERCENT) / 100 - DISK.reservedBytes
  return [...copies.values()].some(({ length }) => (length + 1) * FILE_BYTES >= limitBytes)
}

/** On nearly full disks, copies still move from stand-ins to their holders after the status is HEALTHY. */
export async function untilCopiesRest(run: Run): Promise<void> {
  const { sim, oracle } = run
  if (oracle.ballast.length === 0) return
  const blockCounts = (): string => sim.hosts.map(takeCensus(sim.hosts).blockCountOf).join()
  await sim.until('no copy moves any more', async () => {
    const before = blockCounts()
    await sim.sleep(RESTING_MS)
    return blockCounts() === before
  })
}

/** Once all nodes are back, a put gets all its copies again, and needs no other command for that. */
export async function awaitSpace(writer: Writer): Promise<void> {
  const { run, label } = writer
  const { scheduler } = run.sim.world
  const isOn = (host: Host) => host.isRunning
  if (!areConnected(run) || !membersOf(run).every(isOn) || run.oracle.losses > 0) return
  const files = filesOf(label, NEW_FILES)
  for (
    const endMs = scheduler.nowMs + TRIMMING_MS_MAX;
    scheduler.nowMs < endMs;
    await run.sim.sleep(RETRY_MS)
  )
    if (await putWithoutName(writer, files, { needsAllCopies: true })) return
  throw new Violation('repair never wedges a network', `${writer.host.name} cannot store new data`)
}
