// limit: 300 s
// beside others
/**
 * One node's archive of pins is lost, damaged, restored from a snapshot, or converted through power cuts.
 * No pin is released, and no removed one returns. Idle pins leave memory at once, so the disk decides.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import { archivedStates, damageArchive, deleteArchive, refFilesOf, unarchive } from './scenario/archive.ts'
import type { Files, Host } from './scenario/host.ts'
import { formThree, randomFiles, untilConnected, untilHealthy } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const SETTLE_MS = 10 * SECOND
const program = await compile([
  { file: 'core/src/base/config.ts', find: 'refCacheMax: 2_048', put: 'refCacheMax: 0' },
  { file: 'core/src/refs/eviction.ts', find: 'WRITES_MAX = 4_096', put: 'WRITES_MAX = 2' }
])

interface Pinned {
  readonly root: string
  readonly files: Files
}

async function putPins(sim: Simulation, host: Host, count: number): Promise<Pinned[]> {
  const pins: Pinned[] = []
  while (pins.length < count) {
    const files = randomFiles(sim, 'note', 1, 2_000)
    host.writeFiles('/notes', files)
    pins.push({ root: (await host.cairn('put /notes --only-cid')).stdout, files })
  }
  return pins
}

async function removePins(sim: Simulation, host: Host, pins: readonly Pinned[]): Promise<void> {
  for (const { root } of pins) await host.cairn(`pin rm ${root} --permanent`)
  await sim.sleep(SETTLE_MS)
}

async function assertListed(host: Host, pins: readonly Pinned[]): Promise<void> {
  const listed = await host.api<{ pins: { root: string }[] }>('/v1/pins')
  assert.equal(listed.pins.map(({ root }) => root).sort(), pins.map(({ root }) => root).sort(), host.name)
}

/** The victim gets the pins back, a collection frees only the removed ones, and it knows them by itself. */
async function assertRecovers(
  sim: Simulation,
  victim: Host,
  live: Pinned[],
  removed: Pinned[]
): Promise<void> {
  await untilConnected(sim, sim.hosts)
  for (const host of sim.hosts) await host.cairn('gc --now', { exit: 'any' })
  await untilHealthy(sim, victim)
  await sim.sleep(3 * SETTLE_MS)
  for (const host of sim.hosts) await assertListed(host, live)
  for (const host of sim.hosts) await host.cairn('gc --now')
  const census = takeCensus(sim.hosts)
  for (const pin of live) assert.is(census.copiesOf(pin), 3)
  for (const { files } of removed) assert.is(census.copiesOf({ files }), 0)
  for (const host of sim.hosts) await host.shutDown()
  await victim.start('start')
  await sim.sleep(SETTLE_MS)
  await assertListed(victim, live)
}

for (const fault of ['lost', 'damaged'])
  test(`a ${fault} archive is reported, and filled from the other nodes`, () =>
    simulate(
      SEED,
      async (sim) => {
        const [a, b] = await formThree(sim)
        const [live, removed] = [await putPins(sim, a, 5), await putPins(sim, a, 3)]
        await removePins(sim, a, removed)
        await b.shutDown()
        if (fault === 'lost') deleteArchive(b)
        else damageArchive(b, sim.random)
        await b.start('start')
        await b.cairn('scrub --now')
        const report = fault === 'lost' ? 'archive is missing' : '(refs/archive) was damaged'
        await sim.until('it is logged', () => b.log.join().includes(report), SETTLE_MS)
        await assertRecovers(sim, b, live, removed)
      },
      program
    ))

test('a node that is restored from a snapshot neither releases a later pin nor revives a removed one', () =>
  simulate(
    SEED,
    async (sim) => {
      const [a, b] = await formThree(sim)
      const [early, removed] = [await putPins(sim, b, 2), await putPins(sim, b, 2)]
      await sim.sleep(SETTLE_MS)
      const snapshot = b.machine.disk.snapshot()
      const late = await putPins(sim, a, 2)
      await removePins(sim, a, removed)
      b.replaceDisk(snapshot)
      await b.start('start')
      await assertRecovers(sim, b, [...early, ...late], removed)
    },
    program
  ))

test('the removals that a node could not store while its disk was full reach its archive afterwards', () =>
  simulate(
    SEED,
    async (sim) => {
      const [a, b] = await formThree(sim)
      const [early, removed] = [await putPins(sim, a, 2), await putPins(sim, a, 2)]
      b.setWriteError('ENOSPC')
      await removePins(sim, a, removed)
      await assertListed(b, early)
      b.setWriteError(undefined)
      await assertRecovers(sim, b, early, removed)
    },
    program
  ))

test('the files of a single node are converted, through power cuts at any time, and none is lost', () =>
  simulate(
    SEED,
    async (sim) => {
      const host = sim.host('alone')
      await host.start('start --replicas 1')
      const [live, removed] = [await putPins(sim, host, 8), await putPins(sim, host, 3)]
      await host.cairn('put /notes --name notes')
      await host.cairn('rm notes --permanent')
      await removePins(sim, host, removed)
      await host.shutDown()
      const [ids, names] = [[...archivedStates(host).keys()], refFilesOf(host).length]
      unarchive(host)

      while (refFilesOf(host).length > names) {
        await host.start('start')
        await assertListed(host, live)
        // The cut falls between the archive's batch and the deletion of the files, or soon afterwards.
        const before = archivedStates(host).size
        const isConverting = () => archivedStates(host).size === before && refFilesOf(host).length > names
        while (isConverting()) await sim.world.scheduler.sleep(1)
        await sim.world.scheduler.sleep(sim.random.below(8))
        host.cutPower()
      }
      await host.start('start')
      await assertListed(host, live)
      assert.equal([...archivedStates(host).keys()], ids)
      assert.not.match(host.log.join(), 'damaged')
    },
    program
  ))

test.run()
