/** The steps that most scenarios share: forming a network as the manual does, and waiting for it. */
import type { NodeStatus, PeerInfo } from '@cairn/client'
import type { Files, Host } from './host.ts'
import type { Simulation } from './simulate.ts'

/** The flags of every node. */
export const SERVING = '--listen 0.0.0.0:4001 --s3'

export async function join(host: Host, via: Host, flags = ''): Promise<void> {
  const { stdout: invite } = await via.cairn('invite')
  await host.start(`join ${invite} --name ${host.name} ${SERVING} ${flags}`.trim())
  host.s3Key = via.s3Key
}

/** The first host creates a private network, the others join it, and all get one S3 key. */
export async function formNetwork(sim: Simulation, flagsByHost: readonly (readonly [Host, string])[]) {
  const hosts = flagsByHost.map(([host]) => host)
  const first = hosts[0]!
  for (const [host, flags] of flagsByHost) {
    if (host === first) await host.start(`start --name ${host.name} ${SERVING} ${flags}`.trim())
    else await join(host, first, flags)
  }
  await untilConnected(sim, hosts)
  const key = JSON.parse((await hosts.at(-1)!.cairn('s3 keys add --json')).stdout)
  for (const host of hosts) host.s3Key = key
}

export async function peersOf(host: Host): Promise<PeerInfo[]> {
  return (await host.api<{ peers: PeerInfo[] }>('/v1/peers')).peers
}

export async function verdictOf(host: Host): Promise<NodeStatus['verdict']> {
  return (await host.api<NodeStatus>('/v1/status')).verdict
}

export function untilConnected(sim: Simulation, hosts: readonly Host[]): Promise<void> {
  const seesAll = async (host: Host): Promise<boolean> => {
    const online = (await peersOf(host)).filter(({ state }) => state === 'alive')
    return hosts.every(({ name }) => online.some((peer) => peer.name === name))
  }
  const what = `${hosts.map(({ name }) => name).join(', ')} see each other`
  return sim.until(what, async () => (await Promise.all(hosts.map(seesAll))).every(Boolean))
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
