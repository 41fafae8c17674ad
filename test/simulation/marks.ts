// limit: 400 s
// beside others
/**
 * The mark: it saves what wrong claims would delete, waits where it cannot see, and runs only for garbage.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile, type Program } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import { archivedStates } from './scenario/archive.ts'
import type { Files, Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formNetwork,
  formThree,
  randomFiles,
  switchOff,
  untilConnected
} from './scenario/network.ts'
import { droppedClaims, wrongTombstones } from './scenario/sabotage.ts'
import { DAY, MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const GRACE_MS = 10 * MINUTE
const CAPACITY = '--capacity 256MiB'

/** A pin of stored content then claims in its commit, as a name does. */
const PINS_WITHOUT_UPLOADS = {
  file: 'node/src/names/pin-updates.ts',
  find: 'if (isOfSibling ||',
  put: 'if (true ||'
}

let sabotaged: Promise<Program> | undefined

/** Every release ends too many claims, and no commit claims a block that is stored already. */
async function withWrongClaims(scenario: (sim: Simulation) => Promise<void>): Promise<void> {
  sabotaged ??= compile([wrongTombstones(1), droppedClaims(1), PINS_WITHOUT_UPLOADS])
  const play = (sim: Simulation): Promise<void> => {
    sim.mayLackClaims = true
    return scenario(sim)
  }
  await simulate(SEED, play, await sabotaged)
}

async function collect(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await host.cairn('gc --now')
}

async function sumOf(hosts: readonly Host[], metric: string): Promise<number> {
  return (await Promise.all(hosts.map((host) => host.metric(metric)))).reduce((sum, one) => sum + one)
}

test('among friends, a holder saves wrongly released blocks, and their owner claims them again', () =>
  withWrongClaims(async (sim) => {
    const [owner, ...holders] = ['owner', 'a', 'b', 'c'].map((name) => sim.host(name)) as [Host, ...Host[]]
    await formFriendsNetwork(
      sim,
      sim.hosts.map((host) => [host, CAPACITY])
    )
    await owner.cairn('key phrase')
    const files = randomFiles(sim, 'video', 3, 150_000)
    const roots: string[] = []
    for (let i = 0; i < 3; i++) {
      owner.writeFiles('/docs', { ...files, diary: sim.random.bytes(100) })
      roots.push((await owner.cairn('put /docs --name docs --only-cid')).stdout)
      await sim.sleep(5 * SECOND)
    }
    await owner.cairn('fsck', { exit: 'any', prints: /unclaimed/ })

    await collect(holders)
    const copiesOf = (root: string | undefined) => takeCensus(sim.hosts).copiesOf({ files, root })
    assert.is(copiesOf(roots.at(-1)), 3)
    assert.ok((await sumOf(holders, 'cairn_gc_rescued_blocks_total')) > 0)
    await owner.cairn('fsck')
    await collect([owner])
    assert.is(copiesOf(roots[0]), 0, 'the state that the name has dropped is freed')
  }))

test('a pin without claims cannot keep the blocks that another person deletes', () =>
  withWrongClaims(async (sim) => {
    const [owner, other] = ['owner', 'other', 'c'].map((name) => sim.host(name)) as [Host, Host]
    await formFriendsNetwork(
      sim,
      sim.hosts.map((host) => [host, CAPACITY])
    )
    const files = randomFiles(sim, 'photo', 2, 20_000)
    owner.writeFiles('/photos', files)
    const { stdout: root } = await owner.cairn('put /photos --name photos --no-encrypt --only-cid')
    await other.cairn(`pin add ${root}`)
    await owner.cairn('rm photos --permanent --yes')
    await collect(sim.hosts)
    assert.is(takeCensus(sim.hosts).copiesOf({ files }), 0)
  }))

test('a fallback keeps the earlier version of a file, although its claim has ended', () =>
  withWrongClaims(async (sim) => {
    const [relay, a, b] = [sim.host('relay'), sim.host('a'), sim.host('b')]
    await formNetwork(sim, [
      [relay, '--capacity 0 --replicas 2'],
      [a, CAPACITY],
      [b, CAPACITY]
    ])
    const day = randomFiles(sim, 'report', 1, 20_000)
    const put = (files: Files, exit: number) => {
      a.writeFiles('/docs', { ...files, diary: sim.random.bytes(100) })
      return a.cairn('put /docs --name docs --keep 0', { exit })
    }
    await put(day, 0)
    await sim.sleep(25 * SECOND)
    await switchOff(sim, b)
    for (const files of [day, day, randomFiles(sim, 'report', 1, 20_000)]) await put(files, 6)
    await sim.sleep(MINUTE)
    await collect([a])
    assert.is(takeCensus([a]).copiesOf({ files: day }), 1)

    await b.start('start')
    await untilConnected(sim, sim.hosts)
    await sim.until('the fallback is freed', async () => {
      await collect([a, b])
      return takeCensus(sim.hosts).copiesOf({ files: day }) === 0
    })
  }))

test('a pin from the night survives the loss of its node, and a restart of the others', () =>
  simulate(SEED, async (sim) => {
    const [relay, a, b, c] = [sim.host('relay'), sim.host('a'), sim.host('b'), sim.host('c')]
    await formNetwork(sim, [[relay, '--capacity 0'], ...[a, b, c].map((host) => [host, CAPACITY] as const)])
    const files = randomFiles(sim, 'photo', 2, 20_000)
    a.writeFiles('/photos', files)
    const { stdout: root } = await a.cairn('put /photos --name photos --only-cid')
    await sim.sleep(25 * SECOND)
    for (const host of [b, c]) await switchOff(sim, host)
    await a.cairn(`pin add ${root} --title trip`)
    await relay.cairn('pin ls', { prints: /trip/ })
    a.replaceDisk()

    const startBoth = async (): Promise<void> => {
      await Promise.all([b.start('start'), c.start('start')])
      await untilConnected(sim, [relay, b, c])
    }
    const hasPin = (host: Host): boolean =>
      archivedStates(host)
        .values()
        .some((state) => state.includes('trip'))
    await startBoth()
    await sim.until('both have the record of the pin', () => [b, c].every(hasPin))
    for (const host of [b, c]) await host.shutDown()
    await startBoth()
    await b.cairn('rm photos --permanent')
    await collect([b, c])
    assert.is(takeCensus(sim.hosts).copiesOf({ files, root }), 2)
  }))

/** Puts a folder whose only copy is on this host. */
async function putOnlyOn(sim: Simulation, writer: Host, holder: Host): Promise<void> {
  const name = `only-${holder.name}`
  const isOnlyThere = (root: string): boolean => {
    const census = takeCensus(sim.hosts)
    return census.storesWith(census.blocksOf({ root, files: {} })[0]!).join() === holder.name
  }
  for (let root = ''; root === '' || !isOnlyThere(root);) {
    writer.writeFiles('/scratch', randomFiles(sim, 'draft', 2, 20_000))
    if (root !== '') await writer.cairn(`rm ${name} --permanent`)
    root = (await writer.cairn(`put /scratch --name ${name} --replicas 1 --only-cid`)).stdout
  }
}

/** Switches `d` off, which has the only copy of a folder. Returns the files of a removed name. */
async function hideFolder(sim: Simulation, capacity: string, { onC = false } = {}) {
  const [a, b, c, d] = [sim.host('a'), sim.host('b'), sim.host('c'), sim.host('d')]
  await formNetwork(sim, [...[a, b, c].map((host) => [host, capacity] as const), [d, CAPACITY]])
  for (const holder of onC ? [c, d] : [d]) await putOnlyOn(sim, a, holder)
  await switchOff(sim, d)
  const files = randomFiles(sim, 'photo', 2, 20_000)
  a.writeFiles('/photos', files)
  await a.cairn('put /photos --name photos')
  await a.cairn('rm photos --permanent')
  return { a, b, c, d, files }
}

test('deletion waits for a folder on an offline node, but not for all such nodes to be online at once', () =>
  simulate(SEED, async (sim) => {
    const { a, b, c, d, files } = await hideFolder(sim, CAPACITY, { onC: true })
    await a.cairn('gc --now', { prints: /kept some blocks: only-d could not be read: .* may be on d / })
    assert.is(takeCensus(sim.hosts).copiesOf({ files }), 3)
    await switchOff(sim, c)
    await d.start('start')
    await untilConnected(sim, [a, b, d])
    await a.cairn('gc --now')
    for (const body of Object.values(files)) assert.is(takeCensus([a]).copiesOf({ files: { body } }), 0)
  }))

test('a node that is full frees deleted blocks in spite of that folder', () =>
  simulate(SEED, async (sim) => {
    const { a, files } = await hideFolder(sim, '--capacity 32MiB')
    const isFull = async () => (await a.api<{ usage: { full: boolean } }>('/v1/status')).usage.full
    for (let i = 0; !(await isFull()); i++) {
      a.writeFiles('/filler', randomFiles(sim, 'video', 8, 1_000_000))
      await a.cairn(`put /filler --name filler${i}`, { exit: 'any' })
    }
    await sim.until('a has freed the photos', () => takeCensus([a]).copiesOf({ files }) === 0, MINUTE)
  }))

test('a small store frees garbage after the grace period, with one mark on each node and none before', () =>
  simulate(SEED, async (sim) => {
    const hosts = await formThree(sim)
    const [a] = hosts
    const files = randomFiles(sim, 'photo', 2, 20_000)
    a.writeFiles('/photos', files)
    await a.cairn('put /photos --name photos')
    await collect(hosts)
    const before = await sumOf(hosts, 'cairn_gc_marks_total')
    await a.cairn('rm photos --permanent')
    await sim.sleep(GRACE_MS - 30 * SECOND)
    assert.is(await sumOf(hosts, 'cairn_gc_marks_total'), before)
    await sim.sleep(MINUTE)
    assert.is(takeCensus(hosts).copiesOf({ files }), 0)
    assert.is(await sumOf(hosts, 'cairn_gc_marks_total'), before + hosts.length)
  }))

test('among friends a small deletion causes no mark until it is four days old, or gc --now is run', () =>
  simulate(SEED, async (sim) => {
    const hosts = ['a', 'b', 'c'].map((name) => sim.host(name))
    const [a, b, c] = hosts as [Host, Host, Host]
    await formFriendsNetwork(
      sim,
      hosts.map((host) => [host, CAPACITY])
    )
    const files = randomFiles(sim, 'note', 1, 5_000)
    a.writeFiles('/videos', randomFiles(sim, 'video', 2, 200_000))
    a.writeFiles('/notes', files)
    for (const name of ['videos', 'notes']) await a.cairn(`put /${name} --name ${name} --no-encrypt`)
    await a.cairn('rm notes --permanent')
    await sim.sleep(GRACE_MS + MINUTE)
    assert.is(await sumOf(hosts, 'cairn_gc_marks_total'), 0)

    await collect([a])
    assert.equal(
      hosts.map((host) => takeCensus([host]).copiesOf({ files })),
      [0, 1, 1]
    )
    await c.shutDown()
    sim.jump(2 * DAY)
    await c.start('start')
    await untilConnected(sim, hosts)
    sim.jump(2 * DAY)
    const isFreed = () => takeCensus([b, c]).copiesOf({ files }) === 0
    await sim.until('the others have freed the notes', isFreed, 3 * GRACE_MS)
  }))

test('a mark that takes longer than the grace period frees garbage although more keeps coming', async () => {
  const slowMark = {
    file: 'node/src/fsck/mark.ts',
    find: '  return mark\n',
    put: `await new Promise((resolve) => setTimeout(resolve, ${1.5 * GRACE_MS})); return mark\n`
  }
  const scenario = async (sim: Simulation): Promise<void> => {
    const host = sim.host('a')
    await formNetwork(sim, [[host, `${CAPACITY} --replicas 1`]])
    const putAndRemove = async () => {
      const files = randomFiles(sim, 'photo', 2, 2_000)
      host.writeFiles('/photos', files)
      await host.cairn('put /photos --name photos')
      await host.cairn('rm photos --permanent')
      await sim.sleep(GRACE_MS / 3)
      return files
    }
    const files = await putAndRemove()
    for (let i = 0; i < 15; i++) await putAndRemove()
    for (const body of Object.values(files)) assert.is(takeCensus([host]).copiesOf({ files: { body } }), 0)
  }
  await simulate(SEED, scenario, await compile([slowMark]))
})

for (const retainsFiles of [true, false]) {
  const outcome = retainsFiles ? 'saves the blocks that it still has' : 'frees the blocks that it has dropped'
  test(`the mark of a name that changes after the listing ${outcome}`, async () => {
    const pauseAfterListing = {
      file: 'node/src/fsck/mark.ts',
      find: '    unfolded.push(...page.unfolded)',
      put: `shell.log('warn', 'the mark has listed the names')
        await new Promise((resolve) => setTimeout(resolve, ${MINUTE}))
        unfolded.push(...page.unfolded)`
    }
    const scenario = async (sim: Simulation): Promise<void> => {
      sim.mayLackClaims = true
      const host = sim.host('a')
      await formNetwork(sim, [[host, `${CAPACITY} --replicas 1`]])
      // The states share this folder, so the walk of the listed record has visited it.
      const files = randomFiles(sim, 'album/video', 3, 150_000)
      const put = async (content: Files): Promise<void> => {
        host.writeFiles('/docs', { ...content, diary: sim.random.bytes(100) })
        await host.cairn('put /docs --name docs --keep 0')
        await sim.sleep(5 * SECOND)
      }
      for (let i = 0; i < 2; i++) await put(files)
      await host.cairn('fsck', { exit: 'any', prints: /unclaimed/ })

      const collection = host.cairn('gc --now')
      await sim.until('the mark has begun', () =>
        host.log.some((line) => line.includes('has listed the names'))
      )
      await put(retainsFiles ? files : {})
      await collection
      await collect([host]) // the release of the update has changed the claims that the first mark judged
      for (const body of Object.values(files))
        assert.is(takeCensus([host]).copiesOf({ files: { body } }), retainsFiles ? 1 : 0, 'copies')
      assert.is(/still needed by .*docs/.test(host.log.join('\n')), retainsFiles, 'a rescue is reported')
    }
    await simulate(SEED, scenario, await compile([wrongTombstones(1), pauseAfterListing]))
  })
}

test.run()
