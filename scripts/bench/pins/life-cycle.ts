/**
 * The whole life cycle of pins, on the shipped nodes in virtual time. It is played twice: the first round
 * creates whatever exists only once, so the growth in the second is what stays for each pin.
 */
import type { Host } from '../../../test/simulation/scenario/host.ts'
import { formThree } from '../../../test/simulation/scenario/network.ts'
import { DAY, HOUR, SECOND, type Simulation, simulate } from '../../../test/simulation/scenario/simulate.ts'
import { figure, progress } from '../mark/report.ts'
import { footprintOf, growthOf, observedProgram } from './footprint.ts'
import type { AddColumn } from './report.ts'
import { concurrently } from './requests.ts'

const SEED = 1
const PINS_PER_TRASH_ENTRY = 100
/** The trash retains a pin for 7 days, and tombstones last 8 more. */
const ROUND_MS = 18 * DAY
/** The clocks jump in these steps. After a longer one, a trash entry would start its lifetime again. */
const STEP_MS = 6 * HOUR
/** The time for which the nodes run after each step. */
const AWAKE_MS = 30 * SECOND

export async function measureLifeCycle({ count }: { count: number }, addColumn: AddColumn): Promise<void> {
  const scenario = async (sim: Simulation): Promise<void> => {
    const [host] = await formThree(sim)
    const measure = (title: string) => addColumn(title, footprintOf(sim.hosts))
    const playRound = async (round: number) => {
      progress(`round ${round}: ${figure(count)} puts`)
      await putPins(host, count, round)
      await sim.sleep(AWAKE_MS)
      if (round === 1) measure(`${figure(count)} pins`)
      progress(`round ${round}: removal`)
      await trashPins(host)
      progress(`round ${round}: ${ROUND_MS / DAY} days`)
      for (let ms = 0; ms < ROUND_MS; ms += STEP_MS) {
        await sim.sleep(AWAKE_MS)
        sim.jump(STEP_MS)
      }
      await sim.sleep(AWAKE_MS)
      return measure(`after round ${round}`)
    }
    measure('start')
    const [first, second] = [await playRound(1), await playRound(2)]
    addColumn('growth per pin', growthOf(first, second, count))
    for (const one of sim.hosts) await one.cairn('gc --now')
    measure('after `gc --now`')
  }
  await simulate(SEED, scenario, await observedProgram())
}

function putPins(host: Host, count: number, round: number): Promise<unknown> {
  return host.withClient('put the pins', (client) =>
    concurrently(count, async (index) =>
      client.put(`pin ${index} of round ${round}`, { name: `pin-${index}` })
    )
  )
}

/** As `cairn pin rm` does. */
function trashPins(host: Host): Promise<void> {
  return host.withClient('move the pins to the trash', async (client) => {
    const pins = await client.pins.list()
    for (let at = 0; at < pins.length; at += PINS_PER_TRASH_ENTRY)
      await client.trash.remove({ names: [], pins: pins.slice(at, at + PINS_PER_TRASH_ENTRY) })
  })
}
