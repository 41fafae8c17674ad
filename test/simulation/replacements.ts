// limit: 300 s
// own process
// beside others
/** A new machine takes over from a laptop among friends, which it has never met. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import { formFriendsNetwork, join, peersOf, randomFiles, untilConnected } from './scenario/network.ts'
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
    await fresh.cairn('status', { prints: /asleep +laptop,/ })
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

test.run()
