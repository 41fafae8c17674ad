/**
 * Scenario runner: executes the steps, checks the invariants throughout, and returns the outcome. The same
 * scenario always gives the same hash.
 */

import { cut } from '../engine/network.ts'
import { runTo } from '../engine/simulation.ts'
import { checkFinalLeave } from './final-leave.ts'
import { alwaysHolds, Broken, finallyHolds } from './invariants.ts'
import type { Scenario } from './scenario.ts'
import { act, endFaults } from './steps.ts'
import { createWorld, heldKeys, logEvent, type World } from './world.ts'

/** Interval between checks of the safety invariants, in virtual ms. */
const CHECK_MS = 5_000

export interface Outcome {
  seed: number
  hash: string
  /** The violated invariant, if any. */
  broken: string | undefined
  atMs: number
  blocks: number
  acknowledged: number
  /** Acknowledged blocks that were lost because faults destroyed all their replicas. */
  lost: number
  repaired: number
  messages: number
  log: readonly string[]
}

export function play(scenario: Scenario, inspect?: (world: World) => void): Outcome {
  const world = createWorld(scenario)
  let broken: string | undefined
  try {
    run(world)
  } catch (error) {
    broken = error instanceof Broken ? error.message : `${(error as Error).stack}`
  }
  inspect?.(world)
  const { cluster, log, puts } = world
  const held = heldKeys(world)
  const settled = puts
    .filter(({ record }) => !world.ends.has(record))
    .flatMap(({ record }) => record.settled ?? [])
    .filter((block) => block.receipts.length > 0)
  return {
    seed: scenario.seed,
    hash: cluster.hash.toString(16).padStart(8, '0'),
    broken,
    atMs: cluster.nowMs,
    blocks: held.size,
    acknowledged: settled.length,
    lost: settled.filter(({ key }) => !held.has(key)).length,
    repaired: cluster.repaired,
    messages: cluster.messages,
    log
  }
}

function run(world: World): void {
  const { cluster, scenario } = world
  let checkedMs = 0
  const advanceTo = (atMs: number) => {
    while (cluster.nowMs < atMs) {
      runTo(cluster, Math.min(atMs, Math.max(checkedMs + CHECK_MS, cluster.nowMs + 1)))
      if (cluster.nowMs < checkedMs + CHECK_MS) continue
      checkedMs = cluster.nowMs
      alwaysHolds(world)
    }
  }
  for (const { atMs, ...step } of scenario.steps) {
    advanceTo(atMs)
    act(world, step)
  }
  advanceTo(scenario.untilMs)
  endFaults(world)
  advanceTo(world.deliveredMs) // until the messages on slow links have arrived
  cutOff(world)
  finallyHolds(world)
  if (scenario.cutOff === undefined) checkFinalLeave(world)
}

/** Permanently cuts a minority off in one direction, so that it can only send or only receive. */
function cutOff(world: World): void {
  const { cluster, scenario } = world
  if (scenario.cutOff === undefined) return
  const { nodes, how } = scenario.cutOff
  const isCut = new Set(nodes)
  for (const node of nodes) {
    for (const other of cluster.nodes.keys()) {
      if (isCut.has(other)) continue
      if (how === 'mute') cut(cluster.network, node, other)
      else cut(cluster.network, other, node)
    }
  }
  logEvent(world, `${how}: ${nodes.join()}`)
}
