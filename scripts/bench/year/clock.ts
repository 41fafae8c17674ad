/**
 * Compressed time. Each hour of the calendar is played as a few seconds, and the clocks catch up in jumps. A
 * jump disturbs the requests that are in flight, so it waits for a calm hour, but only for a limited time.
 */
import { HOUR, SECOND, type Simulation } from '../../../test/simulation/scenario/simulate.ts'
import { bytesBetween } from './meter.ts'

/** The clocks lag by at most `max` hours. With more, a weekend of 62 hours could look like three days. */
const LAG_HOURS = { min: 2, max: 8 }
/** An hour is calm if all lines together carry less than this share of what one line can. */
const CALM_SHARE = 0.25

export class Clock {
  /** The hours that have been played. */
  hour = 0
  /** The time for which the calendar has waited for commands, ms. The lines have had it in addition. */
  overtimeMs = 0
  readonly #sim: Simulation
  readonly #hourMs: number
  readonly #bytesPerHour: number
  readonly #startMs: number

  constructor(sim: Simulation, hourSeconds: number, bytesPerHour: number) {
    this.#sim = sim
    this.#hourMs = hourSeconds * SECOND
    this.#bytesPerHour = bytesPerHour
    this.#startMs = sim.world.scheduler.nowMs
  }

  /** The hours that the lines have had. */
  get playedHours(): number {
    return this.hour + this.overtimeMs / this.#hourMs
  }

  /** Stops the calendar until the work has ended. */
  async waitFor(work: Iterable<Promise<unknown> | undefined>): Promise<void> {
    const { scheduler } = this.#sim.world
    const beforeMs = scheduler.nowMs
    await Promise.all(work)
    this.overtimeMs += scheduler.nowMs - beforeMs
  }

  /** @param commands those that are running, which no jump may interrupt */
  async playHour(commands: ReadonlyMap<unknown, Promise<unknown>>): Promise<void> {
    const sim = this.#sim
    const before = bytesBetween(sim.hosts)
    await sim.sleep(this.#hourMs)
    this.hour++
    const isCalm = commands.size === 0 && bytesBetween(sim.hosts) - before < CALM_SHARE * this.#bytesPerHour
    const lagMs = (): number => this.#startMs + this.hour * HOUR - sim.world.scheduler.nowMs
    if (Math.round(lagMs() / HOUR) < (isCalm ? LAG_HOURS.min : LAG_HOURS.max)) return
    await this.waitFor(commands.values())
    sim.jump(lagMs())
  }
}
