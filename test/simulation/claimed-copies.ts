// limit: 300 s
// beside others
/** A copy counts only if a claim of its owner protects it, and an old tombstone hides no new claim. */
import type { NodeStatus } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import { keyOfBytes } from './oracle/stored-blocks.ts'
import type { Files, Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formNetwork,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline
} from './scenario/network.ts'
import { MINUTE, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
/** Large enough that a put asks which blocks are stored, and that some have no holder but sleepers. */
const someFiles = (sim: Simulation) => randomFiles(sim, 'file', 24, 4_000)
const running = (sim: Simulation) => sim.hosts.filter(({ isRunning }) => isRunning)
const statusOf = (host: Host) => host.api<NodeStatus>('/v1/status')

async function switchOff(sim: Simulation, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await host.shutDown()
  for (const observer of running(sim)) await untilOffline(sim, observer, hosts)
}

async function switchOn(sim: Simulation, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await host.start('start')
  await untilConnected(sim, running(sim))
}

function copiesOn(hosts: readonly Host[], files: Files): number[] {
  const { storesWith } = takeCensus(hosts)
  return Object.values(files).map((bytes) => storesWith(keyOfBytes(bytes)).length)
}

function untilCollected(sim: Simulation, files: Files): Promise<void> {
  const isCollected = async (): Promise<boolean> => {
    for (const host of running(sim)) await host.cairn('gc --now', { exit: 'any' })
    return copiesOn(running(sim), files).every((copies) => copies === 0)
  }
  return sim.until('the removed files are collected', isCollected, 2 * MINUTE)
}

async function formFriends(sim: Simulation) {
  const server = sim.host('server')
  const homes = ['ann', 'bob', 'cat', 'dan'].map((name) => sim.host(name)) as [Host, Host, Host, Host]
  await formFriendsNetwork(sim, [[server, '--capacity 0'], ...homes.map((host) => [host, FLAGS] as const)])
  return { server, homes }
}

test('the copies that sleepers keep for a friend count for no kind of write', () =>
  simulate(SEED, async (sim) => {
    const { homes } = await formFriends(sim)
    const [ann, ...friends] = homes
    const [bob] = friends
    const folders = {
      put: someFiles(sim),
      backup: someFiles(sim),
      own: someFiles(sim),
      other: someFiles(sim)
    }
    const roots: Record<string, string> = {}
    for (const [name, files] of Object.entries(folders)) {
      for (const host of [ann, bob]) host.writeFiles(`/${name}`, files)
      const owner = name === 'own' ? ann : bob
      roots[name] = (await owner.cairn(`put /${name} --name ${name} --no-encrypt --only-cid`)).stdout
    }
    await untilHealthy(sim, ann)
    await switchOff(sim, friends)

    const before = copiesOn([ann], folders.own)
    await ann.cairn('put /own --name again --no-encrypt', { prints: /3\/3 replicas/ })
    assert.equal(copiesOn([ann], folders.own), before, 'what her own claims protect is not sent again')
    assert.is((await statusOf(ann)).verdict, 'healthy')
    for (const command of [`ref set other ${roots.other}`, `pin add ${roots.other}`])
      await ann.cairn(command, { exit: 5, prints: /asleep/ })

    // The second run of each skips the files, and so takes their copies from a count.
    for (const command of ['put', 'backup', 'put', 'backup'])
      await ann.cairn(`${command} /${command} --name ${command} --no-encrypt`, { exit: 6, prints: /1\/3/ })
    const { byCopies, blocks } = await ann.api<NodeStatus>(`/v1/status/${roots.put}`)
    assert.is(byCopies[1], blocks)
    await ann.cairn('gc --now', { exit: 'any' })
    assert.ok(((await statusOf(ann)).byCopies[1] ?? 0) >= 2 * 24)

    await switchOff(sim, [ann])
    await switchOn(sim, friends)
    await bob.cairn('rm put --permanent')
    await untilCollected(sim, folders.put)
    await switchOn(sim, [ann])
    await untilHealthy(sim, ann)
    await ann.cairn('get put -o /out')
    assert.equal(ann.readFiles('/out'), folders.put)
    // The holders that had the blocks of her backup already have got her claims on them.
    await switchOff(sim, [ann])
    await untilHealthy(sim, bob)
  }))

test('content that was removed and is stored again is no garbage', () =>
  simulate(SEED, async (sim) => {
    const { homes } = await formFriends(sim)
    const [ann, bob, cat, dan] = homes
    const [collected, removed] = [someFiles(sim), someFiles(sim)]
    const files = { collected, removed }
    for (const [name, content] of Object.entries(files)) {
      ann.writeFiles(`/${name}`, content)
      await ann.cairn(`put /${name} --name ${name} --no-encrypt`)
    }
    await untilHealthy(sim, ann)
    await switchOff(sim, [dan])
    await ann.cairn('rm collected --permanent')
    await untilCollected(sim, collected)
    await ann.cairn('rm removed --permanent')
    await sim.until('only garbage is left on the sleeper', async () => (await statusOf(bob)).blocks < 24)
    assert.is((await statusOf(bob)).verdict, 'healthy')

    await switchOff(sim, [bob, cat])
    for (const name of Object.keys(files))
      await ann.cairn(`put /${name} --name ${name} --no-encrypt`, { exit: 6, prints: /1\/3/ })
    await switchOff(sim, [ann])
    await switchOn(sim, [bob])
    const hasShortage = async () => (await statusOf(bob)).repairing.blocks >= 2 * 24
    await sim.until('the friend counts the new claims as a shortage', hasShortage)

    await switchOn(sim, [ann, cat])
    await untilHealthy(sim, ann)
  }))

test('in a private network a put stores a block that only sleepers have', () =>
  simulate(SEED, async (sim) => {
    const [server, ...laptops] = ['server', 'a', 'b', 'c'].map((name) => sim.host(name)) as [Host, ...Host[]]
    const sleepers = laptops.map((host) => [host, `${FLAGS} --max-offline 3d`] as const)
    await formNetwork(sim, [[server, FLAGS], ...sleepers])
    const files = someFiles(sim)
    server.writeFiles('/docs', files)
    await server.cairn('put /docs --name docs --no-encrypt')
    await untilHealthy(sim, server)
    await switchOff(sim, laptops)
    // Any laptop can remove the name while the server is off, and would not know of the pin.
    await server.cairn('put /docs --no-encrypt', { prints: /3\/3 replicas/ })
    assert.equal(new Set(copiesOn([server], files)), new Set([1]))
  }))

test('a pin relies on the copies of sleepers only if the nodes that may remove them will see it', () =>
  simulate(SEED, async (sim) => {
    const hosts = ['a', 'b', 'c', 'd', 'e'].map((name) => sim.host(name))
    const [first, ...others] = hosts as [Host, ...Host[]]
    await formNetwork(
      sim,
      hosts.map((host) => [host, `${FLAGS} --max-offline 3d`])
    )
    const files = someFiles(sim)
    first.writeFiles('/photos', files)
    const { stdout: root } = await first.cairn('put /photos --name photos --only-cid')
    await untilHealthy(sim, first)
    await first.cairn('ls photos') // caches the folder

    await switchOff(sim, others)
    assert.ok(copiesOn([first], files).includes(0))
    await first.cairn(`pin add ${root}`, { exit: 5, prints: /asleep/ })
    await switchOn(sim, others.slice(0, 2))
    await first.cairn(`pin add ${root}`)
  }))

test('a node that starts alone counts no copy that the others may have removed meanwhile', () =>
  simulate(SEED, async (sim) => {
    const hosts = ['laptop', 'a', 'b', 'c'].map((name) => sim.host(name))
    const [laptop, ...others] = hosts as [Host, Host, ...Host[]]
    await formNetwork(
      sim,
      hosts.map((host) => [host, `${FLAGS} --max-offline 3d`])
    )
    const files = randomFiles(sim, 'scan', 3, 4_000)
    laptop.writeFiles('/scans', files)
    const { stdout: root } = await laptop.cairn('put /scans --only-cid')
    await untilHealthy(sim, laptop)
    await sim.sleep(MINUTE) // the holders confirm their copies
    await switchOff(sim, [laptop])
    await others[0].cairn(`pin rm ${root} --permanent`)
    await untilCollected(sim, files)

    laptop.setLine({ isCut: true })
    await laptop.start('start')
    await untilOffline(sim, laptop, others)
    await laptop.cairn('put /scans', { exit: 6, prints: /1\/3/ })
  }))

test('a pin whose claims were on one lost disk has them again before the status is HEALTHY', () =>
  simulate(SEED, async (sim) => {
    const [server, ...laptops] = ['server', 'a', 'b', 'c', 'd'].map((name) => sim.host(name)) as [
      Host,
      ...Host[]
    ]
    const sleepers = laptops.map((host) => [host, `${FLAGS} --max-offline 3d`] as const)
    await formNetwork(sim, [[server, '--capacity 0'], ...sleepers])
    const [lost, ...others] = laptops as [Host, ...Host[]]
    const files = someFiles(sim)
    server.writeFiles('/docs', files)
    await server.cairn('put /docs --name docs --no-encrypt')
    await untilHealthy(sim, server)
    await sim.sleep(MINUTE) // the holders confirm their copies

    await switchOff(sim, others)
    await server.cairn('put /docs --no-encrypt', { prints: /3\/3 replicas/ })
    await switchOff(sim, [lost])
    await switchOn(sim, others)
    await server.cairn(`forget ${lost.name}`)
    await untilHealthy(sim, server)
    await server.cairn('fsck')
  }))

test.run()
