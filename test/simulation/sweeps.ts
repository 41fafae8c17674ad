// limit: 300 s
// beside others
/** The sweep frees what faulty releases have left claimed, without any command. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile, type Program } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import { formFriendsNetwork, formThree, randomFiles, switchOff, untilNextSweep } from './scenario/network.ts'
import { droppedReleases } from './scenario/sabotage.ts'
import { HOUR, MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

let leaking: Promise<Program> | undefined

async function withoutReleases(scenario: (sim: Simulation) => Promise<void>): Promise<void> {
  leaking ??= compile([droppedReleases(1)])
  await simulate(SEED, scenario, await leaking)
}

async function collect(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await host.cairn('gc --now')
}

test('the second sweep frees a deleted object, although the bucket is busy and a node is off', () =>
  withoutReleases(async (sim) => {
    const [a, b, c] = await formThree(sim)
    const [deleted, retained] = [sim.random.bytes(200_000), sim.random.bytes(200_000)]
    const copiesOf = (body: Buffer) => takeCensus([a, b]).copiesOf({ files: { body } })
    await a.s3('PUT', '/bkt')
    await a.s3('PUT', '/bkt/deleted', { body: deleted })
    await a.s3('PUT', '/bkt/retained', { body: retained })
    await collect([a])
    await a.s3('DELETE', '/bkt/deleted', { status: 204 })
    await collect([a])
    await switchOff(sim, c)
    const sweepBesideWriter = async (): Promise<void> => {
      const swept = untilNextSweep(sim)
      for (let i = 0; i < 7; i++) {
        await sim.world.scheduler.sleep(2 * SECOND)
        await b.s3('PUT', '/bkt/counter', { body: sim.random.bytes(100) })
      }
      await swept
      await collect([a, b])
    }
    await sweepBesideWriter()
    assert.is(copiesOf(deleted), 2, 'one sweep is not enough')
    await sweepBesideWriter()
    assert.equal([copiesOf(deleted), copiesOf(retained)], [0, 2])
    assert.match([...a.log, ...b.log].join('\n'), /the sweep has passed \d+ blocks? .* bkt no longer retains/)
  }))

test('among friends, the holders offer the leaks of a name and a pin until their owner is online', () =>
  withoutReleases(async (sim) => {
    const [owner, ...holders] = ['owner', 'a', 'b', 'c'].map((name) => sim.host(name)) as [Host, ...Host[]]
    await formFriendsNetwork(
      sim,
      sim.hosts.map((host) => [host, '--capacity 256MiB'])
    )
    const put = async (flags: string) => {
      const files = randomFiles(sim, 'photo', 6, 2_000)
      owner.writeFiles('/photos', files)
      const { stdout: root } = await owner.cairn(`put /photos --no-encrypt --only-cid${flags}`)
      return { files, root }
    }
    const [pinned, replaced] = [await put(''), await put(' --name photos --keep 0')]
    await owner.cairn('rm photos --permanent --yes')
    const retained = await put(' --name photos')
    await owner.cairn(`pin rm ${pinned.root} --permanent`)
    const leakedFiles = () =>
      [pinned, replaced]
        .flatMap(({ files }) => Object.values(files))
        .filter((body) => takeCensus(sim.hosts).copiesOf({ files: { body } }) > 0).length

    await switchOff(sim, owner)
    await untilNextSweep(sim)
    await untilNextSweep(sim)
    await collect(holders)
    assert.is(leakedFiles(), 12)
    await owner.start('start')
    await sim.sleep(15 * SECOND)
    sim.jump(HOUR)
    const isFreed = async (): Promise<boolean> => {
      await collect(sim.hosts)
      return leakedFiles() === 0
    }
    await sim.until('the leaked files are freed', isFreed, MINUTE)
    assert.is(takeCensus(sim.hosts).copiesOf(retained), 3)
  }))

test.run()
