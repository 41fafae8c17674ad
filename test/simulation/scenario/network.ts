/** The steps that most scenarios share: forming a network as the manual does, and waiting for it. */
import type { NodeStatus, PeerInfo } from '@cairn/client'
import type { Files, Host } from './host.ts'
import { DAY, HOUR, MINUTE, SECOND, type Simulation } from './simulate.ts'

const LISTEN = '--listen 0.0.0.0:4001'
/** Longer than the absences of a random run. Holders count no time that they were suspended for. */
const LEASE_MINUTES = 6
/** Long enough to replace an offline voter. */
export const REPLACEMENT_MS = 25 * SECOND

/** The new node serves S3 if the inviting one does. The invite has no expiry, because clocks may be wrong. */
export async function join(host: Host, via: Host, flags = ''): Promise<void> {
  const { stdout: invite } = await via.cairn('invite --expires never')
  const s3 = via.s3Key === undefined ? '' : '--s3'
  await host.start(words(`join ${invite} --name ${host.name}`, LISTEN, s3, flags))
  host.s3Key = via.s3Key
}

const words = (...parts: string[]): string => parts.filter((part) => part !== '').join(' ')

type FlagsByHost = readonly (readonly [Host, string])[]

async function assemble(sim: Simulation, flagsByHost: FlagsByHost, foundingFlags = ''): Promise<Host[]> {
  const hosts = flagsByHost.map(([host]) => host)
  const first = hosts[0]!
  for (const [host, flags] of flagsByHost) {
    if (host === first) await host.start(words(`start --name ${host.name}`, LISTEN, foundingFlags, flags))
    else await join(host, first, flags)
  }
  await untilConnected(sim, hosts)
  return hosts
}

/** The first host creates a private network, the others join it, and all get one S3 key. */
export async function formNetwork(sim: Simulation, flagsByHost: FlagsByHost): Promise<void> {
  const hosts = await assemble(
    sim,
    flagsByHost.map(([host, flags]) => [host, words('--s3', flags)])
  )
  const key = JSON.parse((await hosts.at(-1)!.cairn('s3 keys add --json')).stdout)
  for (const host of hosts) host.s3Key = key
}

/** A private network of the hosts `a`, `b` and `c`, which can all dial each other. */
export async function formThree(sim: Simulation): Promise<readonly [Host, Host, Host]> {
  const hosts = [sim.host('a'), sim.host('b'), sim.host('c')] as const
  await formNetwork(
    sim,
    hosts.map((host) => [host, '--capacity 64MiB'])
  )
  return hosts
}

/** Like `formNetwork`, for a network of friends, without S3. */
export async function formFriendsNetwork(sim: Simulation, flagsByHost: FlagsByHost): Promise<void> {
  await assemble(sim, flagsByHost, '--friends')
}

/** The same for a public network with the shortest probation. Resolves once every node has its seat. */
export async function formPublicNetwork(sim: Simulation, flagsByHost: FlagsByHost): Promise<void> {
  const rules = [
    'ageing=1min',
    'round=20s',
    `lease-least=${LEASE_MINUTES}min`,
    `lease-most=${LEASE_MINUTES}min`
  ]
  const hosts = await assemble(sim, flagsByHost, words('--public', ...rules.map((rule) => `--rule ${rule}`)))
  for (const host of hosts) await untilSeated(sim, host)
}

/** Lets the leases of the offline owners end, and their holders delete the data. */
export function outlastLeases(sim: Simulation): Promise<void> {
  return sim.sleep((LEASE_MINUTES + 1) * MINUTE)
}

export function untilSeated(sim: Simulation, host: Host): Promise<void> {
  return sim.until(`${host.name} has a seat`, async () => {
    return (await host.api<NodeStatus>('/v1/status')).seat?.state === 'seated'
  })
}

export async function switchOff(sim: Simulation, host: Host): Promise<void> {
  await host.shutDown()
  await sim.sleep(REPLACEMENT_MS)
}

export async function peersOf(host: Host): Promise<PeerInfo[]> {
  return (await host.api<{ peers: PeerInfo[] }>('/v1/peers')).peers
}

export async function verdictOf(host: Host): Promise<NodeStatus['verdict']> {
  return (await host.api<NodeStatus>('/v1/status')).verdict
}

export function untilConnected(sim: Simulation, hosts: readonly Host[], limitMs?: number): Promise<void> {
  const seesAll = async (host: Host): Promise<boolean> => {
    const online = (await peersOf(host)).filter(({ state }) => state === 'alive')
    return hosts.every(({ name }) => online.some((peer) => peer.name === name))
  }
  const what = `${hosts.map(({ name }) => name).join(', ')} see each other`
  return sim.until(what, async () => (await Promise.all(hosts.map(seesAll))).every(Boolean), limitMs)
}

export function untilOffline(sim: Simulation, observer: Host, absent: readonly Host[]): Promise<void> {
  return sim.until(`${observer.name} misses ${absent.map(({ name }) => name).join(', ')}`, async () => {
    const online = (await peersOf(observer)).filter(({ state }) => state === 'alive' || state === 'suspect')
    return !online.some((peer) => absent.some(({ name }) => name === peer.name))
  })
}

export function untilHealthy(sim: Simulation, host: Host): Promise<void> {
  return sim.until(`${host.name} says HEALTHY`, async () => (await verdictOf(host)) === 'healthy')
}

/** Files of random bytes, named by a prefix and a number. */
export function randomFiles({ random }: Simulation, prefix: string, count: number, bytes: number): Files {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`${prefix}${i}`, random.bytes(bytes)]))
}

/** Lets a week pass, after which every node sweeps. Leaked claims end in the second sweep that finds them. */
export async function untilNextSweep(sim: Simulation): Promise<void> {
  sim.jump(7 * DAY + HOUR)
  await sim.sleep(15 * SECOND)
}

/** Outlasts the pause between the two halves of a review of pooled claims. */
export const REVIEW_PAUSE_MS = 11 * MINUTE

/** Lets a week pass, after which the nodes review their pooled claims. */
export async function untilNextPoolReview(sim: Simulation): Promise<void> {
  await untilNextSweep(sim)
  sim.jump(REVIEW_PAUSE_MS)
  await sim.sleep(15 * SECOND)
}
