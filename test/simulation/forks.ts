// limit: 300 s
// beside others
/** A node has worked alone while it was cut off, and meets the others again. Random runs found each. */
import { keyOf } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import type { Files, Host } from './scenario/host.ts'
import { formThree, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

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

forks('two pins of the same content, made apart under different titles, both stay', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    a.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
    await a.cairn('put /photos --name photos')
    const { root } = await photosOn(a)
    c.setLine({ isCut: true })
    await untilOffline(sim, c, [a, b])
    await c.cairn(`pin add ${root} --title theirs`, { exit: [0, 6] })
    // After a second record on this side, the other one looks like its ancestor.
    for (const replicas of [2, 3])
      await a.cairn(`pin add ${root} --title ours --replicas ${replicas}`, { exit: [0, 6] })

    c.setLine({ isCut: false })
    await untilConnected(sim, [a, b, c])
    await sim.sleep(30 * SECOND)
    await untilHealthy(sim, b)
    await b.cairn(`pin rm ${root} --title ours --permanent`)
    await b.cairn('rm photos --yes --permanent')
    for (const host of [a, b, c]) await host.cairn('gc --now')
    await b.cairn('pin ls', { prints: /theirs/ })
    await b.cairn(`get ${root} --output /restored`)
  })
)

/** A forced recovery of `photos` on `c` meets a later put that has released some of its blocks. */
async function recoverBesideRelease(sim: Simulation) {
  const hosts = await formThree(sim)
  const [a, b, c] = hosts
  const put = (files: Files, exit = [0]) => {
    a.writeFiles('/photos', files)
    return a.cairn('put /photos --name photos --replicas 2 --keep 0', { exit })
  }
  const files = randomFiles(sim, 'photo', 24, 2_000)
  await put(files)
  await untilHealthy(sim, c)
  c.setLine({ isCut: true })
  await untilOffline(sim, c, [a, b])
  await c.withClient('recover photos', ({ refs }) => refs.set('photos', 'same', { recover: true }))
  await c.withClient('update photos', ({ refs }) => refs.set('photos', 'same'))
  // Unchanged files may have their second copy on the node that is cut off.
  await put({ ...files, ...randomFiles(sim, 'photo', 10, 2_000) }, [0, 6])
  await sim.sleep(30 * SECOND)

  c.setLine({ isCut: false })
  await untilConnected(sim, hosts)
  await untilForked(sim, a)
  return { hosts, files }
}

forks('a recovered state gets back the blocks that the other side has released meanwhile', () =>
  simulate(SEED, async (sim) => {
    const { hosts, files } = await recoverBesideRelease(sim)
    const [a, b] = hosts
    await a.cairn('ref resolve photos')
    for (const host of hosts) await host.cairn('gc --now')
    await b.cairn('get photos --output /restored')
    assert.equal(b.readFiles('/restored'), files)
  })
)

forks('a mark that runs before those blocks are claimed again retains them, and reports no bug', async () => {
  const withoutForkClaims = {
    file: 'node/src/claims/commit-claims.ts',
    find: 'const { best, forks } = records',
    put: 'return true; const { best, forks } = records'
  }
  const scenario = async (sim: Simulation): Promise<void> => {
    const { hosts, files } = await recoverBesideRelease(sim)
    const [a, b] = hosts
    await a.cairn('gc --now')
    assert.is(await a.metric('cairn_gc_rescued_blocks_total'), 0)
    await b.cairn('get photos --output /restored')
    assert.equal(b.readFiles('/restored'), files)
  }
  await simulate(SEED, scenario, await compile([withoutForkClaims]))
})

forks.run()
