/** Open-ended random fault injection, with the same generator and checks as a scenario. */
import type { BlockKey, PeerId } from '@cairn/core'
import type { Put } from '../cluster/state.ts'
import { nodeOf, runTo } from '../engine/simulation.ts'
import { drawBurst, drawScenario, type Step } from './scenario.ts'
import { act, endFaults } from './steps.ts'
import { activeNodes, createWorld, join, keepersOf, letGoOf, shortAmong, type World } from './world.ts'

export { brokenPromises } from './invariants.ts'
export { heldKeys as allKeys, unwantedOf as garbageOf } from './world.ts'

const REPLICAS = 3

export interface Chaos extends World {
  /** Puts for which a removal was started. */
  readonly removed: ReadonlySet<Put>
  /** Quarantined replicas, as `node key`. */
  readonly damaged: ReadonlySet<string>
}

export function startChaos(seed: number): Chaos {
  const generated = drawScenario({ seed, nodes: 5 + (seed % 4), minutes: 0 })
  const config = { ...generated.config, replicas: REPLICAS, trimAfterMs: 2_000 }
  const world = createWorld({ ...generated, replicas: REPLICAS, skewed: [], config })
  return {
    ...world,
    get removed() {
      return new Set(world.ends.keys())
    },
    get damaged() {
      return new Set(world.found.keys())
    }
  }
}

/** Runs random faults, puts and reads for `forMs`. */
export function faultsFor(chaos: Chaos, forMs: number): void {
  const { cluster, random, scenario } = chaos
  const steps: Step[] = []
  const endMs = cluster.nowMs + forMs
  drawBurst(random, scenario, { atMs: cluster.nowMs, endMs, steps })
  for (const { atMs, ...step } of steps) {
    runTo(cluster, atMs)
    act(chaos, step)
  }
  runTo(cluster, endMs)
}

/** Ends all faults: every node is up, connected and running again, except those that left. */
export function calm(chaos: Chaos): void {
  for (const node of chaos.outside) {
    chaos.outside.delete(node)
    join(chaos, node)
  }
  endFaults(chaos)
}

/**
 * The members that signed a receipt for a block, and those without a fault that excuses a missing replica.
 */
export function signersOf(chaos: Chaos, record: Put, key: BlockKey): { all: PeerId[]; intact: PeerId[] } {
  const all = record.settled?.find((block) => block.key === key)?.receipts ?? []
  const expected = keepersOf(chaos, record, key)
  return { all, intact: all.filter((id) => expected.includes(nodeOf(id))) }
}

/** Whether a node trimmed its replica of a block. */
export function hasLetGo(chaos: Chaos, node: number, key: BlockKey): boolean {
  return letGoOf(chaos, key).some((one) => one.node === node)
}

/** The blocks that are under-replicated among the live nodes. */
export function shortOf(chaos: Chaos): BlockKey[] {
  return shortAmong(chaos, activeNodes(chaos))
}
