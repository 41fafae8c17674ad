// limit: 300 s
// own process
// beside others
/** Pins that both sides of a partition have changed. An unresolved fork would retain their blocks. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import { formNetwork, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { DAY, SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

const pins = suite('forked pins')

pins('the longer lifetime wins, and a removal frees the space', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = [sim.host('a'), sim.host('b'), sim.host('c')]
    const hosts = [a, b, c]
    await formNetwork(
      sim,
      hosts.map((host) => [host, '--capacity 32MiB'])
    )
    const files = randomFiles(sim, 'photo', 2, 20_000)
    a.writeFiles('/photos', files)
    const { stdout: root } = await a.cairn('put /photos --only-cid')
    await a.cairn(`pin add ${root} --lifetime 3d`)

    a.setLine({ isCut: true })
    await untilOffline(sim, a, [b, c])
    await untilOffline(sim, b, [a])
    await a.cairn(`pin add ${root} --lifetime 2d`)
    await b.cairn(`pin add ${root} --lifetime 20d`)
    a.setLine({ isCut: false })
    await untilConnected(sim, hosts)
    await sim.until('the pin is merged', async () => {
      const listed = await a.api<{ pins: { lifetimeMs: number }[] }>('/v1/pins')
      return listed.pins[0]?.lifetimeMs === 20 * DAY
    })
    await untilHealthy(sim, a)
    await sim.sleep(10 * SECOND)

    await b.cairn(`pin rm ${root}`)
    for (const host of hosts) await host.cairn('gc --now')
    assert.is(takeCensus(hosts).copiesOf({ files }), 0)
  })
)

pins.run()
