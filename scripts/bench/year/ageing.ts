/**
 * The work of each of many daily backups, counted over all nodes. Three machines stay on, and the clocks jump
 * from one backup to the next, so that years take minutes. The files are tiny, so that only the cost of the
 * history remains.
 */
import { formFriendsNetwork, untilConnected } from '../../../test/simulation/scenario/network.ts'
import { DAY, SECOND, type Simulation } from '../../../test/simulation/scenario/simulate.ts'
import { type Cost, costOf } from './meter.ts'
import { Person } from './person.ts'
import type { Rule } from './rules.ts'

const FILES = 60
const FILE_BYTES = 1_000
/** For the timers that a jump has made due: collection, the scrub and the weekly walks. */
const CATCH_UP_MS = 5 * SECOND
const LOGGED_EVERY = 50

export interface AgeingSetting {
  readonly rule: Rule
  readonly backups: number
  log(line: string): void
}

/** @throws Error if a backup is not saved */
export async function countAgeing(sim: Simulation, { rule, backups, log }: AgeingSetting): Promise<Cost[]> {
  const line = { bitsPerSecond: 20e6, latencyMs: 10 }
  const hosts = ['server', 'owner', 'friend'].map((name) => sim.host(name, { line }))
  await formFriendsNetwork(
    sim,
    hosts.map((host) => [host, `--capacity 2GB ${rule.flags}`.trim()])
  )
  const person = new Person(hosts[1]!)
  for (let file = 0; file < FILES; file++) person.write(file, sim.random.bytes(FILE_BYTES))
  const costs: Cost[] = []
  for (let day = 1; day <= backups; day++) {
    person.write(sim.random.below(FILES), sim.random.bytes(FILE_BYTES))
    const running = person.backUp(24 * day)
    const cost = await costOf(hosts, () => running)
    const { exit, isSaved, problems } = await running
    if (!isSaved) throw new Error(`backup ${day} exited with ${exit}: ${problems}`)
    costs.push(cost)
    if (day % LOGGED_EVERY === 0) log(`backup ${day}: ${JSON.stringify(cost)}`)
    sim.jump(DAY)
    await sim.sleep(CATCH_UP_MS)
    await untilConnected(sim, hosts)
  }
  return costs
}
