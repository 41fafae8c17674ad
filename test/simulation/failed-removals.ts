// limit: 300 s
// own process
// beside others
/** A removal for which only its own node has voted. Seed 10172 found that it took effect a day later. */
import { test } from 'uvu'
import { formNetwork, randomFiles, untilConnected, untilOffline } from './scenario/network.ts'
import { SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

test('it is finished as soon as the node has a quorum again, also after a restart', () =>
  simulate(SEED, async (sim) => {
    const hosts = [sim.host('a'), sim.host('b'), sim.host('c')] as const
    const [a, b] = hosts
    await formNetwork(
      sim,
      hosts.map((host) => [host, '--capacity 64MiB'])
    )
    a.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
    await a.cairn('put /photos --name photos')
    a.setLine({ isCut: true })
    await untilOffline(sim, b, [a])
    await a.cairn('rm photos --permanent', { exit: 11, prints: /the outcome is unknown/ })
    await a.shutDown()

    a.setLine({ isCut: false })
    await a.start('start')
    await untilConnected(sim, hosts)
    await sim.sleep(15 * SECOND)
    // Without `a`, so that this read cannot be what finishes the removal.
    await a.shutDown()
    await b.cairn('ref get photos --latest', { prints: /\(removed\)/ })
  }))

test.run()
