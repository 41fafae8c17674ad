/**
 * Backups with a state every hour and the default retention, on the shipped nodes in virtual time. A year of
 * sparser states comes first, so that every rule of the retention is already removing states.
 */
import { fileCallsOf } from '../../../test/simulation/machine/file-calls.ts'
import type { Host } from '../../../test/simulation/scenario/host.ts'
import { formThree, randomFiles } from '../../../test/simulation/scenario/network.ts'
import { DAY, HOUR, SECOND, type Simulation, simulate } from '../../../test/simulation/scenario/simulate.ts'
import { figure, progress } from '../mark/report.ts'
import { footprintOf, growthOf, observedProgram } from './footprint.ts'
import type { AddColumn, Values } from './report.ts'

const SEED = 1
const UNCHANGED_FILES = 4
const FILE_BYTES = 200
/** The intervals of the states that fill the monthly, the weekly and the daily rule. */
const HISTORY_MS = [
  ...Array<number>(10).fill(30 * DAY),
  ...Array<number>(10).fill(7 * DAY),
  ...Array<number>(21).fill(DAY)
]
/** A state is retained for 30 hours, and its tombstones last 8 days. */
export const SETTLING_DAYS = 10
/** The nodes run for this time after each jump of the clocks, and again after the backups. */
const AWAKE_MS = 5 * SECOND
/** Those of 100 backups in ten years. */
const EXTRAPOLATED_STATES = 100 * 10 * 365 * 24

export async function measureHourlyBackups(
  { backups, days }: { backups: number; days: number },
  addColumn: AddColumn
): Promise<void> {
  const names = Array.from({ length: backups }, (_, index) => `folder-${index}`)
  const measuredDays = [SETTLING_DAYS, Math.ceil((SETTLING_DAYS + days) / 2), days]
  const scenario = async (sim: Simulation): Promise<void> => {
    const [host] = await formThree(sim)
    for (const name of names)
      host.writeFiles(`/${name}`, randomFiles(sim, 'file', UNCHANGED_FILES, FILE_BYTES))
    let dueMs = sim.world.scheduler.nowMs
    const saveAfter = async (intervalMs: number): Promise<void> => {
      dueMs += intervalMs
      sim.jump(dueMs - sim.world.scheduler.nowMs)
      await sim.sleep(AWAKE_MS)
      await saveStates(sim, host, names)
      await sim.sleep(AWAKE_MS)
    }
    progress('a year of earlier states')
    for (const intervalMs of HISTORY_MS) await saveAfter(intervalMs)
    const points: Values[] = []
    for (let day = 1; day <= days; day++) {
      progress(`day ${day} of ${days}`)
      for (let hour = 0; hour < 24; hour++) await saveAfter(HOUR)
      if (!measuredDays.includes(day)) continue
      const states = [
        ['saved states', backups * (HISTORY_MS.length + 24 * day)],
        ['retained states', await countStates(host, names)]
      ] as const
      points.push(addColumn(`day ${day}`, [...states, ...footprintOf(sim.hosts)]))
    }
    const saved = backups * 24 * (days - SETTLING_DAYS)
    const growth = addColumn(
      'growth per state',
      growthOf(points[0] as Values, points.at(-1) as Values, saved)
    )
    const extrapolated = [...growth].map(
      ([title, one]) => [title, Math.round(one * EXTRAPOLATED_STATES)] as const
    )
    addColumn(`times ${figure(EXTRAPOLATED_STATES)}`, extrapolated)
  }
  await simulate(SEED, scenario, await observedProgram())
}

/** One file of each folder has changed. */
function saveStates({ random }: Simulation, host: Host, names: readonly string[]): Promise<void> {
  for (const name of names) fileCallsOf(host).writeFile(`/${name}/changing`, random.bytes(FILE_BYTES))
  return host.withLibrary('save the states', async ({ openBackups }) => {
    const backups = await openBackups()
    for (const name of names) {
      const { retentionError } = await backups.run(`/${name}`, { name })
      if (retentionError !== undefined) throw retentionError
    }
  })
}

function countStates(host: Host, names: readonly string[]): Promise<number> {
  return host.withLibrary('list the states', async ({ openBackups }) => {
    const backups = await openBackups()
    return (await Promise.all(names.map((name) => backups.states(name)))).flat().length
  })
}
