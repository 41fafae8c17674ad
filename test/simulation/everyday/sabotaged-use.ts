/**
 * A run of `play.ts` for a program whose claims and releases are wrong. No retained state may lose a block,
 * and the sweep must free all blocks once the name is removed. No command repairs anything.
 */
import { drawNameEvents, type NameEvent } from '../../support/edits.ts'
import type { Program } from '../machine/bundle.ts'
import { takeCensus } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import { untilHealthy, untilNextSweep } from '../scenario/network.ts'
import { MINUTE, type Simulation, simulate } from '../scenario/simulate.ts'
import {
  checkRetained,
  collect,
  isAllFreed,
  outlastLifetimes,
  playEvent,
  type Run,
  startRun
} from './play.ts'

/** Too large to be packed, or to travel with a commit. */
const CONSTANT_BYTES = 140_000
/** States that the last name releases, at least. */
const RELEASES = 3
/** Further updates of a run in which the sabotage has not yet endangered a block. */
const FURTHER_UPDATES_MAX = 40

async function play(run: Run, events: readonly NameEvent[]): Promise<void> {
  for (const event of events) {
    await playEvent(run, event)
    await collect(run)
    const census = takeCensus(run.sim.hosts)
    const lost = run.name?.states.find((state) => census.copiesOf(state) === 0)
    if (lost !== undefined) throw new Violation('retained data stays', `${lost.root} has lost a block`)
  }
}

async function updateUntilRescue(run: Run): Promise<void> {
  const hasRescued = () => run.sim.hosts.some(({ log }) => log.some((line) => line.includes('rescued ')))
  for (let updates = 0; !hasRescued(); updates++) {
    if (updates === FURTHER_UPDATES_MAX) throw new Error('the sabotage has endangered no block')
    await play(run, [{ type: 'update' }])
  }
}

/** The pins of replaced versions expire first. What their releases leak then takes two more sweeps. */
async function checkAllSwept(run: Run): Promise<void> {
  await playEvent(run, { type: 'remove' })
  await outlastLifetimes(run)
  for (let sweeps = 0; sweeps < 2; sweeps++) {
    await untilNextSweep(run.sim)
    if (await isAllFreed(run)) return
  }
  await run.sim.until('the sweep has freed all blocks of the name', () => isAllFreed(run), MINUTE)
}

/** @throws SimulationFailure */
export function playSabotagedUse(seed: number, program: Program): Promise<void> {
  const scenario = async (sim: Simulation): Promise<void> => {
    sim.mayLackClaims = true
    const run = await startRun(sim, seed)
    run.constant = { constant: run.random.bytes(CONSTANT_BYTES) }
    await play(run, drawNameEvents(run.random.pick([1, 1, 1, 2]), run.random))
    const { settings, states } = run.name!
    const updates = run.tool.statesOf(settings) - states.length + RELEASES
    await play(run, Array<NameEvent>(updates).fill({ type: 'update' }))
    await updateUntilRescue(run)
    await checkRetained(run)
    await untilHealthy(sim, run.user)
    await checkAllSwept(run)
  }
  return simulate(seed, scenario, program)
}
