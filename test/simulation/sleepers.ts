// limit: 400 s
// beside others
/** A node that is switched off keeps its place, and the copies that it has confirmed count. */
import type { NodeStatus } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import { keyOfBytes, storedBlocks } from './oracle/stored-blocks.ts'
import { DATA_DIRECTORY, type Files, type Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formNetwork,
  peersOf,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline
} from './scenario/network.ts'
import { DAY, HOUR, MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
/** Virtual time in which every node has published its inventory. */
const PUBLISHED_MS = 5_000

const statusOf = (host: Host) => host.api<NodeStatus>('/v1/status')
const tokenOf = async (host: Host) => (await host.api<{ token: string }>('/v1/loss-token')).token
const blocksOn = (hosts: readonly Host[]) => hosts.map(({ machine }) => storedBlocks(machine.disk).size)

async function sleepersSeenBy(host: Host): Promise<string> {
  const asleep = (await peersOf(host)).filter((peer) => peer.asleep)
  return String(asleep.map(({ name }) => name).sort())
}

function untilAsleep(sim: Simulation, observers: readonly Host[], sleepers: readonly Host[]): Promise<void> {
  const names = String(sleepers.map(({ name }) => name).sort())
  return sim.until(`all agree that exactly [${names}] sleep`, async () =>
    (await Promise.all(observers.map(sleepersSeenBy))).every((seen) => seen === names)
  )
}

function untilInContact(sim: Simulation, hosts: readonly Host[]): Promise<void> {
  const hasAll = async (host: Host) => (await peersOf(host)).every(({ maxOfflineMs }) => maxOfflineMs)
  return sim.until('all have the announcements of all', async () =>
    (await Promise.all(hosts.map(hasAll))).every(Boolean)
  )
}

async function formFriends(sim: Simulation, server: [Host, string], homes: readonly Host[]): Promise<void> {
  await formFriendsNetwork(sim, [server, ...homes.map((host) => [host, FLAGS] as const)])
  await untilInContact(sim, [server[0], ...homes])
}

test('sleepers keep their places across restarts, until their time has passed', () =>
  simulate(SEED, async (sim) => {
    const server = sim.host('server')
    const [ann, bob, cat, dan, eve] = ['ann', 'bob', 'cat', 'dan', 'eve'].map((name) => sim.host(name)) as [
      Host,
      Host,
      Host,
      Host,
      Host
    ]
    await formFriends(sim, [server, '--capacity 0'], [ann, bob, cat, dan, eve])
    ann.writeFiles('/docs', randomFiles(sim, 'file', 80, 3_000))
    await ann.cairn('put /docs --name docs --no-encrypt')
    await untilHealthy(sim, ann)
    const [token, before] = [await tokenOf(ann), blocksOn([ann, bob])]

    await Promise.all([cat.shutDown(), dan.shutDown()])
    eve.cutPower()
    await untilAsleep(sim, [server, ann, bob], [cat, dan, eve])
    await bob.shutDown()
    sim.jump(2 * DAY)
    await bob.start('start')
    await untilAsleep(sim, [server, ann, bob], [cat, dan, eve])
    await sim.sleep(MINUTE) // several repair delays
    assert.equal(blocksOn([ann, bob]), before)
    assert.is(await tokenOf(ann), token)

    const { verdict, unavailable, absent } = await statusOf(bob)
    assert.is(verdict, 'healthy')
    assert.ok(unavailable!.blocks > 0)
    for (const { lastSeenAgoMs } of absent!) assert.ok(Math.abs(lastSeenAgoMs! - 2 * DAY) < 5 * MINUTE)
    await ann.cairn('status', { prints: /asleep +cat, last seen 2 d.* cannot be read until/s })
    await ann.cairn('get docs -o /out', { exit: 'any', prints: /asleep.*(cat|dan|eve)/s })

    // One node's verdict reaches all, and a node that returns with an empty store has lost its copies.
    await bob.cairn('forget eve')
    await untilAsleep(sim, [server, ann, bob], [cat, dan])
    assert.is.not(await tokenOf(ann), token)
    dan.writeFiles(`${DATA_DIRECTORY}/store`, {})
    await dan.start('start --repair-rate 1B/s')
    await untilAsleep(sim, [server, ann, bob], [cat])
    await dan.shutDown()
    await untilAsleep(sim, [server, ann, bob], [cat, dan])
    const { holders } = JSON.parse((await ann.cairn('status docs --json', { exit: 'any' })).stdout)
    const share = holders.find(({ name }: { name: string }) => name === 'dan')?.blocks ?? 0
    assert.ok(share <= storedBlocks(dan.machine.disk).size, `${share} copies count on an empty disk`)

    sim.jump(DAY + HOUR)
    await untilAsleep(sim, [server, ann, bob], [dan])
    await ann.cairn('status', { exit: [6, 7], prints: /gone +cat, last seen 3 d/ })
  }))

test('copies that arrive later count, although the laptops never meet', () =>
  simulate(SEED, async (sim) => {
    const server = sim.host('server')
    const laptops = ['ann', 'bob', 'cat'].map((name) => sim.host(name))
    const [ann, ...friends] = laptops as [Host, Host, Host]
    await formFriends(sim, [server, FLAGS], laptops)
    for (const friend of friends) await friend.shutDown()
    let files: Files = randomFiles(sim, 'file', 30, 3_000)

    for (let day = 0; day < 3; day++) {
      await untilAsleep(sim, [server, ann], friends)
      files = { ...files, [`day${day}`]: sim.random.bytes(3_000) }
      ann.writeFiles('/docs', files)
      await ann.cairn('backup /docs --name docs --keep-last 1', { exit: 6 })
      await ann.cairn('status', { exit: 6, prints: /UNDER-REPLICATED/ })
      await ann.shutDown()
      for (const friend of friends) {
        sim.jump(8 * HOUR)
        await friend.start('start')
        await sim.sleep(MINUTE / 2)
        await friend.shutDown()
      }
      sim.jump(8 * HOUR)
      await ann.start('start')
      await untilConnected(sim, [server, ann])
      await untilHealthy(sim, ann)
    }
    const states = async () => (await ann.cairn('backup ls docs')).stdout.match(/^docs@/gm)?.length
    assert.is(await states(), 3, 'each day has locked its state')
    await server.cairn('backup unlock ann --yes')
    await ann.cairn('backup /docs --name docs')
    assert.is(await states(), 1)
  }))

test('a lost copy does not wait for a holder that sleeps, and a claim does not send it again', () =>
  simulate(SEED, async (sim) => {
    const homes = ['ann', 'bob', 'cat', 'dan', 'eve'].map((name) => sim.host(name))
    const [ann, bob, cat, dan, eve] = homes as [Host, Host, Host, Host, Host]
    await formFriends(sim, [ann, FLAGS], [bob, cat, dan, eve])
    const files = randomFiles(sim, 'file', 60, 3_000)
    ann.writeFiles('/docs', files)
    const { stdout: root } = await ann.cairn('put /docs --name docs --no-encrypt --only-cid')
    await untilHealthy(sim, ann)
    // A copy that was never published cannot count as lost. Its block is new, and waits for its holder.
    await sim.sleep(PUBLISHED_MS)
    await dan.shutDown()
    eve.replaceDisk()
    await untilAsleep(sim, [ann, bob, cat], [dan, eve])
    await ann.cairn('forget eve')
    const copies = () => {
      const { storesWith } = takeCensus([ann, bob, cat, dan])
      return Object.values(files).map((bytes) => storesWith(keyOfBytes(bytes)).length)
    }
    await sim.until('every file has three copies', () => copies().every((count) => count >= 3), MINUTE)
    await untilHealthy(sim, ann)
    assert.equal(new Set(copies()), new Set([3]))

    const [before] = blocksOn([dan]) as [number]
    await dan.start('start --repair-rate 1B/s')
    await untilConnected(sim, [ann, bob, cat, dan])
    await ann.cairn(`ref set copy ${root}`)
    assert.ok(blocksOn([dan])[0]! <= before + 2, 'only its own repair brings the holder its blocks')
  }))

test('a claim on blocks that only sleepers have is delivered when they wake', () =>
  simulate(SEED, async (sim) => {
    const server = sim.host('server')
    const [ann, ...friends] = ['ann', 'bob', 'cat', 'dan'].map((name) => sim.host(name)) as [Host, ...Host[]]
    await formFriends(sim, [server, '--capacity 0'], [ann, ...friends])
    const files = randomFiles(sim, 'file', 40, 3_000)
    ann.writeFiles('/docs', files)
    const root = (await ann.cairn('put /docs --name docs --no-encrypt')).stdout.split(/\s/)[0]
    await untilHealthy(sim, ann)
    for (const friend of friends) await friend.shutDown()
    await untilAsleep(sim, [server, ann], friends)

    await ann.cairn(`ref set copy ${root}`)
    await ann.cairn('rm docs --yes --permanent')
    await ann.cairn('gc --now', { exit: 'any' })
    await ann.shutDown()
    await ann.start('start')
    for (const friend of friends) await friend.start('start')
    await untilConnected(sim, [server, ann, ...friends])
    await sim.until('all claims are delivered', async () => {
      return Object.keys(ann.readFiles(`${DATA_DIRECTORY}/deferred-claims`)).length === 0
    })
    for (const host of [ann, ...friends]) await host.cairn('gc --now')
    await ann.cairn('get copy -o /out')
    assert.equal(ann.readFiles('/out'), files)
    await untilHealthy(sim, ann)
  }))

test('a tombstone for a block that only sleepers have is delivered when they wake', () =>
  simulate(SEED, async (sim) => {
    const server = sim.host('server')
    const [ann, ...friends] = ['ann', 'bob', 'cat', 'dan'].map((name) => sim.host(name)) as [Host, ...Host[]]
    await formFriends(sim, [server, '--capacity 0'], [ann, ...friends])
    ann.writeFiles('/other', randomFiles(sim, 'other', 1, 3_000))
    const { stdout: root } = await ann.cairn('put /other --name other --no-encrypt --only-cid')
    const files = randomFiles(sim, 'file', 30, 3_000)
    ann.writeFiles('/docs', files)
    await ann.cairn('put /docs --name docs --keep 0 --no-encrypt')
    await untilHealthy(sim, ann)
    for (const friend of friends) await friend.shutDown()
    await untilAsleep(sim, [server, ann], friends)

    await ann.cairn(`ref set docs ${root}`)
    await sim.sleep(MINUTE) // until no further release of the name is scheduled
    for (const friend of friends) await friend.start('start')
    await untilConnected(sim, [server, ann, ...friends])
    const isFreed = async (): Promise<boolean> => {
      for (const host of [ann, ...friends]) await host.cairn('gc --now')
      const { storesWith } = takeCensus(sim.hosts)
      return Object.values(files).every((bytes) => storesWith(keyOfBytes(bytes)).length === 0)
    }
    await sim.until('the replaced files are freed', isFreed, MINUTE / 2)
  }))

test('surplus copies of a pruned state are no shortage', () =>
  simulate(SEED, async (sim) => {
    const [server, ann, bob, cat, dan] = ['server', 'ann', 'bob', 'cat', 'dan'].map((name) =>
      sim.host(name)
    ) as [Host, Host, Host, Host, Host]
    await formFriends(sim, [server, FLAGS], [ann, bob, cat, dan])
    const backUp = () => {
      ann.writeFiles('/docs', randomFiles(sim, 'file', 10, 70_000))
      return ann.cairn('backup /docs --name docs --keep-last 1', { exit: [0, 6] })
    }
    await backUp()
    for (const host of [bob, cat]) await host.shutDown()
    await untilAsleep(sim, [server, ann, dan], [bob, cat])
    await backUp()
    for (const host of [bob, cat]) await host.start('start')
    await untilConnected(sim, [server, ann, bob, cat, dan])
    await untilHealthy(sim, ann)
    await backUp()
    await untilHealthy(sim, ann)

    await dan.shutDown()
    await untilAsleep(sim, [server, ann, bob, cat], [dan])
    await sim.sleep(MINUTE / 4)
    await ann.cairn('status', { prints: /HEALTHY/ })
  }))

test('in a private network only a node with the setting sleeps, and doctor advises it', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c, laptop] = ['a', 'b', 'c', 'laptop'].map((name) => sim.host(name)) as [
      Host,
      Host,
      Host,
      Host
    ]
    await formNetwork(
      sim,
      [a, b, c, laptop].map((host) => [host, FLAGS])
    )
    for (let night = 0; night < 3; night++) {
      await laptop.shutDown()
      sim.jump(DAY)
      await laptop.start('start')
    }
    await laptop.cairn('doctor', { exit: 'any', prints: /cairn start --max-offline 3d/ })
    assert.is(a.machine.disk.lookup(`${DATA_DIRECTORY}/inventories`), undefined)
    await laptop.shutDown()
    await laptop.start('start --max-offline 3d')
    assert.match(laptop.log.join('\n'), 'replaced only after it has been offline for 3 d')
    await untilConnected(sim, [a, b, c, laptop])
    a.writeFiles('/docs', randomFiles(sim, 'file', 30, 3_000))
    await a.cairn('put /docs --name docs')
    await untilHealthy(sim, a)

    const before = blocksOn([a, b, c])
    await laptop.shutDown()
    await untilAsleep(sim, [a, b, c], [laptop])
    await sim.sleep(MINUTE)
    assert.equal(blocksOn([a, b, c]), before)
    await a.cairn('status', { prints: /HEALTHY/ })

    c.cutPower()
    await untilOffline(sim, a, [c])
    await sim.until('the copies of the lost server are replaced', async () => {
      const [onA, onB] = blocksOn([a, b])
      return onA === onB && onA! > Math.min(...before)
    })
  }))

test('two nodes that wake together replace no copy of a server that they have yet to reach', () =>
  simulate(SEED, async (sim) => {
    const server = sim.host('server')
    const [desktop, ...laptops] = ['desktop', 'ann', 'bob'].map((name) => sim.host(name)) as [Host, ...Host[]]
    await formNetwork(sim, [
      [server, FLAGS],
      [desktop, `${FLAGS} --max-offline 3d`],
      ...laptops.map((host) => [host, `${FLAGS} --max-offline 3d`] as const)
    ])
    desktop.writeFiles('/docs', randomFiles(sim, 'file', 30, 3_000))
    await desktop.cairn('put /docs --name docs')
    await sim.sleep(MINUTE)
    for (const host of laptops) await host.shutDown()
    await untilAsleep(sim, [server, desktop], laptops)
    const before = blocksOn(laptops)

    server.setLine({ isCut: true })
    await Promise.all(laptops.map((host) => host.start('start')))
    await sim.sleep(3 * SECOND)
    server.setLine({ isCut: false })
    await untilConnected(sim, sim.hosts)
    await sim.sleep(MINUTE)
    assert.equal(blocksOn(laptops), before)
  }))

test('a network that anyone may join refuses the setting', () =>
  simulate(SEED, async (sim) => {
    await sim.host('stranger').cairn('start --public --max-offline 3d', { exit: 2, prints: /cannot sleep/ })
  }))

test.run()
