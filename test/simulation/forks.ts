// limit: 300 s
// own process
// beside others
/** A node that was only cut off has forced a recovery, and meets the others again. Random runs found each. */
import { keyOf } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import { formNetwork, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

async function formThree(sim: Simulation) {
  const hosts = [sim.host('a'), sim.host('b'), sim.host('c')] as const
  await formNetwork(
    sim,
    hosts.map((host) => [host, '--capacity 64MiB'])
  )
  return hosts
}

async function photosOn(host: Host): Promise<{ root: string; forks: { root: string }[] }> {
  return JSON.parse((await host.cairn('ref get photos --json')).stdout)
}

function untilForked(sim: Simulation, host: Host): Promise<void> {
  return sim.until('photos has a fork', async () => (await photosOn(host)).forks.length > 0, 60 * SECOND)
}

const forks = suite('forks')

forks('a resolved fork stays resolved when a node returns with an earlier record of its side', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    const put = (exit: number) => {
      a.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
      return a.cairn('put /photos --name photos', { exit })
    }
    await put(0)
    c.setLine({ isCut: true })
    await untilOffline(sim, c, [a, b])
    await c.cairn('recover --yes')
    await put(6)
    await b.shutDown()
    const earlier = b.machine.disk.snapshot()
    await b.start('start')
    await untilConnected(sim, [a, b])
    await put(6)

    c.setLine({ isCut: false })
    await untilConnected(sim, [a, b, c])
    await untilForked(sim, a)
    await a.cairn('ref resolve photos')
    b.replaceDisk(earlier)
    await b.start('start')
    await untilConnected(sim, [a, b, c])
    await sim.sleep(30 * SECOND)
    for (const host of [a, b, c]) assert.equal((await photosOn(host)).forks, [])
  })
)

forks('a state that a recovery took for lost is a fork when its nodes return', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    const putUntil = async (isOnC: boolean): Promise<string> => {
      for (;;) {
        a.writeFiles('/photos', randomFiles(sim, 'photo', 1, 2_000))
        await a.cairn('put /photos/photo0 --name photos --replicas 2')
        const { root } = await photosOn(a)
        if (takeCensus([c]).storesWith(keyOf(CID.parse(root))).length > 0 === isOnC) return root
      }
    }
    await putUntil(true)
    const latest = await putUntil(false)
    await untilHealthy(sim, c)
    c.setLine({ isCut: true })
    await untilOffline(sim, c, [a, b])
    await c.cairn('recover --yes', { exit: 7, prints: /photos: .* set back/ })

    c.setLine({ isCut: false })
    await untilConnected(sim, [a, b, c])
    await untilForked(sim, a)
    assert.is((await photosOn(a)).forks[0]?.root, latest)
    await a.cairn(`ref set photos ${latest}`)
    await a.cairn('ref resolve photos')
    await untilHealthy(sim, a)
    await c.cairn('get photos --output /restored')
  })
)

forks.run()
