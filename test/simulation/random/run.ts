/** The state of a random run: its hosts, and what the faults have done to them. */
import type { Disk } from '../machine/disk.ts'
import { Oracle } from '../oracle/oracle.ts'
import type { Files, Host } from '../scenario/host.ts'
import { formNetwork } from '../scenario/network.ts'
import type { Simulation } from '../scenario/simulate.ts'
import { BUCKET, type NodePlan, type Plan } from './plan.ts'

/** One node of the plan. A new host takes its role when it is lost or has left. */
export interface Role {
  readonly plan: NodePlan
  host: Host
  state: 'member' | 'lost' | 'left'
  snapshot?: Disk | undefined
}

export interface Run {
  readonly sim: Simulation
  readonly roles: readonly Role[]
  readonly oracle: Oracle
  /** The user's own copy of each folder, as it was last put. */
  readonly folders: Map<string, Files>
  /** Whether a power cut or a lost disk may have taken the journal of an upload. */
  mayHaveLostJournals: boolean
}

export function hostFor(sim: Simulation, { isBehindRouter, bitsPerSecond, latencyMs }: NodePlan): Host {
  const router = isBehindRouter ? sim.router() : undefined
  return sim.host(`n${sim.hosts.length}`, { router, line: { bitsPerSecond, latencyMs } })
}

export function flagsOf({ capacity }: NodePlan): string {
  return `--capacity ${capacity}`
}

export async function startRun(sim: Simulation, { nodes }: Plan): Promise<Run> {
  const roles = nodes.map((plan): Role => ({ plan, host: hostFor(sim, plan), state: 'member' }))
  await formNetwork(
    sim,
    roles.map(({ host, plan }) => [host, flagsOf(plan)])
  )
  await roles[1]!.host.s3('PUT', `/${BUCKET}`)
  return { sim, roles, oracle: new Oracle(sim.hosts), folders: new Map(), mayHaveLostJournals: false }
}

export function membersOf({ roles }: Run): Host[] {
  return roles.filter(({ state }) => state === 'member').map(({ host }) => host)
}

/** The first role from this index on whose node runs. */
export function runningFrom({ roles }: Run, index: number): Role | undefined {
  return [...roles.slice(index), ...roles.slice(0, index)].find(({ host }) => host.isRunning)
}
