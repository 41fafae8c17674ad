// limit: 300 s
// beside others
/** Among friends, the owner's machine and the server suffice to back up and restore. */
import { createHash } from 'node:crypto'
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { NodeStatus } from '@cairn/client'
import { claimGroupName } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import type { Files, Host } from './scenario/host.ts'
import { formFriendsNetwork, join, randomFiles, untilConnected, untilOffline } from './scenario/network.ts'
import { MINUTE, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
/** Nodes that choose voters by placement alone, as release 0.5.0 does. */
const BY_PLACEMENT = {
  file: 'node/src/core-setup.ts',
  find: 'isAmongFriends: isAmongFriends(network)',
  put: 'isAmongFriends: false'
}

interface ListedRef {
  owner: string
  name: string
  root?: string
  electorate: { peer: string }[]
}

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest()
const idOf = async (host: Host) => (await host.api<NodeStatus>('/v1/status')).id

/** The voters of all live refs: names, pins, claim groups and deposited keys. */
async function votersOfRefs(host: Host): Promise<string[][]> {
  const { refs } = await host.api<{ refs: ListedRef[] }>('/v1/refs')
  const backups = refs.filter(({ name }) => name.startsWith(HIDDEN_PREFIX))
  const groups = backups.map(async ({ owner, name }) => {
    const path = `/v1/refs/${owner}/${claimGroupName(name, 3, sha256)}`
    return (await host.api<{ ref: ListedRef }>(path)).ref
  })
  return [...refs, ...(await Promise.all(groups))]
    .filter(({ root }) => root)
    .map(({ electorate }) => electorate.map(({ peer }) => peer))
}

const earlierRelease = await compile([BY_PLACEMENT])

test('the owner and the server back up alone, and a replacement restores the latest state', () =>
  simulate(SEED, async (sim) => {
    const home = (name: string) => sim.host(name, { router: sim.router() })
    const [server, ann, bob, cat] = [sim.host('server'), home('ann'), home('bob'), home('cat')]
    const backUp = async (host: Host, name: string, exit: number | number[]) => {
      const files = randomFiles(sim, 'letter', 2, 2_000)
      host.writeFiles(`/${name}`, files)
      const { stderr } = await host.cairn(`backup /${name} --name ${name}`, { exit })
      return { files, isPending: /has no quorum/.test(stderr) }
    }
    const assertRestores = async (host: Host, target: string, files: Files, prints: RegExp) => {
      await host.cairn(`restore letters --target ${target}`, { prints })
      assert.equal(host.readFiles(target), files)
    }

    // Only Ann's machines are upgraded.
    const shipped = sim.program
    Object.assign(sim, { program: earlierRelease })
    await formFriendsNetwork(
      sim,
      [server, ann, bob, cat].map((host) => [host, FLAGS])
    )
    for (const name of ['letters', 'photos']) await backUp(ann, name, [0, 6])
    const { stdout: phrase } = await ann.cairn('key phrase')
    await ann.shutDown()
    Object.assign(sim, { program: shipped })
    await ann.start('start')
    await untilConnected(sim, [server, ann, bob, cat])
    const regular = [await idOf(ann), await idOf(server)]
    const hasRegularVoters = async (): Promise<boolean> => {
      const all = await votersOfRefs(ann)
      const isRegular = (voters: string[]) =>
        voters.length === 3 && regular.every((id) => voters.includes(id))
      return all.length >= 7 && all.every(isRegular)
    }
    await sim.until('Ann and the server vote on all her refs', hasRegularVoters)

    await Promise.all([bob.shutDown(), cat.shutDown()])
    await untilOffline(sim, ann, [bob, cat])
    const second = await backUp(ann, 'letters', 6)
    assert.not(second.isPending, 'an existing name has its quorum')
    assert.not((await backUp(ann, 'music', 6)).isPending, 'so has a new one')
    assert.ok(await hasRegularVoters(), 'new refs have a third voter, although it is offline')

    const replace = async (lost: Host, name: string): Promise<Host> => {
      lost.cutPower()
      await untilOffline(sim, server, [lost])
      const host = home(name)
      await join(host, server, FLAGS)
      await untilConnected(sim, [server, host])
      await host.cairn('key recover', { stdin: phrase, exit: 'any' })
      return host
    }
    const laptop = await replace(ann, 'laptop')
    await assertRestores(laptop, '/second', second.files, /restoring letters@.*has no quorum/s)
    const third = await backUp(laptop, 'letters', 6)
    assert.ok(third.isPending, 'the server is the only online voter')

    // Only the lost laptop knew that the update of the name is pending.
    const spare = await replace(laptop, 'spare')
    await Promise.all([bob.start('start'), cat.start('start')])
    await untilConnected(sim, [server, spare, bob, cat])
    await assertRestores(spare, '/third', third.files, /^(?!.*no quorum)/s)
    assert.not((await backUp(spare, 'letters', [0, 6])).isPending, 'the server and a friend are a quorum')
  }))

test('a replacement takes over although it is never online with the third voter', () =>
  simulate(SEED, async (sim) => {
    const home = (name: string) => sim.host(name, { router: sim.router() })
    const [server, ann, bob, cat] = [sim.host('server'), home('ann'), home('bob'), home('cat')]
    const backUp = (host: Host) => {
      host.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
      return host.cairn('backup /letters --name letters --keep-last 1', { exit: [0, 6] })
    }
    await formFriendsNetwork(
      sim,
      [server, ann, bob, cat].map((host) => [host, FLAGS])
    )
    await backUp(ann)
    const { stdout: phrase } = await ann.cairn('key phrase')
    ann.cutPower()
    await Promise.all([bob.shutDown(), cat.shutDown()])
    await untilOffline(sim, server, [ann, bob, cat])

    const laptop = home('laptop')
    await join(laptop, server, FLAGS)
    await untilConnected(sim, [server, laptop])
    await laptop.cairn('key recover', { stdin: phrase, exit: 1, prints: /Key restored/ })
    await server.cairn('expel ann --yes', { exit: 'any' })
    assert.match((await backUp(laptop)).stderr, 'has no quorum')

    const takeTurn = async (host: Host): Promise<void> => {
      await host.start('start')
      await untilConnected(sim, [server, host])
      await sim.sleep(MINUTE)
      await host.shutDown()
      await untilOffline(sim, server, [host])
    }
    await laptop.shutDown()
    for (const host of [bob, cat, laptop, bob, cat]) await takeTurn(host)
    await laptop.start('start')
    await untilConnected(sim, [server, laptop])
    const { stdout, stderr } = await backUp(laptop)
    assert.not.match(stderr, 'has no quorum')
    assert.match(`${stdout}${stderr}`, /removed/i)
    const states = (await laptop.cairn('backup ls letters --json')).stdout.trim().split('\n')
    assert.ok(
      states.length <= 3,
      `only the latest state, the locked first one and one with all its copies stay:\n${states.join('\n')}`
    )
  }))

test('the idle and removed names of a lost machine need no friend once one has been online', () =>
  simulate(SEED, async (sim) => {
    const home = (name: string) => sim.host(name, { router: sim.router() })
    const [server, ann, bob] = [sim.host('server'), home('ann'), home('bob')]
    await formFriendsNetwork(
      sim,
      [server, ann, bob].map((host) => [host, FLAGS])
    )
    ann.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
    for (const name of ['idle', 'removed']) await ann.cairn(`put /letters --name ${name} --no-encrypt`)
    await ann.cairn('rm removed --yes --permanent')
    const { stdout: phrase } = await ann.cairn('key phrase')
    const lost = await idOf(ann)
    ann.cutPower()
    await untilOffline(sim, server, [ann])

    const laptop = home('laptop')
    await join(laptop, server, FLAGS)
    await untilConnected(sim, [server, laptop, bob])
    await laptop.cairn('key recover', { stdin: phrase, exit: 'any' })
    for (const host of [server, laptop, bob]) await host.cairn(`forget ${lost}`)
    const replacement = await idOf(laptop)
    for (const name of ['idle', 'removed'])
      await sim.until(`the laptop votes on ${name}`, async () => {
        const { ref } = await server.api<{ ref: ListedRef }>(`/v1/refs/${lost}/${name}`)
        return ref.electorate.some(({ peer }) => peer === replacement)
      })
    await bob.shutDown()
    await untilOffline(sim, laptop, [bob])

    await laptop.cairn('ref get idle --latest')
    await laptop.cairn('ref get removed --latest', { prints: /\(removed\)/ })
  }))

test('a state whose loss was accepted does not pause retention while the friends sleep', () =>
  simulate(SEED, async (sim) => {
    const [server, ann, laptop] = [sim.host('server'), sim.host('ann'), sim.host('laptop')]
    const friends = [sim.host('bob'), sim.host('cat')]
    await formFriendsNetwork(sim, [
      [server, '--capacity 0'],
      ...[ann, ...friends].map((host) => [host, FLAGS] as const)
    ])
    const { stdout: phrase } = await ann.cairn('key phrase')
    const backUp = (host: Host) => {
      host.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
      return host.cairn('backup /letters --name letters --keep-last 1', { exit: [0, 6] })
    }
    const nightFor = async (host: Host): Promise<void> => {
      await sim.sleep(MINUTE)
      await Promise.all(friends.map((friend) => friend.shutDown()))
      await untilOffline(sim, host, friends)
    }
    await backUp(ann)
    await nightFor(ann)
    await backUp(ann)
    ann.cutPower()
    await Promise.all(friends.map((friend) => friend.start('start')))
    await untilOffline(sim, server, [ann])
    await server.cairn('expel ann --yes')
    await join(laptop, server, FLAGS)
    await untilConnected(sim, [server, laptop, ...friends])
    await laptop.cairn('key recover', { stdin: phrase, exit: 'any' })
    await laptop.cairn('recover --yes --accept-losses', { exit: 7 })

    await nightFor(laptop)
    assert.not.match((await backUp(laptop)).stderr, 'could not read the previous state')
    assert.match((await backUp(laptop)).stdout, /^removed letters@/m)
  }))

test.run()
