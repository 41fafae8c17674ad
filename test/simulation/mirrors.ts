// limit: 600 s
// beside others
/** A mirror outlives other nodes: failover, a copy, a new network, and repair from the mirror. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import { DATA_DIRECTORY, type Files, type Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formNetwork,
  formPublicNetwork,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline
} from './scenario/network.ts'
import { DAY, MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
/** For the nodes to exchange the records that they have missed. */
const CATCH_UP_MS = 15 * SECOND
const APART = '--home /apart'

const json = async (host: Host, line: string, exit: number[] = [0]) =>
  JSON.parse((await host.cairn(`${line} --json`, { exit })).stdout.split('\n').at(-1)!)

let restores = 0

async function expectFolder(host: Host, target: string, files: Files): Promise<void> {
  const folder = `/restored-${restores++}`
  await host.cairn(`get ${target} --output ${folder}`)
  assert.equal(host.readFiles(folder), files)
}

async function put(host: Host, files: Files, name = 'photos') {
  host.writeFiles('/photos', files)
  return await json(host, `put /photos --name ${name}`, [0, 6])
}

async function formWithMirror(sim: Simulation, firstFlags = '') {
  const others = [sim.host('a'), sim.host('b'), sim.host('c')]
  const mirror = sim.host('mirror')
  const hosts = [...others, mirror]
  await formNetwork(
    sim,
    hosts.map((host, i) => [host, i === 0 ? `${FLAGS} ${firstFlags}`.trim() : FLAGS])
  )
  return { a: others[0]!, others, mirror, hosts }
}

async function bringBack(sim: Simulation, absent: readonly Host[], all: readonly Host[]): Promise<void> {
  await Promise.all(absent.map((host) => host.start('start')))
  await untilConnected(sim, all)
  await sim.sleep(CATCH_UP_MS)
}

function untilForked(sim: Simulation, host: Host, name: string, root: string): Promise<void> {
  const isForked = async () =>
    (await json(host, `ref get ${name}`)).forks.some((fork: { root: string }) => fork.root === root)
  return sim.until(`${host.name} knows the fork of ${name}`, isForked)
}

const mirrors = suite('promotion of a mirror')

mirrors('all readers follow a failover, and the update that the mirror has missed is a fork', () =>
  simulate(SEED, async (sim) => {
    const { a, others, mirror, hosts } = await formWithMirror(sim)
    const [first, missed] = [randomFiles(sim, 'first', 8, 2_000), randomFiles(sim, 'missed', 8, 2_000)]
    const { cid, ref: original } = await put(a, first)
    const { owner } = original
    assert.is((await json(mirror, 'mirror add photos --lag 1s --wait')).whole.root, cid)
    assert.is(await mirror.metric(`cairn_mirror_updates_behind{owner="${owner}",name="photos"}`), 0)
    await a.cairn('mirror add photos --auto', { prints: /will be mirrored when it is read heavily/ })
    await a.cairn('mirror ls', { prints: /waiting for read demand/ })

    mirror.setLine({ isCut: true })
    const { cid: missedRoot } = await put(a, missed)
    for (const host of others) host.cutPower()
    mirror.setLine({ isCut: false })

    const { ref, from, isFailover } = await json(mirror, 'mirror promote photos')
    assert.equal([isFailover, ref.owner, ref.epoch, ref.root, from.root], [true, owner, 1, cid, cid])
    const written = { ...first, outage: sim.random.bytes(100) }
    await put(mirror, written)
    await expectFolder(mirror, 'photos', written)
    await mirror.cairn(`sums photos@${from.sequence}`)

    await bringBack(sim, others, hosts)
    for (const host of hosts) {
      await untilForked(sim, host, 'photos', missedRoot)
      await expectFolder(host, 'photos', written)
      await host.cairn('status', { exit: 'any', prints: /photos: conflicting versions exist/ })
    }
    await expectFolder(mirror, missedRoot, missed)
    await a.cairn('ref resolve photos')
    await untilHealthy(sim, mirror)
    assert.is((await json(a, 'ref get photos')).electorate.length, 3)
    await mirror.cairn('mirror ls', { prints: /following/ })
  })
)

mirrors('S3 follows the failover of a bucket, during the outage and after it', () =>
  simulate(SEED, async (sim) => {
    const { a, others, mirror, hosts } = await formWithMirror(sim)
    const [before, after] = [sim.random.bytes(200_000), sim.random.bytes(2_000)]
    await a.s3('PUT', '/bkt')
    await a.s3('PUT', '/bkt/before', { body: before })
    await mirror.cairn('mirror add bkt --lag 1s --wait')
    await mirror.s3('GET', '/bkt/before')
    for (const host of others) host.cutPower()

    await mirror.cairn('mirror promote bkt')
    assert.equal((await mirror.s3('GET', '/bkt/before')).body, before)
    await mirror.cairn('network set min-copies 1')
    await mirror.s3('PUT', '/bkt/after', { body: after })
    await bringBack(sim, others, hosts)
    for (const host of hosts) assert.equal((await host.s3('GET', '/bkt/after')).body, after)
  })
)

mirrors('a state that the mirror knows but could not fetch is a fork, even in a versioned bucket', () =>
  simulate(SEED, async (sim) => {
    const { a, others, mirror, hosts } = await formWithMirror(sim, '--replicas 1')
    const before = sim.random.bytes(2_000)
    await a.s3('PUT', '/bkt')
    const body = Buffer.from('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>')
    await a.s3('PUT', '/bkt?versioning', { body })
    await a.s3('PUT', '/bkt/key', { body: before })
    await mirror.cairn('mirror add bkt --lag 1s --wait')
    mirror.setWriteError('ENOSPC')
    await a.s3('PUT', '/bkt/key', { body: sim.random.bytes(300_000) })
    const { root: missedRoot } = await json(a, 'ref get bkt --latest')
    const isKnown = async () => (await json(mirror, 'mirror ls')).primary.root === missedRoot
    await sim.until('the mirror knows of the update', isKnown)
    for (const host of others) host.cutPower()
    mirror.setWriteError(undefined)
    await sim.sleep(MINUTE) // until it tries its disk again

    const { from } = await json(mirror, 'mirror promote bkt')
    assert.is(from.behind.beyond.at(-1).root, missedRoot)
    await bringBack(sim, others, hosts)
    await untilForked(sim, a, 'bkt', missedRoot)
    assert.equal((await a.s3('GET', '/bkt/key')).body, before)
  })
)

mirrors('a copy is a name of the network, which outlives the node that made it', () =>
  simulate(SEED, async (sim) => {
    const { a, others, mirror, hosts } = await formWithMirror(sim)
    const [first, second] = [randomFiles(sim, 'first', 4, 2_000), randomFiles(sim, 'second', 4, 2_000)]
    const { ref: original } = await put(a, first)
    await mirror.cairn('mirror add photos --lag 1s --wait')
    for (const host of others) host.cutPower()
    const { ref, isFailover } = await json(mirror, 'mirror promote photos --name rescued')
    assert.equal([isFailover, ref.owner, ref.name], [false, original.owner, 'rescued'])
    await mirror.cairn('mirror ls', { prints: /No mirrors on this node/ })

    await bringBack(sim, others, hosts)
    await untilHealthy(sim, mirror)
    await mirror.cairn('leave')
    await expectFolder(a, 'rescued', first)
    await put(a, second, 'rescued')
    await expectFolder(a, 'photos', first)
    await a.cairn('mirror add photos --lag 1s --wait')
    await a.cairn('mirror promote photos --name rescued', { exit: 2, prints: /already exists/ })
    for (const name of ['.cairn-directory', 'copies-of-this-network', original.root])
      await a.cairn(`mirror promote photos --name ${name}`, { exit: 1, prints: /is reserved/ })
    await a.cairn('rm rescued')
    await a.cairn('ref get rescued', { exit: 'any', prints: /removed/ })
    await a.cairn('mirror promote photos --name rescued')
    await others[1]!.cairn('ref get rescued --latest') // `get` alone may not have heard of the commit yet
    await expectFolder(others[1]!, 'rescued', first)
    await untilHealthy(sim, a)
  })
)

mirrors('the name of a key fails over only with that key', () =>
  simulate(SEED, async (sim) => {
    const { a, others, mirror, hosts } = await formWithMirror(sim)
    const photos = randomFiles(sim, 'photo', 4, 2_000)
    await mirror.cairn('key new app')
    const { ref: original } = await put(mirror, photos, 'photos --key app')
    await mirror.cairn('mirror add photos --lag 1s --wait')
    for (const host of others) host.cutPower()
    await mirror.cairn('mirror promote photos', { exit: 'any', prints: /this node lacks its key/ })
    const { ref, isFailover } = await json(mirror, 'mirror promote photos --key app')
    assert.equal([isFailover, ref.owner, ref.epoch], [true, original.owner, 1])
    const written = { ...photos, outage: sim.random.bytes(100) }
    await put(mirror, written, 'photos --key app')
    await bringBack(sim, others, hosts)
    await expectFolder(a, `${ref.owner}/photos`, written)
  })
)

for (const [kind, form] of [
  ['among friends', formFriendsNetwork],
  ['in a public network', formPublicNetwork]
] as const) {
  mirrors(`${kind}, the owner's mirror fails over, and another person's becomes a copy`, () =>
    simulate(SEED, async (sim) => {
      const hosts = [sim.host('server'), sim.host('owner'), sim.host('friend')] as const
      const [server, owner, friend] = hosts
      await form(
        sim,
        hosts.map((host) => [host, '--capacity 256MiB'])
      )
      const photos = randomFiles(sim, 'photo', 4, 2_000)
      const { ref: original } = await put(owner, photos, 'photos --no-encrypt')
      const theirs = `${original.owner}/photos`
      for (const host of [owner, friend]) await host.cairn(`mirror add ${theirs} --lag 1s --wait`)
      server.cutPower()
      owner.setLine({ isCut: true })

      await friend.cairn(`mirror promote ${theirs}`, { prints: /the readers of .* do not follow/ })
      await expectFolder(friend, 'photos', photos)
      assert.is((await json(owner, 'mirror promote photos')).isFailover, true)
      owner.setLine({ isCut: false })
      await bringBack(sim, [server], hosts)
      const written = { ...photos, later: sim.random.bytes(100) }
      await put(owner, written, 'photos --no-encrypt')
      await expectFolder(server, theirs, written)
      await expectFolder(friend, 'photos', photos)
    })
  )
}

for (const trigger of ['status', 'nothing'] as const) {
  mirrors(`blocks that only a mirror has are stored at their holders again, after ${trigger}`, () =>
    simulate(SEED, async (sim) => {
      const { a, others, mirror, hosts } = await formWithMirror(sim, '--replicas 1')
      const photos = randomFiles(sim, 'photo', 24, 2_000)
      const { cid } = await put(a, photos)
      await mirror.cairn('mirror add photos --lag 1s --wait')
      const lost = others.at(-1)!
      lost.replaceDisk()
      await untilOffline(sim, a, [lost])
      await a.cairn(`forget ${lost.name}`)
      assert.is.not((await json(a, 'status photos', [0, 6])).verdict, 'lost')
      if (trigger === 'status') await untilHealthy(sim, a)
      else await sim.sleep(3 * MINUTE)

      await mirror.cairn('mirror rm photos')
      sim.jump(DAY)
      for (const host of hosts) if (host !== lost) await host.cairn('gc --now')
      assert.is(takeCensus(hosts, { isClaimedOnly: true }).copiesOf({ files: photos, root: cid }), 1)
      await expectFolder(a, 'photos', photos)
    })
  )
}

mirrors('its data becomes a new network, which another node joins', () =>
  simulate(SEED, async (sim) => {
    const [a, mirror, joiner] = [sim.host('a'), sim.host('mirror'), sim.host('joiner')]
    await formNetwork(sim, [
      [a, FLAGS],
      [mirror, FLAGS]
    ])
    const photos = randomFiles(sim, 'photo', 4, 2_000)
    a.writeFiles('/photos', photos)
    const {
      ref: { owner }
    } = await json(a, 'put /photos --name photos', [6])
    await mirror.cairn('mirror add photos --lag 1s --wait')
    await mirror.cairn(`mirror add ${owner}/misspelt --wait`, { exit: 4 })
    await mirror.cairn(`mirror rm ${owner}/misspelt`)
    a.replaceDisk()

    const promote = 'mirror promote photos --network new --to'
    await mirror.cairn(`${promote} ${DATA_DIRECTORY}`, { exit: 2 })
    const { ref } = await json(mirror, `${promote} /apart`)
    assert.is(ref.metadata['split.name'], 'photos')
    await mirror.cairn('mirror ls', { prints: /following/ })
    await mirror.shutDown()
    await mirror.start(`start ${APART} --listen 0.0.0.0:4001 ${FLAGS}`)
    const { stdout: invite } = await mirror.cairn(`invite ${APART}`)
    await joiner.start(`join ${invite} ${FLAGS}`)
    await expectFolder(joiner, `${ref.owner}/photos`, photos)
    await mirror.cairn(`sums photos ${APART}`)
    await mirror.cairn(`pin ls ${APART}`, { prints: /Nothing is pinned yet/ })
    mirror.writeFiles('/photos', { ...photos, later: sim.random.bytes(100) })
    assert.ok((await json(mirror, `put /photos --name photos ${APART}`, [0, 6])).ref.sequence >= 2)
  })
)

mirrors.run()
