// limit: 300 s
// beside others
/**
 * Pins under faults. They need no quorum, so a partition can fork them, and a lost node can take theirs
 * along.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import { rowsOf } from './random/json-rows.ts'
import { DATA_DIRECTORY, type Host } from './scenario/host.ts'
import { formNetwork, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { DAY, SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

const pins = suite('pins')

for (const flag of ['--no-encrypt', '--encrypt']) {
  pins(`a title selects its own pin among those of the same content, with ${flag}`, () =>
    simulate(SEED, async (sim) => {
      const host = sim.host('a')
      await formNetwork(sim, [[host, '--capacity 32MiB --replicas 1']])
      const lifetimes = async () => {
        const rows = rowsOf<{ name?: string; lifetimeMs: number }>((await host.cairn('pin ls --json')).stdout)
        return Object.fromEntries(
          rows.map(({ name = '-', lifetimeMs }) => [name.replace(/@.*/, '@'), lifetimeMs])
        )
      }
      host.writeFiles('/docs', randomFiles(sim, 'letter', 2, 2_000))
      const [state] = /docs@\S+/.exec((await host.cairn(`backup /docs --name docs ${flag}`)).stdout)!
      await host.cairn(`pin add ${state}`)
      await host.cairn(`pin add ${state} --title temp`)
      await host.cairn('pin add temp --lifetime 1d')
      assert.equal(await lifetimes(), { 'docs@': 0, '-': 0, temp: DAY })
      await host.cairn('pin rm temp --permanent')
      assert.equal(await lifetimes(), { 'docs@': 0, '-': 0 })
      await host.cairn(`pin rm ${state} --permanent`)
      assert.equal(await lifetimes(), { 'docs@': 0 })
    })
  )
}

pins('after a partition the longer lifetime wins, and a removal frees the space', () =>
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

    await b.cairn(`pin rm ${root} --permanent`)
    for (const host of hosts) await host.cairn('gc --now')
    assert.is(takeCensus(hosts).copiesOf({ files }), 0)
  })
)

pins('a pin from the night protects its blocks without a quorum, and outlives its forgotten node', () =>
  simulate(SEED, async (sim) => {
    const [relay, a, b, c] = [sim.host('relay'), sim.host('a'), sim.host('b'), sim.host('c')]
    await formNetwork(sim, [
      [relay, '--capacity 0'],
      ...[a, b, c].map((host) => [host, '--capacity 32MiB'] as const)
    ])
    const files = randomFiles(sim, 'photo', 2, 20_000)
    a.writeFiles('/photos', files)
    const { stdout: root } = await a.cairn('put /photos --name photos --only-cid')
    for (const host of [b, c]) {
      await host.shutDown()
      await untilOffline(sim, a, [host])
      await sim.sleep(30 * SECOND)
    }
    await a.cairn(`pin add ${root} --title trip --lifetime 30d`)
    await relay.cairn('pin ls', { prints: /trip/ })
    a.replaceDisk()

    await Promise.all([b.start('start'), c.start('start')])
    await untilConnected(sim, [relay, b, c])
    await sim.sleep(60 * SECOND)
    await b.cairn('pin ls', { prints: /trip/ })
    await b.cairn('rm photos --permanent')
    for (const host of [b, c]) await host.cairn('gc --now', { exit: 'any' })
    assert.is(takeCensus(sim.hosts).copiesOf({ files, root }), 2)

    await b.cairn('forget a')
    await sim.until(
      'fsck can read the pin',
      async () => (await b.cairn('fsck', { exit: 'any' })).exit === 0,
      60 * SECOND
    )
  })
)

pins('a pin whose node is killed between its claims and its vote keeps no space', () =>
  simulate(SEED, async (sim) => {
    const hosts = ['a', 'b', 'c'].map((name) => sim.host(name, { line: { latencyMs: 25 } }))
    const a = hosts[0]!
    await formNetwork(
      sim,
      hosts.map((host) => [host, '--capacity 32MiB'])
    )
    const files = randomFiles(sim, 'photo', 2, 20_000)
    a.writeFiles('/photos', files)
    const { stdout: root } = await a.cairn('put /photos --name photos --only-cid')

    const journalled = () =>
      Object.values(a.readFiles(`${DATA_DIRECTORY}/uploads`)).reduce((sum, { length }) => sum + length, 0)
    const before = journalled()
    const adding = a.cairn(`pin add ${root}`, { exit: 'any' })
    while (journalled() <= before) await sim.world.scheduler.sleep(1)
    await sim.sleep(60) // less than the round trip of the claims
    a.kill()
    await adding
    await a.start('start')
    await untilConnected(sim, hosts)
    assert.not.match((await a.cairn('pin ls')).stdout, root)

    await a.cairn('rm photos --permanent')
    const copiesAfterCollection = async (): Promise<number> => {
      for (const host of hosts) await host.cairn('gc --now')
      return takeCensus(hosts).copiesOf({ files })
    }
    assert.is(await copiesAfterCollection(), 3, 'the pin has claimed the blocks')
    sim.jump(2 * DAY)
    await sim.until('they are freed', async () => (await copiesAfterCollection()) === 0, 60 * SECOND)
  })
)

pins('a pin is listed although the only node that knew of its commit has lost that knowledge', () =>
  simulate(SEED, async (sim) => {
    const [a, b] = ['a', 'b'].map((name) => sim.host(name, { line: { latencyMs: 25 } })) as [Host, Host]
    await formNetwork(sim, [
      [a, '--capacity 32MiB --replicas 2'],
      [b, '--capacity 32MiB']
    ])
    a.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
    const { stdout: root } = await a.cairn('put /photos --name photos --only-cid')
    const snapshot = a.machine.disk.snapshot()
    await a.cairn(`pin add ${root} --title trip`)
    a.replaceDisk(snapshot)
    await a.start('start')
    const isListed = async () => (await b.cairn('pin ls')).stdout.includes('trip')
    await sim.until('the pin is listed', isListed, 60 * SECOND)
  })
)

pins.run()
