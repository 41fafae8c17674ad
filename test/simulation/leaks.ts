// limit: 300 s
// beside others
/** Deleted data is freed, whatever has happened to the node that claimed it. Random runs found each. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import { segmentBytes, storedBlocks } from './oracle/stored-blocks.ts'
import type { Files, Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formPublicNetwork,
  formThree,
  join,
  REPLACEMENT_MS,
  randomFiles,
  switchOff,
  untilConnected,
  untilNextSweep,
  untilOffline
} from './scenario/network.ts'
import { DAY, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 256MiB'

const blockCountOf = (host: Host): number => takeCensus([host]).blockCountOf(host)

const storeBytesOf = ({ machine }: Host): Buffer => segmentBytes(machine.disk)

/** Returns within a millisecond, so that the command which sends the block is still running. */
async function untilBlockArrives({ world }: Simulation, host: Host): Promise<void> {
  const before = blockCountOf(host)
  while (blockCountOf(host) <= before) await world.scheduler.sleep(1)
}

/** A surplus replica may need a second collection. */
function untilFreed(sim: Simulation, hosts: readonly Host[], files: Files): Promise<void> {
  return sim.until('the files are on no disk', async () => {
    await sim.sleep(30 * SECOND)
    for (const host of hosts) await host.cairn('gc --now')
    const census = takeCensus(hosts)
    return Object.values(files).every((body) => census.copiesOf({ files: { body } }) === 0)
  })
}

/** `cat` has not joined. It will replace `ann`, whose recovery phrase is returned too. */
async function formFriends(sim: Simulation) {
  const [server, ann, bob, cat] = [sim.host('server'), sim.host('ann'), sim.host('bob'), sim.host('cat')]
  await formFriendsNetwork(
    sim,
    [server, ann, bob].map((host) => [host, FLAGS])
  )
  const { phrase } = JSON.parse((await ann.cairn('key phrase --json')).stdout)
  return { server, ann, bob, cat, phrase }
}

/** Destroys the disk of a node while its command uploads `/scans`. Returns the files that have arrived. */
async function loseDuringUpload(sim: Simulation, hosts: readonly Host[], lost: Host, command: string) {
  const [first] = hosts as [Host]
  const files = randomFiles(sim, 'scan', 1, 200_000)
  lost.writeFiles('/scans', files)
  const upload = lost.cairn(command, { exit: 137 })
  while (takeCensus(hosts).copiesOf({ files }) === 0) await sim.world.scheduler.sleep(1)
  lost.replaceDisk()
  await upload
  await untilOffline(sim, first, [lost])
  await sim.sleep(REPLACEMENT_MS)
  return files
}

async function formFour(sim: Simulation): Promise<[Host, Host, Host, Host]> {
  const [a, b, c] = await formThree(sim)
  const laptop = sim.host('laptop')
  await join(laptop, a, FLAGS)
  await untilConnected(sim, [a, b, c, laptop])
  return [a, b, c, laptop]
}

/** Returns the copies that are left of the files. */
async function sweepTwice(sim: Simulation, hosts: readonly Host[], files: Files): Promise<number> {
  await untilNextSweep(sim)
  await untilNextSweep(sim)
  for (const host of hosts) await host.cairn('gc --now')
  return takeCensus(hosts).copiesOf({ files })
}

const leaks = suite('leaks')

leaks(
  'fsck frees the first backup of a lost node, which no sweep does, and the backup can be made again',
  () =>
    simulate(SEED, async (sim) => {
      const [a, b, c, laptop] = await formFour(sim)
      const hosts = [a, b, c]
      const backup = 'backup /scans --name scans --no-encrypt'
      const files = await loseDuringUpload(sim, hosts, laptop, backup)
      await a.cairn('fsck --repair', { exit: 6, prints: /laptop is offline/ })
      await a.cairn('forget laptop')
      assert.is(await sweepTwice(sim, hosts, files), 3, 'a forgotten node may return with the name')
      assert.match(a.log.join('\n'), /the sweep has found \d+ claims? of no name.*cairn fsck --repair/)
      await a.cairn('fsck', { exit: 7, prints: /\(no name\) +0 +0 +[1-9]/ })
      await a.cairn('fsck --repair', { prints: /repaired$/ })
      await untilFreed(sim, hosts, files)

      b.writeFiles('/scans', files)
      await b.cairn(backup)
      await a.cairn('fsck', { prints: /no problems found$/ })
      assert.is(await sweepTwice(sim, hosts, files), 3)
      await b.cairn('backup rm scans --permanent')
      await untilFreed(sim, hosts, files)
    })
)

leaks('the sweep frees the upload of a lost node to an existing name, once that node is forgotten', () =>
  simulate(SEED, async (sim) => {
    const all = await formFour(sim)
    const retained = randomFiles(sim, 'photo', 2, 2_000)
    all[0].writeFiles('/scans', retained)
    const put = 'put /scans --name scans --no-encrypt'
    await all[0].cairn(put)
    // The replacement of a voter would be a commit, which overtakes the upload.
    const { stdout } = await all[0].cairn('ref get scans --latest --json')
    const voters: string[] = JSON.parse(stdout).electorate.map(({ name }: { name: string }) => name)
    const hosts = all.filter(({ name }) => voters.includes(name))
    const [a, lost] = [hosts[0]!, all.find((host) => !hosts.includes(host))!]
    const files = await loseDuringUpload(sim, hosts, lost, put)
    assert.is(await sweepTwice(sim, hosts, files), 3, 'an offline node may resume its upload')
    await a.cairn(`forget ${lost.name}`)
    await sim.sleep(15 * SECOND)
    await a.cairn('fsck', { exit: 7, prints: /scans +0 +0 +[1-9]/ })
    assert.is(await sweepTwice(sim, hosts, files), 0)
    assert.is(takeCensus(hosts).copiesOf({ files: retained }), 3)
    await a.cairn('fsck', { prints: /no problems found$/ })
  })
)

leaks('among friends, fsck frees a pin that a snapshot has undone, and it can be made again', () =>
  simulate(SEED, async (sim) => {
    const { server, ann, bob } = await formFriends(sim)
    const hosts = [server, ann, bob]
    const files = randomFiles(sim, 'photo', 2, 2_000)
    ann.writeFiles('/photos', files)
    const put = 'put /photos --name photos --only-cid --no-encrypt'
    const { stdout: root } = await ann.cairn(put)
    await sim.sleep(30 * SECOND)
    await ann.shutDown()
    const snapshot = ann.machine.disk.snapshot()
    await ann.start('start')
    await untilConnected(sim, hosts)
    await sim.sleep(30 * SECOND)
    // The pin claims the blocks before its record is proposed.
    const before = storeBytesOf(server)
    const pinning = ann.cairn(`pin add ${root}`, { exit: 137 })
    while (storeBytesOf(server).equals(before)) await sim.world.scheduler.sleep(1)
    ann.replaceDisk(snapshot)
    await pinning
    await ann.start('start')
    await untilConnected(sim, hosts)
    await sim.sleep(30 * SECOND)

    await ann.cairn('rm photos --yes --permanent')
    await bob.cairn('fsck --repair', { prints: /no problems found$/ })
    await ann.cairn('fsck', { exit: 7, prints: /\(no name\) +0 +0 +[1-9]/ })
    await ann.cairn('fsck --repair', { prints: /repaired$/ })
    await untilFreed(sim, hosts, files)

    await ann.cairn(put)
    await ann.cairn(`pin add ${root}`)
    await ann.cairn('rm photos --yes --permanent')
    await ann.cairn('fsck', { prints: /no problems found$/ })
    assert.is(await sweepTwice(sim, hosts, files), 3)
  })
)

leaks('a crash between the claims of a commit and its vote leaks none of them', () =>
  simulate(SEED, async (sim) => {
    const hosts = await formThree(sim)
    const [a, b] = hosts
    // A bucket that retains an earlier state has no log, so each write is a commit.
    await a.s3('PUT', '/bkt')
    await a.cairn('ref set bkt bkt --keep 1')
    await a.s3('PUT', '/bkt/first', { body: sim.random.bytes(2_000) })
    await sim.sleep(5 * SECOND)
    const write = a.s3('PUT', '/bkt/cut', { body: sim.random.bytes(2_000) }).then(
      () => 'answered',
      () => 'interrupted'
    )
    await Promise.all(hosts.map((host) => untilBlockArrives(sim, host)))
    for (const host of hosts) host.kill()
    assert.is(await write, 'interrupted')

    await Promise.all(hosts.map((host) => host.start('start')))
    await untilConnected(sim, hosts)
    await b.s3('PUT', '/bkt/later', { body: sim.random.bytes(2_000) })
    await b.cairn('fsck', { prints: /no problems found$/ })
  })
)

leaks('a pin expires although an interrupted update has claimed its blocks again', () =>
  simulate(SEED, async (sim) => {
    const hosts = await formThree(sim)
    const [a, b] = hosts
    const files = randomFiles(sim, 'photo', 2, 2_000)
    a.writeFiles('/photos', files)
    const { stdout: root } = await a.cairn('put /photos --only-cid')
    await a.cairn(`pin add ${root} --lifetime 1d`)
    await sim.sleep(15 * SECOND)
    const before = storeBytesOf(b)
    const update = a.cairn(`pin add ${root} --lifetime 2d`, { exit: 137 })
    while (storeBytesOf(b).equals(before)) await sim.world.scheduler.sleep(1)
    a.cutPower()
    await update
    await a.start('start')

    sim.jump(3 * DAY)
    await sim.sleep(30 * SECOND)
    for (const host of hosts) await host.cairn('gc --now')
    assert.is(takeCensus(hosts).copiesOf({ files }), 0)
  })
)

leaks('a stand-in hands its old tombstones over soon after the holders have returned', () =>
  simulate(SEED, async (sim) => {
    const hosts = await formThree(sim)
    const [a, b, c] = hosts
    await join(sim.host('relay'), a, '--capacity 0')
    const files = randomFiles(sim, 'scan', 24, 2_000)
    a.writeFiles('/scans', files)
    await a.cairn('put /scans --name scans --replicas 2')
    for (const host of [b, c]) await switchOff(sim, host)
    await a.cairn('rm scans --yes --permanent')
    await a.cairn('gc --now')
    sim.jump(9 * DAY)
    await sim.sleep(15 * SECOND)

    await Promise.all([b.start('start'), c.start('start')])
    await sim.sleep(90 * SECOND)
    for (const host of hosts) await host.cairn('gc --now')
    const census = takeCensus(hosts)
    for (const body of Object.values(files)) assert.is(census.copiesOf({ files: { body } }), 0)
  })
)

leaks("among friends, fsck frees the upload of a lost machine, and nobody else's data", () =>
  simulate(SEED, async (sim) => {
    const { server, ann, bob, cat, phrase } = await formFriends(sim)
    for (const host of [ann, bob]) {
      for (const folder of ['/letters', '/pinned']) host.writeFiles(folder, randomFiles(sim, 'f', 2, 2_000))
      await host.cairn('backup /letters --name letters')
      await host.cairn('put /pinned')
    }
    await sim.sleep(30 * SECOND)
    for (const host of [ann, bob, server]) await host.cairn('gc --now')
    const needed = [...storedBlocks(server.machine.disk).keys()]
    const files = randomFiles(sim, 'scan', 1, 200_000)
    ann.writeFiles('/scans', files)
    const put = ann.cairn('put /scans --name scans --no-encrypt', { exit: 137 })
    while (takeCensus([server]).copiesOf({ files }) === 0) await sim.world.scheduler.sleep(1)
    ann.replaceDisk()
    await put

    await join(cat, server, FLAGS)
    await untilConnected(sim, [server, bob, cat])
    await untilOffline(sim, cat, [ann])
    await cat.cairn('key recover', { stdin: phrase })
    await cat.cairn('fsck --repair', { exit: 6, prints: /ann is offline/ })
    await cat.cairn('expel ann --yes')
    await sim.sleep(15 * SECOND)
    await bob.cairn('fsck --repair', { prints: /no problems found$/ })
    await cat.cairn('fsck', { exit: 7, prints: /0 missing, 0 unclaimed, [1-9]\d* leaked/ })
    await cat.cairn('fsck --repair', { prints: /repaired$/ })
    for (const host of [server, bob, cat]) await host.cairn('gc --now')

    const census = takeCensus([server, bob, cat])
    assert.is(census.copiesOf({ files }), 0)
    for (const key of needed) assert.is(census.storesWith(key).length, 3)
  })
)

leaks("among friends, fsck frees a lost machine's pin that has expired since", () =>
  simulate(SEED, async (sim) => {
    const { server, ann, bob, cat, phrase } = await formFriends(sim)
    const pinFor = async (lifetime: string) => {
      const files = randomFiles(sim, 'photo', 2, 2_000)
      ann.writeFiles('/photos', files)
      const { stdout: root } = await ann.cairn('put /photos --name photos --only-cid --no-encrypt')
      await ann.cairn(`pin add ${root} --lifetime ${lifetime}`)
      await ann.cairn('rm photos --yes --permanent')
      return { files }
    }
    const [expired, current] = [await pinFor('1d'), await pinFor('30d')]
    await sim.sleep(15 * SECOND)
    ann.replaceDisk()
    sim.jump(3 * DAY)
    await untilOffline(sim, server, [ann])

    await join(cat, server, FLAGS)
    await untilConnected(sim, [server, bob, cat])
    await cat.cairn('key recover', { stdin: phrase })
    await cat.cairn('expel ann --yes')
    await sim.sleep(30 * SECOND)
    await cat.cairn('fsck --repair', { prints: /repaired$/ })
    for (const host of [server, bob, cat]) await host.cairn('gc --now')
    const census = takeCensus([server, bob, cat])
    assert.equal([census.copiesOf(expired), census.copiesOf(current)], [0, 3])
  })
)

leaks("a machine ends its claims on a sibling's backup states as soon as they are removed", () =>
  simulate(SEED, async (sim) => {
    const { ann, bob, phrase } = await formFriends(sim)
    ann.writeFiles('/letters', randomFiles(sim, 'letter', 2, 2_000))
    await ann.cairn('backup /letters --name letters')
    await bob.cairn('key recover', { stdin: phrase })
    await bob.cairn('gc --now')
    await sim.sleep(25 * SECOND)
    await ann.cairn('backup rm letters --permanent')
    await ann.cairn('fsck', { prints: /no problems found$/ })
  })
)

leaks('among friends, fsck frees a backup whose removal has failed on a machine that was then lost', () =>
  simulate(SEED, async (sim) => {
    const { server, ann, bob, cat, phrase } = await formFriends(sim)
    const files = randomFiles(sim, 'letter', 2, 2_000)
    ann.writeFiles('/letters', files)
    await ann.cairn('backup /letters --name letters --no-encrypt')
    await sim.sleep(30 * SECOND)
    // The trash entry claims the blocks before its record is proposed.
    const before = storeBytesOf(server)
    const removal = ann.cairn('backup rm letters', { exit: 137 })
    while (storeBytesOf(server).equals(before)) await sim.world.scheduler.sleep(1)
    ann.replaceDisk()
    await removal

    const hosts = [server, bob, cat]
    await join(cat, server, FLAGS)
    await untilConnected(sim, hosts)
    await untilOffline(sim, cat, [ann])
    await cat.cairn('key recover', { stdin: phrase })
    await cat.cairn('backup rm letters --permanent')
    await cat.cairn('fsck --repair', { exit: 6, prints: /ann is offline/ })
    await cat.cairn('forget ann')
    await sim.sleep(15 * SECOND)
    await cat.cairn('fsck --repair', { prints: /\(no name\).* repaired/s })
    sim.jump(15 * DAY) // the removed state is locked for 14
    await untilFreed(sim, hosts, files)
  })
)

leaks('among strangers, a node that is cut off after a put releases its blocks once it is back', () =>
  simulate(SEED, async (sim) => {
    const hosts = ['a', 'b', 'c', 'laptop'].map((name) => sim.host(name))
    const laptop = hosts[3]!
    await formPublicNetwork(
      sim,
      hosts.map((host) => [host, FLAGS])
    )
    laptop.writeFiles('/photos', randomFiles(sim, 'first', 1, 2_000))
    await laptop.cairn('put /photos --name photos --no-encrypt')
    // The laptop lacks about a quarter of them. The claims of their upload end just after the put.
    const files = randomFiles(sim, 'photo', 24, 2_000)
    laptop.writeFiles('/photos', files)
    await laptop.cairn('put /photos --name photos --no-encrypt')
    laptop.setLine({ isCut: true })
    await sim.sleep(60 * SECOND)
    await laptop.cairn('gc --now', { exit: 'any' })

    laptop.setLine({ isCut: false })
    await untilConnected(sim, hosts)
    await sim.sleep(REPLACEMENT_MS)
    await laptop.cairn('rm photos --yes --permanent')
    await untilFreed(sim, hosts, files)
  })
)

leaks.run()
