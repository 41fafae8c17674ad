/** The state of a random run: its hosts, and what the faults have done to them. */
import type { Disk } from '../machine/disk.ts'
import { wallClockMs } from '../machine/machine.ts'
import { BackupStates } from '../oracle/backup-states.ts'
import type { Content } from '../oracle/census.ts'
import { DocumentStates } from '../oracle/document-states.ts'
import type { Entry } from '../oracle/ledger.ts'
import { Oracle } from '../oracle/oracle.ts'
import type { Files, Host } from '../scenario/host.ts'
import { formFriendsNetwork, formNetwork, formPublicNetwork } from '../scenario/network.ts'
import { DAY, HOUR, type Simulation } from '../scenario/simulate.ts'
import { tryCommand } from './commands.ts'
import type { ConditionalUpdate } from './conditions.ts'
import { BACKUP, BUCKET, DOCUMENTS, maxOfflineDaysOf, type NetworkPlan, type NodePlan } from './steps.ts'

/** One node of the plan. A new host takes its role when it is lost or has left. */
export interface Role {
  readonly plan: NodePlan
  host: Host
  state: 'member' | 'lost' | 'left'
  snapshot?: Disk | undefined
}

/** What a trash entry must bring back: one of these contents under a key or a name, or a backup's states. */
export type Trashed =
  | { key: string; candidates: readonly Content[] }
  | { name: string; candidates: readonly Content[] }
  | { states: readonly Entry[] }

export interface Run {
  readonly sim: Simulation
  readonly network: NetworkPlan
  readonly roles: readonly Role[]
  readonly oracle: Oracle
  /** The recovery phrase that every worker has, if the run encrypts. */
  readonly phrase: string | undefined
  /** The user's own copy of each folder, as it was last put. */
  readonly folders: Map<string, Content>
  /** The versions of each folder, oldest first. */
  readonly versions: Map<string, Files[]>
  readonly backupStates: BackupStates
  readonly documents: DocumentStates
  /** The friend who stores the same files as the user, and the id that signs their claims. */
  sharingFriend: { host: Host; id: string } | undefined
  readonly otherPerson: { host: Host; backupStates: BackupStates } | undefined
  readonly buckets: Set<string>
  /** The names with a lifetime. */
  readonly expiringNames: Set<string>
  /** The backups that one step has begun under a name of its own. */
  readonly otherBackups: Set<string>
  /** The machine on which each backup was scheduled, by name. */
  readonly schedules: Map<string, Host>
  /** By the id of the entry. */
  readonly trash: Map<string, Trashed>
  /** The versions with a retention. */
  readonly lockedVersions: Set<string>
  /** The pins that use up the quota. While there are any, a write may be refused. */
  readonly fillers: Entry[]
  /** The pins whose removal has failed, and may still take effect. */
  readonly failedUnpins: Set<string>
  conditionalUpdate: ConditionalUpdate | undefined
  /** Among friends, the owner's second machine. It is ready once `key recover` has succeeded there. */
  sibling: { host: Host; isReady: boolean } | undefined
  /** A token of a private network that expires an hour after the start. */
  readonly token: { text: string; expiresMs: number } | undefined
  /** Whether every write must succeed: since the network was last HEALTHY, at most one node has gone away. */
  isCalm: boolean
  /** Whether nodes have only slept since the network was last HEALTHY (`sleep-checks.ts`). */
  isSteady: boolean
  /** Whether the versioned bucket has object lock. */
  hasObjectLock: boolean
  /** Whether the replication factor of the bucket may be above that of the network. */
  hasRaisedFactor: boolean
  /** Whether a friend may have lifted the locks of the user's backups. */
  mayBeUnlocked: boolean
  /** The node that has forced a recovery while the others were running. */
  splitOff: Host | undefined
  /** The run's mirror, and the epoch into which it has failed its name over. */
  mirror: { readonly host: Host; readonly name: string; epoch?: number } | undefined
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

/** Every node of a private network serves S3 anyway. */
export function flagsOf({ kind, buckets }: NetworkPlan, { capacity, maxOfflineDays }: NodePlan): string {
  const s3 = kind !== 'private' && buckets !== 'none' ? ' --s3' : ''
  const sleep = maxOfflineDays === undefined ? '' : ` --max-offline ${maxOfflineDays && `${maxOfflineDays}d`}`
  return `--capacity ${capacity}${s3}${sleep}`
}

/** Call it for each new host of a role. */
export function registerHost({ oracle, network }: Run, { host, plan }: Role): void {
  oracle.absences.allowSleep(host, maxOfflineDaysOf(network, plan) * DAY)
}

export async function startRun(sim: Simulation, network: NetworkPlan): Promise<Run> {
  const roles = network.nodes.map((plan): Role => ({ plan, host: hostFor(sim, plan), state: 'member' }))
  const isPrivate = network.kind === 'private'
  const flagsByHost = roles.map(({ host, plan }, index): [Host, string] => {
    const flags = flagsOf(network, plan)
    return [host, index === 0 ? `${flags} --replicas ${network.replicas} --links` : flags]
  })
  await FORMATIONS[network.kind](sim, flagsByHost)
  const user = roles[1]!.host
  const oracle = new Oracle(sim.hosts, network.replicas)
  const statesOf = (owner: Host | undefined): BackupStates =>
    new BackupStates(oracle.ledger, BACKUP_STATES, (entry) => entry.name === BACKUP && entry.owner === owner)
  const first = roles[0]!.host
  const run: Run = {
    sim,
    network,
    roles,
    oracle,
    phrase: network.encrypts ? JSON.parse((await user.cairn('key phrase --json')).stdout).phrase : undefined,
    folders: new Map(),
    versions: new Map(),
    backupStates: statesOf(undefined),
    documents: new DocumentStates(oracle.ledger, DOCUMENTS),
    sharingFriend: undefined,
    otherPerson: network.hasOtherPerson ? { host: first, backupStates: statesOf(first) } : undefined,
    buckets: new Set(),
    expiringNames: new Set(),
    schedules: new Map(),
    otherBackups: new Set(),
    trash: new Map(),
    lockedVersions: new Set(),
    fillers: [],
    failedUnpins: new Set(),
    conditionalUpdate: undefined,
    sibling: undefined,
    token: isPrivate ? await expiringToken(user) : undefined,
    isCalm: false,
    isSteady: false,
    hasObjectLock: false,
    hasRaisedFactor: false,
    mayBeUnlocked: false,
    splitOff: undefined,
    mirror: undefined,
    mayLeakClaims: false
  }
  for (const role of roles) registerHost(run, role)
  for (const role of roles) if (role.host !== user) await recoverKey(run, role)
  if (network.buckets === 'encrypted' && !(await addS3Key(run, user))) throw new Error('there is no S3 key')
  if (network.buckets !== 'none') await createBucket(run, user, BUCKET)
  return run
}

/** The key opens encrypted buckets. Among friends, each machine has its own. False means a failure. */
export async function addS3Key({ sim, network }: Run, host: Host): Promise<boolean> {
  const isShared = network.kind === 'private'
  const { exit, stdout } = await tryCommand(host, `s3 keys add --json${isShared ? ' --private' : ''}`)
  if (exit === 0) for (const one of isShared ? sim.hosts : [host]) one.s3Key = JSON.parse(stdout)
  return exit === 0
}

export async function createBucket(run: Run, host: Host, name: string): Promise<void> {
  if (run.network.buckets === 'encrypted') await host.cairn(`s3 bucket ${name} --encrypt`)
  else await host.s3('PUT', `/${name}`)
  run.buckets.add(name)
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

/** The roles through which the user works. */
export function workersOf({ network, roles }: Run): readonly Role[] {
  return network.kind === 'private' ? roles.slice(Number(network.hasOtherPerson)) : roles.slice(1, 2)
}

export function membersOf({ roles }: Run): Host[] {
  return roles.filter(({ state }) => state === 'member').map(({ host }) => host)
}

export function isSound({ host: { isRunning, machine } }: Role): boolean {
  return isRunning && !machine.line.isCut && machine.line.side === 0 && machine.disk.writeError === undefined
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

/** The hosts that this one could still reach if the network were only split, and nothing else had failed. */
export function sideOf({ sim, splitOff }: Run, host: Host): Host[] {
  return sim.hosts.filter((one) => (one === splitOff) === (host === splitOff))
}
