/** Final liveness check: after all faults, a member can leave permanently if enough others remain. */
import { mayLeave } from '@cairn/core'
import { beginLeaving, goOnLeaving } from '../cluster/leaving.ts'
import { runUntil } from '../engine/simulation.ts'
import { Broken } from './invariants.ts'
import { activeNodes, logEvent, type World } from './world.ts'

/** Timeout for handing over all of a member's blocks, with disks and links back at full speed. */
const LEAVE_MS = 300_000
const POLL_MS = 250

/** @throws Broken when the member may not leave, or does not finish */
export function checkFinalLeave(world: World): void {
  const { cluster, scenario } = world
  const active = activeNodes(world)
  const node = active.at(-1)
  if (node === undefined || active.length <= scenario.replicas + 1) return
  const { repaired } = cluster
  const leaving = beginLeaving(cluster, node)
  const hasLeft = () => leaving !== undefined && goOnLeaving(cluster, leaving) === 'gone'
  if (runUntil(cluster, LEAVE_MS, hasLeft, POLL_MS) === undefined) {
    const core = cluster.cores[node]
    throw new Broken(`${node} can't leave: ${JSON.stringify(core && mayLeave(core))}`)
  }
  cluster.repaired = repaired // blocks that are handed over do not count as repaired
  world.left.add(node)
  logEvent(world, `${node} left in the quiet`)
}
