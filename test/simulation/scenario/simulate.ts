/** Runs a scenario in a fresh world. A failure lists the steps that led to it, and the nodes' last output. */
import { type Program, shippedProgram } from '../machine/bundle.ts'
import {
  createMachine,
  createWorld,
  endProcess,
  type MachineOptions,
  type Router,
  type World
} from '../machine/machine.ts'
import { createRandom, type Random } from '../machine/random.ts'
import { collectGarbage } from '../machine/v8-flags.ts'
import { Host } from './host.ts'

export const SECOND = 1_000
export const MINUTE = 60 * SECOND
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

/** A step that runs for this many virtual minutes hangs. Jumps do not count. */
const STEP_MINUTES_MAX = 20
const POLL_MS = 2 * SECOND
const LOG_LINES_SHOWN = 8

export class Simulation {
  readonly world: World
  readonly program: Program
  /** For the scenario's own choices and data. */
  readonly random: Random
  readonly hosts: Host[] = []
  /** What the scenario did, with the virtual times. */
  readonly steps: string[] = []
  /** Set by a lost or restored disk, and by sabotage. Until then, a rescue by a mark fails the run. */
  mayLackClaims = false
  #lastAddress = 0

  constructor(seed: number, program: Program) {
    this.world = createWorld(seed)
    this.program = program
    this.random = createRandom(`${seed} scenario`)
  }

  /** A machine that is switched on and has Cairn installed. Without a router, everybody can dial it. */
  host(name: string, options: MachineOptions = {}): Host {
    const address = options.router ? `192.168.1.${10 + this.hosts.length}` : this.publicAddress()
    const host = new Host(this, createMachine(this.world, name, address, options))
    this.hosts.push(host)
    return host
  }

  router({ kind = 'symmetric' }: Partial<Pick<Router, 'kind'>> = {}): Router {
    return { address: this.publicAddress(), kind }
  }

  /** A new address, in a subnet of its own. Like all addresses, it exists only in the simulation. */
  publicAddress(): string {
    return `198.${60 + this.#lastAddress++}.100.10`
  }

  /** Lets everything run. An idle hour of four nodes costs about 15 s of CPU time. */
  async sleep(ms: number): Promise<void> {
    this.record(`sleep ${ms / SECOND} s`)
    await this.world.scheduler.sleep(ms)
  }

  /** Advances all clocks while nothing runs, which costs nothing. Running nodes see a suspension. */
  jump(ms: number): void {
    this.record(`jump ${ms / HOUR} h`)
    this.world.scheduler.nowMs += ms
  }

  async until(what: string, isTrue: () => boolean | Promise<boolean>, limitMs = 10 * MINUTE): Promise<void> {
    const { scheduler } = this.world
    this.record(`wait until ${what}`)
    for (const endMs = scheduler.nowMs + limitMs; !(await isTrue()); await scheduler.sleep(POLL_MS))
      if (scheduler.nowMs > endMs) throw new Error(`not true after ${limitMs / SECOND} s: ${what}`)
  }

  record(step: string): void {
    const line = `${this.timestamp()} ${step}`
    this.steps.push(line)
    if (process.env.CAIRN_TRACE) console.error(line)
  }

  timestamp(): string {
    return `${(this.world.scheduler.nowMs / SECOND).toFixed(1).padStart(9)} s`
  }
}

export class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure'

  constructor({ steps, hosts, world }: Simulation, cause: unknown) {
    const logs = hosts.flatMap(({ log }) => log.slice(-LOG_LINES_SHOWN).map((entry) => entry.split('\n')[0]))
    const lines = [describe(cause), `steps of seed ${world.seed}:`, ...steps, 'last output:', ...logs]
    super(lines.join('\n'), { cause })
  }
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause instanceof Error ? `${error.message}: ${error.cause.stack}` : error.message
}

function failWhenStuck({ world: { scheduler }, steps }: Simulation): void {
  const check = (count: number, minutes: number): void => {
    if (minutes >= STEP_MINUTES_MAX) scheduler.fail(new Error(`the last step hangs for ${minutes} minutes`))
    scheduler.after(MINUTE, undefined, () => check(steps.length, steps.length === count ? minutes + 1 : 0))
  }
  check(0, 0)
}

/** @param program by default the shipped one @throws SimulationFailure */
export async function simulate<T>(
  seed: number,
  scenario: (sim: Simulation) => Promise<T>,
  program?: Program
): Promise<T> {
  const sim = new Simulation(seed, program ?? (await shippedProgram()))
  collectGarbage()
  failWhenStuck(sim)
  try {
    return await sim.world.scheduler.run(() => scenario(sim))
  } catch (cause) {
    throw new SimulationFailure(sim, cause)
  } finally {
    // That releases their memory.
    for (const { processes } of sim.world.machines) for (const one of processes.values()) endProcess(one)
  }
}
