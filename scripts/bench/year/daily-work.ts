/**
 * The work of a sleep and wake, and of a backup of one changed file while machines sleep, counted over all
 * nodes. Time is not compressed. Each file is one tiny block, so only the cost per block remains.
 */
import type { Host } from '../../../test/simulation/scenario/host.ts'
import {
  formFriendsNetwork,
  untilConnected,
  untilOffline
} from '../../../test/simulation/scenario/network.ts'
import { MINUTE, type Simulation } from '../../../test/simulation/scenario/simulate.ts'
import { isLaptop, type Member } from './calendar.ts'
import { type Cost, costOf } from './meter.ts'
import { type Outcome, Person } from './person.ts'
import type { Rule } from './rules.ts'

/** Smaller files would be packed into one block. */
const FILE_BYTES = 65_536
const RANDOM_BYTES = 100
/** Longer than the repair delay, so that the work which an event causes falls into its count. */
const SETTLING_MS = MINUTE
/** A new network makes its first weekly walk of all names within this time. */
const FIRST_WALK_MS = 12 * MINUTE
/** Several, because a scrub or an audit may fall into the count of one. */
const BACKUPS = 3

export interface DailyWork {
  readonly files: number
  /** Without the index rows that the sleepers load as they start. */
  readonly sleepAndWake: Cost
  /** Those rows, for one sleeper. Their number is limited by that of the slots. */
  readonly startRows: number
  readonly backups: readonly { cost: Cost; outcome: Outcome }[]
}

export async function countDailyWork(
  sim: Simulation,
  { members, rule, files }: { members: readonly Member[]; rule: Rule; files: number }
): Promise<DailyWork> {
  const flags = `--capacity 2GB ${rule.flags}`.trim()
  const hosts = members.map(({ name }) => sim.host(name, { line: { bitsPerSecond: 20e6, latencyMs: 10 } }))
  await formFriendsNetwork(
    sim,
    hosts.map((host) => [host, flags])
  )
  const owner = hosts[members.findIndex(({ backupAfter }) => backupAfter !== undefined)]!
  const sleepers = hosts.filter((host, i) => host !== owner && isLaptop(members[i]!))
  const person = new Person(owner)

  const change = (count: number): void => {
    for (let file = 0; file < count; file++)
      person.write(file, Buffer.concat([sim.random.bytes(RANDOM_BYTES)], FILE_BYTES))
  }
  const backUp = async (): Promise<Outcome> => {
    const outcome = await person.backUp(0)
    await sim.sleep(SETTLING_MS)
    return outcome
  }
  const settle = async (): Promise<void> => {
    await sim.sleep(SETTLING_MS)
    await owner.cairn('status', { exit: 'any' })
  }
  const switchOff = async (some: readonly Host[]): Promise<void> => {
    for (const host of some) await host.shutDown()
    await untilOffline(sim, owner, some)
    await settle()
  }

  for (const count of [files, 1]) {
    change(count)
    const { exit, problems } = await backUp()
    if (exit !== 0) throw new Error(`a backup with all machines on exited with ${exit}: ${problems}`)
  }
  await sim.sleep(FIRST_WALK_MS)
  await settle()
  let loadedRows = 0
  const all = await costOf(hosts, async () => {
    await switchOff(sleepers)
    for (const host of sleepers) {
      const before = host.machine.rowsRead
      await host.start(`start ${flags}`)
      loadedRows += host.machine.rowsRead - before
    }
    await untilConnected(sim, hosts)
    await settle()
  })
  await switchOff(sleepers)
  const backups = []
  for (let i = 0; i < BACKUPS; i++) {
    change(1)
    const running = backUp()
    backups.push({ cost: await costOf(hosts, () => running), outcome: await running })
  }
  return {
    files,
    sleepAndWake: { ...all, rowsRead: all.rowsRead - loadedRows },
    startRows: Math.round(loadedRows / sleepers.length),
    backups
  }
}
