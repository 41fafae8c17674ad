// limit: 300 s
// own process
// beside others
/** Among friends, the owner's node reads its trees while all holders of a folder block are offline. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { USER_DIRECTORY } from './machine/modules.ts'
import type { Host } from './scenario/host.ts'
import { formFriendsNetwork, untilConnected, untilOffline } from './scenario/network.ts'
import { type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
/** A quarter of the blocks is on the three friends alone, so some of this many folders always are. */
const FOLDERS = 40
const BACKUPS = { plain: '--no-encrypt', encrypted: '--encrypt' }
const HOME = `${USER_DIRECTORY}/.cairn`

async function formNetwork(sim: Simulation) {
  const [server, ann] = [sim.host('server'), sim.host('ann')]
  const friends = ['bob', 'cat', 'dan'].map((name) => sim.host(name))
  await formFriendsNetwork(sim, [
    [server, '--capacity 64MiB'],
    [ann, '--capacity 0'],
    ...friends.map((host): [Host, string] => [host, '--capacity 64MiB'])
  ])
  // The server is Ann's, and provides her quota.
  await server.cairn('key recover', { stdin: (await ann.cairn('key phrase')).stdout })
  return { server, ann, friends }
}

const backUp = (host: Host, name: keyof typeof BACKUPS, exit: number | number[] = 0) =>
  host.cairn(`backup /${name} --name ${name} ${BACKUPS[name]} --keep-last 1`, { exit })

/** Reads every folder of a backup. */
async function countFiles(host: Host, name: string): Promise<number> {
  const secret = Buffer.from(`${host.readFiles(`${HOME}/keys`).secret}`.trim(), 'hex')
  const entries = await host.withClient('walk', (client) => client.walk(name), { secrets: [secret] })
  return entries.filter(({ path }) => path.at(-1) === 'letter').length
}

async function assertUnreadable(reading: Promise<unknown>): Promise<void> {
  assert.match(await reading.then(() => 'readable', String), /no node could provide/)
}

test('the owner reads all folders while their holders are offline, and they count as no copy', () =>
  simulate(SEED, async (sim) => {
    const { server, ann, friends } = await formNetwork(sim)
    for (const name of ['plain', 'encrypted'] as const) {
      const paths = Array.from({ length: FOLDERS }, (_, i) => `folder${i}/letter`)
      ann.writeFiles(`/${name}`, Object.fromEntries(paths.map((path) => [path, sim.random.bytes(600)])))
      await backUp(ann, name)
    }

    ann.cutPower()
    for (const friend of friends) friend.cutPower()
    await ann.start('start')
    await untilConnected(sim, [server, ann])
    await untilOffline(sim, ann, friends)
    assert.is(await countFiles(ann, 'plain'), FOLDERS)
    assert.is(await countFiles(ann, 'encrypted'), FOLDERS)
    await ann.cairn('get plain -o /restored', { exit: 5 })
    await assertUnreadable(countFiles(server, 'plain'))

    for (const friend of friends) await ann.cairn(`forget ${friend.name}`)
    await assertUnreadable(countFiles(ann, 'plain'))
  }))

test.run()
