/** Daily traffic of idle homes and their relay: the shipped node, in virtual time (`test/simulation`). */
import { formNetwork, randomFiles, untilHealthy } from '../../test/simulation/scenario/network.ts'
import { DAY, MINUTE, simulate } from '../../test/simulation/scenario/simulate.ts'
import { flagsOf } from './flags.ts'

/** The Ethernet, IP and TCP headers of a small segment, and of the packet that acknowledges it. */
const OVERHEAD_BYTES = 2 * 66
/** Time for the nodes to become idle, and for the first attempts to punch through their routers. */
const SETTLING_MS = 7 * MINUTE

const flags = flagsOf({ homes: 2, minutes: 10, relayed: false })

await simulate(1, async (sim) => {
  const relay = sim.host('relay')
  const homes = Array.from({ length: flags.homes }, (_, i) =>
    sim.host(`home${i + 1}`, { router: sim.router({ kind: flags.relayed ? 'symmetric' : 'cone' }) })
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
  await sim.sleep(flags.minutes * MINUTE)
  console.log('| node | sent and received per day |\n| --- | --- |')
  for (const { name, machine } of hosts) {
    const bytes = machine.traffic.bytes + OVERHEAD_BYTES * machine.traffic.segments
    console.log(`| ${name} | ${Math.round((bytes * DAY) / (flags.minutes * MINUTE) / 1e6)} MB |`)
  }
})
