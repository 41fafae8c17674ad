/** The state of a random run: its hosts, and what the faults have done to them. */
import type { Disk } from '../machine/disk.ts'
import { wallClockMs } from '../machine/machine.ts'
import { BackupStates } from '../oracle/backup-states.ts'
import type { Content } from '../oracle/census.ts'
import { Oracle } from '../oracle/oracle.ts'
import type { Files, Host } from '../scenario/host.ts'
import { formFriendsNetwork, formNetwork, formPublicNetwork } from '../scenario/network.ts'
import { HOUR, type Simulation } from '../scenario/simulate.ts'
import { BUCKET, type NetworkPlan, type NodePlan } from './steps.ts'

/** One node of the plan. A new host takes its role when it is lost or has left. */
export interface Role {
  readonly plan: NodePlan
  host: Host
  state: 'member' | 'lost' | 'left'
  snapshot?: Disk | undefined
}

export interface Run {
  readonly sim: Simulation
  readonly network: NetworkPlan
  readonly roles: readonly Role[]
  readonly oracle: Oracle
  /** The recovery phrase that every node has, if the run encrypts. */
  readonly phrase: string | undefined
  /** The user's own copy of each folder, as it was last put. */
  readonly folders: Map<string, Content>
  /** The versions of each folder, oldest first. */
  readonly versions: Map<string, Files[]>
  readonly backupStates: BackupStates
  /** The pins whose removal has failed, and may still take effect. */
  readonly failedUnpins: Set<string>
  /** Among friends, the owner's second machine. It is ready once `key recover` has succeeded there. */
  sibling: { host: Host; isReady: boolean } | undefined
  /** A token of a private network that expires an hour after the start. */
  readonly token: { text: string; expiresMs: number } | undefined
  /** Whether every write must succeed: since the network was last HEALTHY, at most one node has gone away. */
  isCalm: boolean
  /** Whether the versioned bucket has been set up. */
  hasVersions: boolean
  /** Whether the replication factor of the bucket may be above that of the network. */
  hasRaisedFactor: boolean
  /** The node that has forced a recovery while the others were running. */
  splitOff: Host | undefined
  /** Whether something has happened after which the manual advises `fsck --repair`. */
  mayLeakClaims: boolean
}

/** The `--keep-last` of the backup. */
const BACKUP_STATES = 2

const FORMATIONS = { private: formNetwork, friends: formFriendsNetwork, public: formPublicNetwork }

export function hostFor(sim: Simulation, { router: kind, bitsPerSecond, latencyMs }: NodePlan): Host {
  const router = kind && sim.router({ kind })
  return sim.host(`n${sim.hosts.length}`, { router, line: { bitsPerSecond, latencyMs } })
}

export function flagsOf({ capacity }: NodePlan): string {
  return `--capacity ${capacity}`
}

export async function startRun(sim: Simulation, network: NetworkPlan): Promise<Run> {
  const roles = network.nodes.map((plan): Role => ({ plan, host: hostFor(sim, plan), state: 'member' }))
  const isPrivate = network.kind === 'private'
  const flagsByHost = roles.map(({ host, plan }, index): [Host, string] => {
    return [host, index === 0 ? `${flagsOf(plan)} --replicas ${network.replicas}` : flagsOf(plan)]
  })
  await FORMATIONS[network.kind](sim, flagsByHost)
  const user = roles[1]!.host
  if (isPrivate) await user.s3('PUT', `/${BUCKET}`)
  const oracle = new Oracle(sim.hosts, network.replicas)
  const run: Run = {
    sim,
    network,
    roles,
    oracle,
    phrase: network.encrypts ? JSON.parse((await user.cairn('key phrase --json')).stdout).phrase : undefined,
    folders: new Map(),
    versions: new Map(),
    backupStates: new BackupStates(oracle.ledger, BACKUP_STATES),
    failedUnpins: new Set(),
    sibling: undefined,
    token: isPrivate ? await expiringToken(user) : undefined,
    isCalm: false,
    hasVersions: false,
    hasRaisedFactor: false,
    splitOff: undefined,
    mayLeakClaims: false
  }
  for (const role of roles) if (role.host !== user) await recoverKey(run, role)
  return run
}

async function expiringToken(host: Host): Promise<Run['token']> {
  const { token } = JSON.parse((await host.cairn('token add --may put --expires 1h --json')).stdout)
  return { text: token, expiresMs: wallClockMs(host.machine) + HOUR }
}

/** Gives the encryption key to a node that works with encrypted data. */
export async function recoverKey(run: Run, role: Role): Promise<void> {
  if (run.phrase === undefined || !workersOf(run).includes(role)) return
  const { exit, stderr } = await role.host.cairn('key recover', { stdin: run.phrase, exit: 'any' })
  // A name may have lost its quorum or its only copy with a node. `recover` follows.
  if (exit !== 0 && !(run.oracle.losses > 0 && stderr.includes('run cairn recover')))
    throw new Error(`cairn key recover failed: ${stderr}`)
}

/** The roles through which users work. */
export function workersOf({ network, roles }: Run): readonly Role[] {
  return network.kind === 'private' ? roles : roles.slice(1, 2)
}

export function membersOf({ roles }: Run): Host[] {
  return roles.filter(({ state }) => state === 'member').map(({ host }) => host)
}

/** Whether a record that is written now reaches all its voters. */
export function isEverybodyOn({ isCalm, roles }: Run): boolean {
  return isCalm && roles.every(({ host }) => host.isRunning)
}

/** The first worker from this index on whose node runs. */
export function runningFrom(run: Run, index: number): Role | undefined {
  const inTurn = [...run.roles.slice(index), ...run.roles.slice(0, index)]
  return inTurn.find((role) => role.host.isRunning && workersOf(run).includes(role))
}

/** Another worker whose node runs, or else this one. */
export function nextRunning(run: Run, host: Host): Host {
  const next = run.roles.findIndex((role) => role.host === host) + 1
  return runningFrom(run, next)?.host ?? host
}
