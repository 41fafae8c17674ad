// limit: 600 s
// own process
// beside others
// release only
/** Writers on slow lines, whose copies lag behind, while the nodes are restarted one after the other. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import { formNetwork, untilConnected, untilHealthy } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 3)
const KEYS = 6
const OBJECT_BYTES = [200, 3_000, 20_000, 150_000]
const WRITE_PAUSE_MS = 1_000

/** Overwrites a few keys through the nodes that are up, until it is stopped. */
function startWriter(sim: Simulation, up: () => readonly Host[]): () => Promise<void> {
  const { random, world } = sim
  let isStopped = false
  const writing = (async () => {
    for (; !isStopped; await world.scheduler.sleep(WRITE_PAUSE_MS)) {
      const body = random.bytes(random.pick(OBJECT_BYTES))
      const host = random.pick(up())
      // The node may be shut down during the request.
      await host
        .s3('PUT', `/bkt/k${random.below(KEYS)}`, { body, status: 'any' })
        .catch((error: Error) => sim.record(`  failed: ${error.message}`))
    }
  })()
  return () => {
    isStopped = true
    return writing
  }
}

const restarts = suite('restarts beside writers')

restarts('no claim leaks', () =>
  simulate(SEED, async (sim) => {
    const hosts = [20e6, 5e6, 1e6].map((bitsPerSecond, i) =>
      sim.host(`n${i}`, { line: { bitsPerSecond, latencyMs: 20 } })
    )
    await formNetwork(
      sim,
      hosts.map((host) => [host, '--capacity 64MiB'])
    )
    await hosts[0]!.s3('PUT', '/bkt')
    let away: Host | undefined
    const stop = startWriter(sim, () => hosts.filter((host) => host !== away))
    for (const host of [...hosts, ...hosts]) {
      await sim.sleep(sim.random.pick([5, 15]) * SECOND)
      away = host
      await host.shutDown()
      await sim.sleep(sim.random.pick([5, 20, 40]) * SECOND)
      await host.start('start')
      away = undefined
    }
    await stop()
    await untilConnected(sim, hosts)
    await untilHealthy(sim, hosts[0]!)
    await sim.sleep(30 * SECOND)
    await hosts[0]!.cairn('gc --now')
    const { stdout } = await hosts[0]!.cairn('fsck --json', { exit: 'any' })
    const { leaked, pending } = JSON.parse(stdout)
    assert.equal({ leaked, pending }, { leaked: 0, pending: 0 })
  })
)

restarts.run()
