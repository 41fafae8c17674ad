// limit: 300 s
// beside others
/** Among friends, the owner's node backs up while all holders of a folder block are asleep. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { fileCallsOf } from './machine/file-calls.ts'
import { DATA_DIRECTORY, type Host } from './scenario/host.ts'
import { formFriendsNetwork, untilConnected, untilOffline } from './scenario/network.ts'
import { MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FOLDERS = 12
const BACKUPS = { plain: '--no-encrypt', encrypted: '--encrypt' }
/** The stat cache leaves out files that are younger. */
const SETTLING_MS = MINUTE + SECOND

async function formNetwork(sim: Simulation, ann: Host) {
  const server = sim.host('server')
  const friends = ['bob', 'cat', 'dan'].map((name) => sim.host(name, { router: sim.router() }))
  await formFriendsNetwork(sim, [
    [server, '--capacity 64MiB'],
    [ann, '--capacity 0'],
    ...friends.map((host): [Host, string] => [host, '--capacity 64MiB'])
  ])
  // The server is Ann's, and provides her quota.
  await server.cairn('key recover', { stdin: (await ann.cairn('key phrase')).stdout })
  return { server, friends }
}

const backUp = (host: Host, name: keyof typeof BACKUPS, exit: number | number[] = 0) =>
  host.cairn(`backup /${name} --name ${name} ${BACKUPS[name]} --keep-last 1 --json`, { exit })

/** Reads every folder of a backup. */
async function countFiles(host: Host, name: string): Promise<number> {
  const secret = Buffer.from(`${host.readFiles(`${DATA_DIRECTORY}/keys`).secret}`.trim(), 'hex')
  const entries = await host.withClient('walk', (client) => client.walk(name), { secrets: [secret] })
  return entries.filter(({ path }) => path.at(-1) === 'letter').length
}

async function assertUnreadable(reading: Promise<unknown>): Promise<void> {
  assert.match(await reading.then(() => 'readable', String), /no node could provide/)
}

test('with three holders asleep, a backup reads one changed file and prunes, and the cache is no copy', () =>
  simulate(SEED, async (sim) => {
    const ann = sim.host('ann', { router: sim.router() })
    const names = ['plain', 'encrypted'] as const
    const paths = Array.from({ length: FOLDERS }, (_, i) => `folder${i}/letter`)
    for (const name of names)
      ann.writeFiles(`/${name}`, Object.fromEntries(paths.map((path) => [path, sim.random.bytes(600)])))
    await sim.sleep(SETTLING_MS)
    const { server, friends } = await formNetwork(sim, ann)
    for (const name of names) await backUp(ann, name)
    await sim.sleep(MINUTE / 2) // the friends confirm their copies

    for (const host of [server, ann, ...friends]) host.cutPower()
    // Without the server's copies, every block is on sleepers alone, wherever it was placed.
    for (const folder of ['store', 'tree-cache']) server.writeFiles(`${DATA_DIRECTORY}/${folder}`, {})
    await server.start('start')
    await ann.start('start')
    await untilConnected(sim, [server, ann])
    await untilOffline(sim, ann, friends)
    for (const name of names) {
      assert.is(await countFiles(ann, name), FOLDERS)
      for (const path of paths.slice(0, 2)) {
        // Without the command's own copy of the folders, all of them come from the node.
        for (const file of Object.keys(ann.readFiles(`${DATA_DIRECTORY}/cache`)))
          if (file.endsWith('.trees')) fileCallsOf(ann).rm(`${DATA_DIRECTORY}/cache/${file}`, {})
        fileCallsOf(ann).writeFile(`/${name}/${path}`, sim.random.bytes(600), { flush: true })
        const { stdout, stderr } = await backUp(ann, name, 6)
        const unchanged = FOLDERS - 1 - paths.indexOf(path) // the file of the run before has not settled
        assert.match(stdout, `"unchanged":{"files":${unchanged},`)
        assert.match(stdout, `"changedFiles":1,"unchangedFiles":${FOLDERS - 1},`)
        assert.not.match(stderr, /lost blocks|no quorum|cannot compare/)
        if (path === paths[1]) assert.match(stdout, '"pruned"')
      }
    }
    await ann.cairn('get plain -o /partial', { exit: 'any', prints: /asleep/ })
    await assertUnreadable(countFiles(server, 'plain'))

    for (const friend of friends) await ann.cairn(`forget ${friend.name}`)
    await assertUnreadable(countFiles(ann, 'plain'))
    await ann.cairn('status plain', { exit: 7 })
  }))

test.run()
