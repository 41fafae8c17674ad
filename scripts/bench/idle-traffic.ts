/** Daily traffic of idle homes and their relay: the shipped node, in virtual time (`test/simulation`). */
import type { Program } from '../../test/simulation/machine/bundle.ts'
import { formNetwork, randomFiles, untilHealthy } from '../../test/simulation/scenario/network.ts'
import { DAY, MINUTE, type Simulation, simulate } from '../../test/simulation/scenario/simulate.ts'

/** The Ethernet, IP and TCP headers of a small segment, and of the packet that acknowledges it. */
const OVERHEAD_BYTES = 2 * 66
/** Time for the nodes to become idle, and for the first attempts to punch through their routers. */
const SETTLING_MS = 7 * MINUTE

interface IdleNetwork {
  homes: number
  minutes: number
  relayed: boolean
}

/** The bytes that each node sends and receives, by its name. */
export function dailyIdleBytes(network: IdleNetwork, program?: Program): Promise<Map<string, number>> {
  return simulate(1, (sim) => play(sim, network), program)
}

async function play(sim: Simulation, network: IdleNetwork): Promise<Map<string, number>> {
  const relay = sim.host('relay')
  const homes = Array.from({ length: network.homes }, (_, i) =>
    sim.host(`home${i + 1}`, { router: sim.router({ kind: network.relayed ? 'symmetric' : 'cone' }) })
  )
  const hosts = [relay, ...homes]
  await formNetwork(
    sim,
    hosts.map((host) => [host, '--capacity 64MiB'])
  )
  relay.writeFiles('/photos', randomFiles(sim, 'photo', 4, 20_000))
  await relay.cairn('put /photos --name photos')
  await untilHealthy(sim, relay)
  await sim.sleep(SETTLING_MS)

  for (const { machine } of hosts) Object.assign(machine.traffic, { segments: 0, bytes: 0 })
  await sim.sleep(network.minutes * MINUTE)
  const periodsPerDay = DAY / (network.minutes * MINUTE)
  return new Map(
    hosts.map(({ name, machine: { traffic } }) => [
      name,
      periodsPerDay * (traffic.bytes + OVERHEAD_BYTES * traffic.segments)
    ])
  )
}
