// limit: 300 s
// beside others
/** A new machine takes over from a laptop among friends, which it has never met. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  join,
  peersOf,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline
} from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const SPACE = '--capacity 64MiB'

/** The others restart without the laptop, so that gossip says nothing of it. */
async function replaceLaptop(sim: Simulation) {
  const [server, desktop, laptop] = [sim.host('server'), sim.host('desktop'), sim.host('laptop')]
  await formFriendsNetwork(
    sim,
    [server, desktop, laptop].map((host) => [host, SPACE])
  )
  laptop.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
  await laptop.cairn('backup /letters --name letters')
  const { stdout: phrase } = await laptop.cairn('key phrase')
  for (const host of [laptop, desktop, server]) await host.shutDown()
  for (const host of [server, desktop]) await host.start('start')

  const fresh = sim.host('fresh')
  await join(fresh, server, SPACE)
  await untilConnected(sim, [server, desktop, fresh])
  await fresh.cairn('key recover', { stdin: phrase })
  await sim.until('it knows of a sleeper', async () => (await peersOf(fresh)).some(({ asleep }) => asleep))
  return { laptop, fresh }
}

test('it counts the sleeping laptop as offline, as the other nodes do', () =>
  simulate(SEED, async (sim) => {
    const { fresh } = await replaceLaptop(sim)
    await fresh.cairn('fsck', { exit: 6, prints: /is offline/ })
  }))

test('it knows the laptop by its name', () =>
  simulate(SEED, async (sim) => {
    const { fresh } = await replaceLaptop(sim)
    // If the laptop is a holder of a new block, that block's third copy waits for it.
    await fresh.cairn('status', { exit: [0, 6], prints: /asleep +laptop,/ })
    await fresh.cairn('forget laptop')
  }))

test('a restart changes neither the list of people nor the quota', () =>
  simulate(SEED, async (sim) => {
    const { laptop, fresh } = await replaceLaptop(sim)
    const sharesOf = async (host: Host) => {
      await untilConnected(sim, sim.hosts)
      await sim.sleep(30 * SECOND)
      const { quota, people } = JSON.parse((await host.cairn('status --json')).stdout)
      return { quotaBytes: quota.bytes, people: people.length }
    }
    await laptop.start('start')
    const before = await sharesOf(fresh)
    await fresh.shutDown()
    await fresh.start('start')
    assert.equal(await sharesOf(fresh), { quotaBytes: before.quotaBytes, people: 3 })
  }))

test('a pin that both machines have made is listed once, and removed by one command', () =>
  simulate(SEED, async (sim) => {
    const { laptop, fresh } = await replaceLaptop(sim)
    await laptop.start('start')
    await untilConnected(sim, sim.hosts)
    const files = randomFiles(sim, 'scan', 1, 2_000)
    const listed = async () => (await fresh.cairn('pin ls')).stdout.match(/^scans.*$/gm) ?? []
    for (const host of [laptop, fresh]) {
      host.writeFiles('/scans', files)
      await host.cairn('put /scans --no-encrypt')
    }
    const pins = await listed()
    assert.is(pins.length, 1)
    await fresh.cairn(`pin rm ${pins[0]!.split(' ').at(-1)}`)
    assert.equal(await listed(), [])
  }))

test('it recovers the names of a lost laptop whose third voter was restored from a snapshot', () =>
  simulate(SEED, async (sim) => {
    const [server, desktop, laptop] = [sim.host('server'), sim.host('desktop'), sim.host('laptop')]
    await formFriendsNetwork(
      sim,
      [server, desktop, laptop].map((host) => [host, SPACE])
    )
    laptop.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
    await laptop.cairn('backup /letters --name letters')
    const { stdout: phrase } = await laptop.cairn('key phrase')
    await desktop.shutDown()
    const snapshot = desktop.machine.disk.snapshot()
    await desktop.start('start')
    await untilConnected(sim, sim.hosts)
    laptop.writeFiles('/letters', randomFiles(sim, 'letter', 3, 2_000))
    await laptop.cairn('backup /letters --name letters')
    laptop.replaceDisk()
    desktop.replaceDisk(snapshot)
    await desktop.start('start')

    const fresh = sim.host('fresh')
    await join(fresh, server, SPACE)
    await untilConnected(sim, [server, desktop, fresh])
    await untilOffline(sim, server, [laptop])
    await fresh.cairn('key recover', { stdin: phrase, exit: 'any' })
    await fresh.cairn('recover', { exit: 2, prints: /letters/ })
    await fresh.cairn('recover --yes')
    fresh.writeFiles('/letters', randomFiles(sim, 'letter', 4, 2_000))
    await fresh.cairn('backup /letters --name letters')
  }))

test('an idle name keeps its quorum when two friends are restored one after the other', () =>
  simulate(SEED, async (sim) => {
    const [server, desktop, laptop] = [sim.host('server'), sim.host('desktop'), sim.host('laptop')]
    await formFriendsNetwork(
      sim,
      [server, desktop, laptop].map((host) => [host, SPACE])
    )
    laptop.writeFiles('/letters', randomFiles(sim, 'letter', 1, 2_000))
    await laptop.cairn('put /letters --name letters')
    for (const host of [desktop, server]) {
      await host.shutDown()
      const snapshot = host.machine.disk.snapshot()
      for (const disk of [undefined, snapshot]) {
        if (disk !== undefined) host.replaceDisk(disk)
        await host.start('start')
        await untilConnected(sim, sim.hosts)
        await sim.sleep(15 * SECOND)
      }
    }
    await laptop.cairn('rm letters')
  }))

test('status reports the names, also a removed one, that two restored friends leave without a quorum', () =>
  simulate(SEED, async (sim) => {
    const [server, desktop, laptop] = [sim.host('server'), sim.host('desktop'), sim.host('laptop')]
    await formFriendsNetwork(
      sim,
      [server, desktop, laptop].map((host) => [host, SPACE])
    )
    laptop.writeFiles('/letters', randomFiles(sim, 'letter', 1, 2_000))
    const put = (name: string) => laptop.cairn(`put /letters --name ${name} --no-encrypt`)
    for (const name of ['letters', 'drafts']) await put(name)
    await laptop.cairn('rm drafts --permanent')
    await laptop.shutDown()
    for (const host of [desktop, server]) {
      await host.shutDown()
      const snapshot = host.machine.disk.snapshot()
      for (const disk of [undefined, snapshot]) {
        if (disk !== undefined) host.replaceDisk(disk)
        await host.start('start')
        await untilConnected(sim, [server, desktop])
        await sim.sleep(15 * SECOND)
      }
    }
    await laptop.start('start')
    await untilConnected(sim, sim.hosts)
    await sim.sleep(30 * SECOND)

    const { stdout } = await laptop.cairn('status', { exit: 6, prints: /were restored or damaged/ })
    for (const name of ['letters', 'drafts']) {
      const advice = new RegExp(`${name}: no quorum \\(1 of 3 voters can vote.*run: cairn (.*)`).exec(stdout)
      assert.ok(advice, stdout)
      await laptop.cairn(`${advice![1]} --yes`)
      await put(name)
    }
    await untilHealthy(sim, laptop)
  }))

test.run()
