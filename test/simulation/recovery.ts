// limit: 300 s
// beside others
/** The way back to HEALTHY after a node was lost or has been away. Random runs found each. */
import { keyOf } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formNetwork,
  join,
  REPLACEMENT_MS,
  randomFiles,
  switchOff,
  untilConnected,
  untilHealthy,
  untilOffline,
  verdictOf
} from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
const VERSIONING = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'

async function formHomes(sim: Simulation) {
  const [relay, a, b, c] = [sim.host('relay'), sim.host('a'), sim.host('b'), sim.host('c')]
  await formNetwork(sim, [[relay, '--capacity 0'], ...[a, b, c].map((host) => [host, FLAGS] as const)])
  return { relay, a, b, c }
}

const recovery = suite('recovery')

recovery('an object that was restored at night stays, although the node that claimed it is lost', () =>
  simulate(SEED, async (sim) => {
    const { relay, a, b, c } = await formHomes(sim)
    const body = sim.random.bytes(2_000)
    await a.s3('PUT', '/bkt')
    await a.s3('PUT', '/bkt/kept', { body: sim.random.bytes(2_000) })
    await a.s3('PUT', '/bkt/restored', { body })
    await untilHealthy(sim, a)
    await sim.sleep(15 * SECOND)
    await switchOff(sim, c)
    await b.cairn('rm bkt/restored')
    await sim.sleep(REPLACEMENT_MS)
    await switchOff(sim, b)
    await a.cairn('trash restore bkt')
    await a.cairn('gc --now')
    a.replaceDisk()

    await Promise.all([b.start('start'), c.start('start')])
    await untilConnected(sim, [relay, b, c])
    await sim.sleep(60 * SECOND)
    for (const host of [b, c]) await host.cairn('gc --now')
    assert.is(takeCensus([b, c]).copiesOf({ files: { body } }), 2)
  })
)

recovery('the states of a backup share their claims again, beside one whose loss was accepted', () =>
  simulate(SEED, async (sim) => {
    const { relay, a, b, c } = await formHomes(sim)
    const backUp = (host: Host, exit: number) => {
      host.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
      return host.cairn('backup /letters --name letters', { exit })
    }
    await backUp(a, 0)
    for (const host of [b, c]) await switchOff(sim, host)
    await backUp(a, 6)
    await relay.cairn('backup ls letters', { prints: /letters@.*\nletters@/ })
    await a.cairn('gc --now')
    a.replaceDisk()
    await Promise.all([b.start('start'), c.start('start')])
    await untilConnected(sim, [relay, b, c])
    await untilOffline(sim, b, [a])
    await b.cairn('forget a')
    await b.cairn('recover --yes --accept-losses', { exit: [0, 7] })

    await backUp(b, 6)
    await b.cairn('backup ls letters', { prints: /(letters@.*\n){3}/ })
    assert.not.match(b.log.join('\n'), 'claims all its blocks')
  })
)

recovery('a digest record that was lost fails no lookup of other files', () =>
  simulate(SEED, async (sim) => {
    const { relay, a, b, c } = await formHomes(sim)
    const put = (name: string, digests: string, exit: number) => {
      a.writeFiles(`/${name}`, randomFiles(sim, name, 2, 2_000))
      return a.cairn(`put /${name} --name ${name} --digests ${digests}`, { exit })
    }
    await put('scans', 'none', 0)
    await put('photos', 'all', 0)
    for (const host of [b, c]) await switchOff(sim, host)
    await put('photos', 'all', 6)
    a.replaceDisk()
    await Promise.all([b.start('start'), c.start('start')])
    await untilConnected(sim, [relay, b, c])
    await untilOffline(sim, b, [a])
    await b.cairn('forget a')
    await b.cairn('recover --yes --accept-losses', { exit: [0, 7] })

    const files = await b.withClient('list the digests', (client) =>
      Array.fromAsync(client.content.digests('scans'), ({ digests }) => Object.keys(digests))
    )
    assert.is(files.length, 2)
  })
)

recovery('an accepted loss does not hide a later one in the same name', () =>
  simulate(SEED, async (sim) => {
    const { relay, a, b, c } = await formHomes(sim)
    a.writeFiles('/scans', randomFiles(sim, 'scan', 24, 2_000))
    await a.cairn('put /scans --name scans --replicas 1')
    const { root } = JSON.parse((await a.cairn('ref get scans --json')).stdout)
    const [rootHolder] = takeCensus([a, b, c]).storesWith(keyOf(CID.parse(root)))
    for (const host of [a, b, c].filter(({ name }) => name !== rootHolder)) {
      host.replaceDisk()
      await untilOffline(sim, relay, [host])
      await relay.cairn(`forget ${host.name}`)
      await sim.until('the loss is reported', async () => (await verdictOf(relay)) === 'lost')
      await relay.cairn('recover --yes --accept-losses', { exit: 7 })
      await sim.until('it is accepted', async () => (await verdictOf(relay)) !== 'lost')
      await sim.sleep(REPLACEMENT_MS)
    }
  })
)

for (const flag of ['--encrypt', '--no-encrypt'])
  recovery(`an empty bucket (${flag}) that has lost its index is reported, and can be listed again`, () =>
    simulate(SEED, async (sim) => {
      const [a, b] = [sim.host('a'), sim.host('b')]
      await formNetwork(sim, [
        [a, '--capacity 0 --replicas 1'],
        [b, FLAGS]
      ])
      const addKey = async () => JSON.parse((await a.cairn('s3 keys add --private --json')).stdout)
      await a.cairn('key phrase')
      a.s3Key = await addKey()
      await a.cairn(`s3 bucket mail ${flag}`)
      await a.s3('PUT', '/mail?versioning', { body: VERSIONING })
      await sim.sleep(15 * SECOND)
      b.replaceDisk()
      await untilOffline(sim, a, [b])
      await a.cairn('forget b')
      await join(sim.host('c'), a, FLAGS)

      await a.cairn('recover --yes', { exit: 7, prints: /mail: 1 block lost/ })
      await a.cairn('recover --yes --discard-lost-ranges')
      await a.cairn('recover --yes')
      a.s3Key = await addKey()
      await a.s3('GET', '/mail?versions')
    })
  )

recovery('a friend that was restored from a snapshot catches up on names for which it does not vote', () =>
  simulate(SEED, async (sim) => {
    const hosts = Array.from({ length: 7 }, (_, i) => sim.host(`n${i}`))
    await formFriendsNetwork(
      sim,
      hosts.map((host) => [host, FLAGS])
    )
    for (const host of hosts) {
      host.writeFiles('/notes', randomFiles(sim, 'note', 1, 2_000))
      await host.cairn('put /notes --name notes')
    }
    for (const restored of hosts.slice(4, 6)) {
      const snapshot = restored.machine.disk.snapshot()
      await restored.cairn('put /notes --name later')
      await sim.sleep(15 * SECOND)
      restored.replaceDisk(snapshot)
      await restored.start('start')
      await untilConnected(sim, hosts)
      await sim.sleep(15 * SECOND)
      await restored.cairn('fsck')
    }
  })
)

recovery('a removed pin gets new voters once most of its own are forgotten', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = [sim.host('a'), sim.host('b'), sim.host('c')]
    const lose = async (host: Host): Promise<void> => {
      host.replaceDisk()
      await untilOffline(sim, a, [host])
      await a.cairn(`forget ${host.name}`)
    }
    await formNetwork(sim, [
      [a, `${FLAGS} --replicas 2`],
      [b, FLAGS]
    ])
    a.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
    const { stdout: root } = await a.cairn('put /photos --only-cid')
    await lose(b)
    await join(c, a, FLAGS)
    await untilConnected(sim, [a, c])
    await a.cairn('recover --yes')
    await c.cairn(`pin rm ${root} --permanent`)
    await lose(c)
    await a.cairn('recover --yes')
    await sim.sleep(REPLACEMENT_MS)
    const { stdout, stderr } = await a.cairn('fsck', { exit: 'any' })
    assert.not.match(stdout + stderr, 'no quorum')
  })
)

recovery('a replacement machine lists and accepts what the lost one has taken along', () =>
  simulate(SEED, async (sim) => {
    const [server, ann, bob, cat] = [sim.host('server'), sim.host('ann'), sim.host('bob'), sim.host('cat')]
    await formFriendsNetwork(
      sim,
      [server, ann, bob].map((host) => [host, FLAGS])
    )
    const { phrase } = JSON.parse((await ann.cairn('key phrase --json')).stdout)
    ann.writeFiles('/scans', randomFiles(sim, 'scan', 24, 70_000))
    await ann.cairn('put /scans --name scans --replicas 1')
    await sim.sleep(15 * SECOND)
    ann.replaceDisk()
    await untilOffline(sim, server, [ann])
    await server.cairn('forget ann')

    await join(cat, server, FLAGS)
    await untilConnected(sim, [server, bob, cat])
    await cat.cairn('key recover', { stdin: phrase, exit: 1, prints: /run cairn recover/ })
    await sim.until('the loss is found', async () => (await verdictOf(cat)) === 'lost')
    await cat.cairn('status', { exit: 7, prints: /some blocks of scans\..*run cairn recover --yes/ })
    await cat.cairn('recover --yes', { exit: 7, prints: /data was lost in scans/ })
    await cat.cairn('status', { exit: 7, prints: /scans: data is lost/ })
    await cat.cairn('forget ann')
    await cat.cairn('fsck', { exit: 7, prints: /^scans +[1-9]/m })
    await cat.cairn('recover --yes --accept-losses')
    await untilHealthy(sim, cat)
  })
)

recovery('recover finds the claim group of a backup that a lost machine began at night', () =>
  simulate(SEED, async (sim) => {
    const [server, ann, bob, cat] = [sim.host('server'), sim.host('ann'), sim.host('bob'), sim.host('cat')]
    await formFriendsNetwork(
      sim,
      [server, ann, bob].map((host) => [host, FLAGS])
    )
    const { phrase } = JSON.parse((await ann.cairn('key phrase --json')).stdout)
    await sim.sleep(15 * SECOND)
    await switchOff(sim, bob)
    ann.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
    await ann.cairn('backup /letters --name letters', { exit: 6 })
    ann.replaceDisk()
    await untilOffline(sim, server, [ann])

    // Bob is the third voter, and does not return either.
    const dan = sim.host('dan')
    for (const host of [cat, dan]) await join(host, server, FLAGS)
    await untilConnected(sim, [server, cat, dan])
    await cat.cairn('key recover', { stdin: phrase, exit: 1 })
    await cat.cairn('status', { exit: 'any', prints: /the states of a backup: no quorum/ })
    await cat.cairn('recover --yes')
    await untilHealthy(sim, cat)
    await cat.cairn('fsck', { prints: /no problems found$/ })
  })
)

recovery.run()
