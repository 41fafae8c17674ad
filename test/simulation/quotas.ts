// limit: 300 s
// beside others
/** Quotas among friends while the placement changes, and the retry of an upload that did not fit. */
import type { NodeStatus } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import type { Host } from './scenario/host.ts'
import { formFriendsNetwork, join, randomFiles, untilConnected, untilOffline } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
/** It buys a quota of 20 MB. */
const FLAGS = '--capacity 60MB'
const FILE_BYTES = 500_000

const program = await compile([
  // With millions of blocks, a recount follows a change of the placement only after many minutes.
  {
    file: 'node/src/quota/recounts.ts',
    find: 'earliestMs = performance.now() +',
    put: 'earliestMs = performance.now() + 3_600_000 +'
  },
  // The dry run of so large a put ends early, and then the put itself decides.
  { file: 'client/src/upload/quota-check.ts', find: 'BLOCKS_MAX = 500_000', put: 'BLOCKS_MAX = 1' }
])

async function formThreeFriends(sim: Simulation, ...servers: Host[]): Promise<readonly [Host, Host, Host]> {
  const hosts = [sim.host('ann'), sim.host('bob'), sim.host('cat')] as const
  await formFriendsNetwork(sim, [
    ...servers.map((host) => [host, '--capacity 0'] as const),
    ...hosts.map((host) => [host, FLAGS] as const)
  ])
  return hosts
}

function put(sim: Simulation, host: Host, name: string, megabytes: number, exit = 0) {
  host.writeFiles(`/${name}`, randomFiles(sim, name, (megabytes * 1e6) / FILE_BYTES, FILE_BYTES))
  return host.cairn(`put /${name} --name ${name}`, { exit })
}

const quotas = suite('quotas')

quotas('nodes that join before the holders have recounted cause no quota error', () =>
  simulate(
    SEED,
    async (sim) => {
      const [ann] = await formThreeFriends(sim)
      await put(sim, ann, 'first', 14)
      for (const name of ['dan', 'eve', 'fay']) await join(sim.host(name), ann, FLAGS)
      await untilConnected(sim, sim.hosts)
      await put(sim, ann, 'second', 3)
    },
    program
  )
)

quotas('a refused put is resumed after a restart, a smaller put and a removal', () =>
  simulate(
    SEED,
    async (sim) => {
      const [ann] = await formThreeFriends(sim)
      await put(sim, ann, 'old', 6)
      ann.setLine({ bitsPerSecond: 20e6 }) // small batches
      await put(sim, ann, 'large', 16, 9)
      await ann.shutDown()
      await ann.start(`start ${FLAGS}`)
      await untilConnected(sim, sim.hosts)
      await put(sim, ann, 'small', 2)
      const { quota } = await ann.api<NodeStatus>('/v1/status')
      const keptBytes = quota!.usedBytes! - 8e6
      assert.ok(keptBytes > 4e6 && keptBytes <= 12e6, `${keptBytes} bytes of the refused put are left`)
      await ann.cairn('rm old --permanent')
      await ann.cairn('trash purge --all --yes')
      await ann.cairn('gc --now')

      const before = ann.machine.traffic.bytes
      await ann.cairn('put /large --name large')
      const sentBytes = (ann.machine.traffic.bytes - before) / 2 // for two other holders
      assert.ok(sentBytes < 17e6 - keptBytes, `the retry has sent ${sentBytes} bytes`)
    },
    program
  )
)

quotas('holders that return do not count what was removed while they were off', () =>
  simulate(
    SEED,
    async (sim) => {
      const [ann, ...others] = await formThreeFriends(sim, sim.host('server'))
      await put(sim, ann, 'old', 14)
      await put(sim, ann, 'small', 2)
      for (const host of others) await host.shutDown()
      await untilOffline(sim, ann, others)
      await ann.cairn('rm old --permanent')
      await ann.cairn('gc --now', { exit: 'any' })
      const megabytes = async () =>
        Math.round((await ann.api<NodeStatus>('/v1/status')).quota!.usedBytes! / 1e6)
      await sim.until('the removal has freed the quota', async () => (await megabytes()) === 2)

      ann.setLine({ bitsPerSecond: 200e3 })
      await Promise.all(others.map((host) => host.start(`start ${FLAGS}`)))
      for (let i = 0; i < 20; i++) {
        assert.is(await megabytes(), 2)
        await sim.sleep(250)
      }
    },
    program
  )
)

quotas('the quota and its usage stay as they are while friends sleep and wake', () =>
  simulate(SEED, async (sim) => {
    const [ann, ...friends] = ['ann', 'bob', 'cat', 'dan', 'eve'].map((name) => sim.host(name)) as [
      Host,
      ...Host[]
    ]
    const [awake, sleepers] = [[ann, friends[0]!], friends.slice(1)]
    await formFriendsNetwork(
      sim,
      [ann, ...friends].map((host) => [host, FLAGS])
    )
    const putSmallFiles = (name: string, megabytes: number, exit: number) => {
      ann.writeFiles(`/${name}`, randomFiles(sim, name, megabytes * 20, 46_000))
      return ann.cairn(`put /${name} --name ${name} --no-encrypt`, { exit })
    }
    /** The online holders are a sample, which is a few percent off at this size. */
    const expectUsage = async (megabytes: number) => {
      const { bytes, usedBytes } = (await ann.api<NodeStatus>('/v1/status')).quota!
      assert.is(bytes, 20e6)
      assert.ok(Math.abs(usedBytes! / 1e6 / megabytes - 1) < 0.2, `${usedBytes} bytes are used`)
    }
    await putSmallFiles('day', 8, 0)
    await sim.sleep(20 * SECOND)
    for (const host of sleepers) await host.shutDown()
    await untilOffline(sim, ann, sleepers)
    await expectUsage(8)

    for (const host of awake) await host.shutDown()
    for (const host of awake) await host.start(`start ${FLAGS}`)
    await untilConnected(sim, awake)
    await expectUsage(8)
    ann.writeFiles('/night', randomFiles(sim, 'night', 140, 46_000))
    await ann.cairn('put /night --no-encrypt', { exit: 6 })
    await expectUsage(15)
    await putSmallFiles('excess', 9, 9)

    for (const host of sleepers) await host.start(`start ${FLAGS}`)
    for (let i = 0; i < 20; i++) {
      await expectUsage(15)
      await sim.sleep(SECOND)
    }
  })
)

quotas.run()
