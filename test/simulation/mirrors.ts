// limit: 600 s
// beside others
/** A mirror outlives all other nodes, and is promoted: within its network, or into a new one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DATA_DIRECTORY, type Files, type Host } from './scenario/host.ts'
import { formNetwork, randomFiles, untilConnected, untilHealthy } from './scenario/network.ts'
import { simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
const APART = '--home /apart'

const json = async (host: Host, line: string, exit: number[] = [0]) =>
  JSON.parse((await host.cairn(`${line} --json`, { exit })).stdout.split('\n').at(-1)!)

let restores = 0

async function expectFolder(host: Host, target: string, files: Files): Promise<void> {
  const folder = `/restored-${restores++}`
  await host.cairn(`get ${target} --output ${folder}`)
  assert.equal(host.readFiles(folder), files)
}

const mirrors = suite('promotion of a mirror')

mirrors('it takes writes alone; when the others return, each of the two names has its own data', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c, mirror] = [sim.host('a'), sim.host('b'), sim.host('c'), sim.host('mirror')]
    const hosts = [a, b, c, mirror]
    await formNetwork(
      sim,
      hosts.map((host) => [host, FLAGS])
    )
    const [first, missed] = [randomFiles(sim, 'first', 8, 2_000), randomFiles(sim, 'missed', 8, 2_000)]
    a.writeFiles('/photos', first)
    const {
      cid,
      ref: { owner }
    } = await json(a, 'put /photos --name photos')
    assert.is((await json(mirror, 'mirror add photos --lag 1s --wait')).whole.sequence, 1)
    assert.is(await mirror.metric(`cairn_mirror_updates_behind{owner="${owner}",name="photos"}`), 0)
    await b.cairn('mirror add photos --auto', { prints: /will be mirrored when it is read heavily/ })
    await b.cairn('mirror ls', { prints: /waiting for read demand/ })

    mirror.setLine({ isCut: true })
    a.writeFiles('/photos', missed)
    await a.cairn('put /photos --name photos')
    for (const host of [a, b, c]) host.cutPower()
    mirror.setLine({ isCut: false })

    const { ref, from } = await json(mirror, 'mirror promote photos')
    assert.equal([ref.sequence, ref.electorate.length, from.owner, from.root], [1, 1, owner, cid])
    assert.equal([ref.metadata['promoted.owner'], ref.metadata['promoted.at']], [owner, `0.${from.sequence}`])
    await mirror.cairn('mirror ls', { prints: /No mirrors on this node/ })
    const written = { ...first, outage: sim.random.bytes(100) }
    mirror.writeFiles('/photos', written)
    await mirror.cairn('put /photos --name photos --ack one', { exit: [0, 6] })
    await expectFolder(mirror, 'photos', written)
    await mirror.cairn('sums photos@1')

    await Promise.all([a, b, c].map((host) => host.start('start')))
    await untilConnected(sim, hosts)
    await untilHealthy(sim, mirror)
    for (const host of [a, mirror]) {
      await expectFolder(host, `${owner}/photos`, missed)
      await expectFolder(host, `${ref.owner}/photos`, written)
    }
    assert.is((await json(mirror, 'ref share photos')).electorate.length, 3)
    const { metadata } = await a.withClient('read the shared name', (client) =>
      client.refs.get('photos', { owner: ref.owner, latest: true })
    )
    assert.equal([metadata['promoted.owner'], metadata.alone], [owner, undefined])
  })
)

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
