// limit: 300 s
// beside others
/** The records of removed pins are dropped, and no node brings such a pin back or loses a later one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import { DATA_DIRECTORY, type Host } from './scenario/host.ts'
import { formThree, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { DAY, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

/** Each node logs the number of refs in its archive whenever that has changed. */
const program = await compile([
  { file: 'core/src/base/config.ts', find: 'refCacheMax: 2_048', put: 'refCacheMax: 0' },
  {
    file: 'node/src/names/refs.ts',
    find: 'retire(action.retired)',
    put: `retire(action.retired)
      files.archive.scan({ limit: 100 }).then(({ refs }) => {
        if (refs.length !== state.archived) shell.log('warn', 'archived refs: ' + refs.length)
        state.archived = refs.length
      }, () => undefined)`
  }
])

function archivedOn({ log }: Host): number {
  return Number(log.flatMap((line) => /archived refs: (\d+)/.exec(line)?.[1] ?? []).at(-1))
}

function untilArchived(sim: Simulation, hosts: readonly Host[], count: number): Promise<void> {
  const isReached = async () => hosts.every((host) => archivedOn(host) === count)
  return sim.until(`each archive has ${count} refs`, isReached, 60 * SECOND)
}

async function putFolder(sim: Simulation, host: Host, folder: string) {
  const files = randomFiles(sim, 'page', 2, 2_000)
  host.writeFiles(folder, files)
  return { files, root: (await host.cairn(`put ${folder} --only-cid`)).stdout }
}

const titlesOn = async (host: Host): Promise<string[]> =>
  (await host.api<{ pins: { name: string }[] }>('/v1/pins')).pins.map(({ name }) => name).sort()

const dropped = suite('dropped pins')

dropped('a forgotten node and a snapshot revive no pin after a year, and a later put or pin stays', () =>
  simulate(
    SEED,
    async (sim) => {
      const [a, b, laptop] = await formThree(sim)
      const [old, again, repeated] = [
        await putFolder(sim, laptop, '/old'),
        await putFolder(sim, laptop, '/again'),
        await putFolder(sim, laptop, '/repeated')
      ]
      await untilArchived(sim, sim.hosts, 3)
      await b.shutDown()
      const snapshot = b.machine.disk.snapshot()
      await b.start('start')
      await laptop.shutDown()
      await untilConnected(sim, [a, b])
      await untilOffline(sim, a, [laptop])
      await a.cairn('forget c')
      await a.cairn(`ref set held ${again.root}`)
      for (const { root } of [old, again, repeated]) await a.cairn(`pin rm ${root} --permanent`)
      sim.jump(2 * DAY)
      await untilArchived(sim, [a, b], 0)

      await a.cairn(`pin add ${again.root} --title again`)
      await a.cairn('rm held --permanent')
      sim.jump(365 * DAY)
      laptop.setLine({ isCut: true })
      await laptop.start('start')
      await laptop.cairn('put /repeated', { exit: 6 })
      b.replaceDisk(snapshot)
      await b.start('start')
      laptop.setLine({ isCut: false })
      await untilConnected(sim, sim.hosts)
      for (const host of [b, laptop])
        assert.not((await titlesOn(host)).some((title) => title.includes('old')))

      // Two pins, and the removed name.
      await untilArchived(sim, sim.hosts, 3)
      await untilHealthy(sim, a)
      for (const host of sim.hosts) await host.cairn('gc --now')
      for (const host of sim.hosts) assert.match((await titlesOn(host)).join(), /^again,repeated\/?$/)
      for (const { root, files } of [again, repeated]) {
        await b.cairn(`get ${root} --output /${root}`)
        assert.equal(b.readFiles(`/${root}`), files)
      }
    },
    program
  )
)

dropped(
  'an expired link goes, a first pin waits for its siblings, and a lost gone set is fetched again',
  () =>
    simulate(
      SEED,
      async (sim) => {
        const [a, b] = await formThree(sim)
        const { root, files } = await putFolder(sim, a, '/photos')
        await a.cairn(`pin add ${root} --title second`)
        await a.cairn(`share ${root} --expires 1d`)
        await a.cairn(`pin rm ${root} --title photos/ --permanent`)
        await untilArchived(sim, sim.hosts, 3)
        sim.jump(4 * DAY)
        await sim.sleep(20 * SECOND) // nothing shows the removal of the link
        sim.jump(2 * DAY)
        await untilArchived(sim, sim.hosts, 2)
        assert.equal(await titlesOn(b), ['second'])

        await b.cairn(`pin rm ${root} --permanent`)
        await sim.sleep(20 * SECOND) // nothing shows that the first pin has been archived again
        sim.jump(2 * DAY)
        await untilArchived(sim, sim.hosts, 0)
        for (const host of sim.hosts) await host.cairn('gc --now')
        assert.is(takeCensus(sim.hosts).copiesOf({ files }), 0)

        const folder = `${DATA_DIRECTORY}/refs/gone`
        const stored = b.readFiles(folder)
        await b.shutDown()
        b.writeFiles(
          folder,
          Object.fromEntries(Object.keys(stored).map((name) => [name, Buffer.from('damaged')]))
        )
        await b.start('start')
        const sizes = (all: typeof stored) =>
          Object.values(all)
            .map(({ length }) => length)
            .join()
        await sim.until('the set is whole again', async () => sizes(b.readFiles(folder)) === sizes(stored))
        assert.equal(b.readFiles(folder), a.readFiles(folder))
      },
      program
    )
)

dropped.run()
