// limit: 300 s
// beside others
/** What counts as the success of a scheduled backup, and what an unfinished one retains. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { fileCallsOf } from './machine/file-calls.ts'
import { wallClockMs } from './machine/machine.ts'
import { updateFolder } from './random/update-folder.ts'
import type { Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formNetwork,
  randomFiles,
  untilConnected,
  untilOffline
} from './scenario/network.ts'
import { DAY, MINUTE, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 256MiB'

const hasLogged = (host: Host, pattern: RegExp) => () => host.log.some((line) => pattern.test(line))

/** A server that only relays, and three laptops. */
async function formLaptops(sim: Simulation): Promise<[Host, Host, Host]> {
  const server = sim.host('server')
  const laptops = [sim.host('ann'), sim.host('bob'), sim.host('cat')] as [Host, Host, Host]
  await formFriendsNetwork(sim, [
    [server, '--capacity 0'],
    ...laptops.map((host): [Host, string] => [host, FLAGS])
  ])
  return laptops
}

test('a state is a success once it has left the laptop, and is tested a month later', () =>
  simulate(SEED, async (sim) => {
    const [ann, bob, cat] = await formLaptops(sim)
    await Promise.all([bob.shutDown(), cat.shutDown()])
    await untilOffline(sim, ann, [bob, cat])
    const letter = sim.random.bytes(30_000)
    const calls = fileCallsOf(ann)
    ann.writeFiles('/docs', { letter })
    calls.utimes('/docs/letter', 1_000, 1_000)
    await ann.cairn('backup schedule /docs --name docs --every 1d')
    await sim.until('it is saved', hasLogged(ann, /backup docs saved, but not on another machine yet/))
    await ann.cairn('backup ls', { prints: /docs +1 .* never .*is no success yet/s })

    await Promise.all([bob.start('start'), cat.start('start')])
    await untilConnected(sim, sim.hosts)
    const isConfirmed = async () => {
      const { schedules } = await ann.api<{ schedules: { successMs?: number }[] }>('/v1/backup-schedules')
      return schedules[0]?.successMs !== undefined
    }
    await sim.until('the friends have fetched it', isConfirmed, 5 * MINUTE)
    await ann.cairn('backup ls', { prints: /^(?!.*(never|no success))/s })

    sim.jump(31 * DAY)
    await sim.until('a sample is restored', hasLogged(ann, /a test restore has passed/), 5 * MINUTE)
    await ann.cairn('backup sample docs --json', { prints: /"files":1/ })
    calls.writeFile('/docs/letter', sim.random.bytes(letter.length), { flush: true })
    calls.utimes('/docs/letter', 1_000, 1_000)
    await ann.cairn('backup sample docs', { exit: 7, prints: /differs from its backup/ })
  }))

test('the files of an absent disk outlast the runs that cannot list the previous state', () =>
  simulate(SEED, async (sim) => {
    const [laptop, ...others] = ['laptop', 'b', 'c', 'd'].map((name) => sim.host(name)) as [Host, ...Host[]]
    await formNetwork(
      sim,
      sim.hosts.map((host) => [host, FLAGS])
    )
    const backUp = async (exit: number[], prints = /./) => {
      laptop.writeFiles('/docs/letters', randomFiles(sim, 'letter', 1, 100))
      await laptop.cairn('backup /docs --name docs --keep-last 1', { exit, prints })
    }
    const { machine } = laptop
    const mount = (device: number) => {
      const folder = machine.disk.createInode('directory', 0o755, wallClockMs(machine), device)
      machine.disk.link([machine.disk.lookup('/docs')!, 'disk', folder])
    }
    await backUp([0])
    const photos = randomFiles(sim, 'photo', 2, 1_000)
    mount(2)
    updateFolder(laptop, '/docs/disk', photos)
    await backUp([0])
    mount(machine.disk.lookup('/docs')!.device)

    await Promise.all([laptop, ...others].map((host) => host.shutDown()))
    await laptop.start('start')
    await untilOffline(sim, laptop, others)
    await sim.sleep(MINUTE)
    for (const _ of [1, 2]) await backUp([6, 10], /No old states are removed/)

    await Promise.all(others.map((host) => host.start('start')))
    await untilConnected(sim, sim.hosts)
    for (const _ of [1, 2]) await backUp([10])
    await laptop.cairn('get docs/disk --output /restored', { exit: [0, 10] })
    assert.equal(laptop.readFiles('/restored'), photos)
  }))

test('a rewrite at night releases no state, and finishes once the friends have had their turns', () =>
  simulate(SEED, async (sim) => {
    const [ann, bob, cat] = await formLaptops(sim)
    const files = { ...randomFiles(sim, 'letter', 1, 20_000), secret: sim.random.bytes(20_000) }
    ann.writeFiles('/docs', files)
    const [title] = /^docs@\S+/m.exec((await ann.cairn('backup /docs --name docs')).stdout) ?? []
    await sim.sleep(MINUTE)
    await Promise.all([bob.shutDown(), cat.shutDown()])
    await untilOffline(sim, ann, [bob, cat])
    const rewrite = 'backup rewrite docs --exclude /secret --yes'
    await ann.cairn(rewrite, { exit: 11, prints: /are still in docs@.* only 1 of the 3 copies/ })
    for (const [i, what] of [title, 'docs', 'docs@latest'].entries()) {
      await ann.cairn(`restore ${what} --target /before${i}`)
      assert.equal(ann.readFiles(`/before${i}`), files)
    }

    for (const friend of [bob, cat]) {
      await friend.start('start')
      await untilConnected(sim, [ann, friend])
      await sim.sleep(2 * MINUTE)
      await friend.shutDown()
      await untilOffline(sim, ann, [friend])
    }
    await ann.cairn(rewrite)
    await ann.cairn('backup ls docs', { prints: /\b1 state\./ })
    await ann.cairn('backup find secret', { exit: 4 })
  }))

test('after a month switched off, a first backup continues, also inside a large file', () =>
  simulate(SEED, async (sim) => {
    const [ann, bob] = await formLaptops(sim)
    const files = { ...randomFiles(sim, 'a', 8, 1_000_000), video: sim.random.bytes(16_000_000) }
    ann.writeFiles('/docs', files)
    await sim.sleep(2 * MINUTE)
    ann.setLine({ bitsPerSecond: 300_000 })
    const storedBytes = async () => (await bob.api<{ usage: { bytes: number } }>('/v1/status')).usage.bytes
    const running = ann.cairn('backup /docs --name docs', { exit: 'any' })
    await sim.until('half of the video is stored', async () => (await storedBytes()) > 17e6, 30 * MINUTE)
    ann.cutPower()
    await running
    sim.jump(30 * DAY)
    ann.setLine({ bitsPerSecond: 100e6 })
    await ann.start('start')
    await untilConnected(sim, sim.hosts)
    await ann.cairn('restore docs@partial --target /part')
    assert.is(Object.keys(ann.readFiles('/part')).length, 8)
    await sim.sleep(2 * MINUTE)
    for (const host of sim.hosts) await host.cairn('gc --now')
    const { stdout } = await ann.cairn('backup /docs --name docs --json')
    const addedBytes = Number(/"addedBytes":(\d+)/.exec(stdout)?.[1])
    assert.ok(addedBytes < 10e6, `it has sent ${addedBytes} bytes`)
    assert.match(stdout, '"unchanged":{"files":8,')
    await ann.cairn('restore docs --target /all')
    assert.equal(ann.readFiles('/all'), files)
  }))

test('a node that stops on a slow line saves a partial state', () =>
  simulate(SEED, async (sim) => {
    const [ann] = await formLaptops(sim)
    ann.writeFiles('/docs', randomFiles(sim, 'a', 120, 100_000))
    await sim.sleep(2 * MINUTE)
    ann.setLine({ bitsPerSecond: 200_000 })
    await ann.cairn('backup schedule /docs --name docs --every 1d')
    await sim.sleep(5 * MINUTE)
    await ann.shutDown()
    ann.writeFiles('/docs', {}) // or the next run would finish, and remove the partial state
    await ann.start('start')
    await untilConnected(sim, sim.hosts)
    await ann.cairn('ls docs@partial')
  }))

test('expired states make way for a run that exceeds the quota, but the latest stays until it is saved', () =>
  simulate(SEED, async (sim) => {
    const hosts = [sim.host('server'), sim.host('ann'), sim.host('bob')] as const
    await formFriendsNetwork(
      sim,
      hosts.map((host) => [host, '--capacity 60MB'])
    )
    const [, ann, bob] = hosts
    const backUp = (files: number, flags: string, exit: number) => {
      ann.writeFiles('/docs', randomFiles(sim, 'photo', files, 950_000))
      return ann.cairn(`backup /docs --name docs ${flags}`, { exit })
    }
    for (let day = 0; day < 3; day++) await backUp(6, '--keep-last 5', 0)
    assert.match((await backUp(6, '--keep-last 2', 0)).stderr, 'the expired states are removed first')
    const latest = ann.readFiles('/docs')
    await backUp(20, '--keep-last 1', 9)
    await ann.cairn('restore docs --target /back')
    assert.equal(ann.readFiles('/back'), latest)

    // A state with two copies does not displace the last one with three.
    await bob.shutDown()
    await untilOffline(sim, ann, [bob])
    await backUp(5, '--keep-last 5', 6)
    const { stdout: states } = await ann.cairn('backup ls docs --json')
    assert.match((await backUp(20, '--keep-last 1', 9)).stderr, 'has expired, but stays')
    const titlesIn = (text: string) => text.match(/"name":"docs@[^"]+"/g)
    assert.equal(titlesIn((await ann.cairn('backup ls docs --json')).stdout), titlesIn(states))
  }))

test.run()
