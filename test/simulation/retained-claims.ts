// limit: 300 s
// beside others
/**
 * Sequences of commands and faults after which every retained block must still have its claim. Each is
 * checked with `fsck` before garbage is collected, so that no later safeguard can hide a missing claim.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import type { Files, Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formNetwork,
  REPLACEMENT_MS,
  randomFiles,
  switchOff,
  untilConnected,
  untilHealthy,
  untilOffline
} from './scenario/network.ts'
import { DAY, HOUR, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'

const json = async (host: Host, line: string) => JSON.parse((await host.cairn(`${line} --json`)).stdout)

async function assertClaimed(host: Host): Promise<void> {
  const report = JSON.parse((await host.cairn('fsck --json', { exit: 'any' })).stdout)
  assert.is(report.unclaimed, 0, JSON.stringify(report))
  // The background walk may have repaired it. A restored node also walks its outdated record of the S3 keys.
  assert.not.match(host.log.join('\n'), /blocks of (?!the S3 keys).* had no claim/)
}

async function collect(sim: Simulation): Promise<void> {
  await sim.sleep(25 * SECOND)
  for (const host of sim.hosts) if (host.isRunning) await host.cairn('gc --now', { exit: 'any' })
}

let downloads = 0
async function assertReads(host: Host, what: string, files: Files): Promise<void> {
  const output = `/read${downloads++}`
  await host.cairn(`get ${what} --output ${output}`)
  assert.equal(host.readFiles(output), files)
}

test('a put claims a collected state that a higher --keep has included again', () =>
  simulate(SEED, async (sim) => {
    const [a, b] = [sim.host('a'), sim.host('b')]
    await formFriendsNetwork(sim, [
      [a, `${FLAGS} --replicas 2`],
      [b, FLAGS]
    ])
    const shared = randomFiles(sim, 'photo', 2, 20_000)
    const version = () => ({ ...shared, ...randomFiles(sim, 'page', 2, 20_000) })
    const put = (files: Files, flags = '') => {
      a.writeFiles('/site', files)
      return json(a, `put /site --name site${flags}`)
    }
    const [first, second] = [version(), version()]
    for (const files of [first, second, version()]) await put(files, ' --keep 0')
    await collect(sim)
    await a.cairn('ref set site site --keep 5')
    await a.cairn('fsck') // the collected states do not make it incomplete
    // The whole of one collected state, and then a part of another.
    for (const files of [first, { ...second, ...randomFiles(sim, 'page', 1, 20_000) }]) {
      await put(files)
      await sim.sleep(25 * SECOND)
      await assertClaimed(a)
      await collect(sim)
      await assertReads(a, 'site', files)
    }
  }))

test('the earlier states of a backup stay claimed when its latest state is lost', () =>
  simulate(SEED, async (sim) => {
    const [relay, ann, bob, cat] = [sim.host('relay'), sim.host('ann'), sim.host('bob'), sim.host('cat')]
    await formNetwork(sim, [
      [relay, '--capacity 0'],
      ...[ann, bob, cat].map((host) => [host, FLAGS] as const)
    ])
    const backUp = async () => {
      const files = randomFiles(sim, 'letter', 2, 20_000)
      ann.writeFiles('/docs', files)
      const { stdout } = await ann.cairn('backup /docs --name docs --json', { exit: [0, 6] })
      const rows = stdout.split('\n').flatMap((line) => JSON.parse(line))
      return { files, root: rows.find((row) => 'title' in row).root }
    }
    const states = [await backUp(), await backUp(), await backUp()] as const
    for (const host of [bob, cat]) await switchOff(sim, host)
    await backUp()
    await sim.sleep(15 * SECOND)
    ann.replaceDisk()
    for (const host of [bob, cat]) await host.start('start')
    await untilConnected(sim, [relay, bob, cat])
    await untilOffline(sim, bob, [ann])
    await sim.sleep(REPLACEMENT_MS)
    await bob.cairn('forget ann')
    await bob.cairn('recover --yes', { exit: 7 })
    await sim.sleep(25 * SECOND)
    await assertClaimed(bob)
    await collect(sim)
    for (const { root, files } of states) await assertReads(bob, root, files)

    // The rebuilt index releases a state as usual.
    const [{ root, files }] = states
    await bob.cairn(`pin rm ${root} --permanent`)
    await collect(sim)
    await collect(sim)
    assert.is(takeCensus([bob, cat]).copiesOf({ files }), 0)
    await assertClaimed(bob)
  }))

for (const [kind, form] of Object.entries({ 'a private network': formNetwork, friends: formFriendsNetwork }))
  test(`a restored node ends the claims of an unfinished put, but not those of a pin: ${kind}`, () =>
    simulate(SEED, async (sim) => {
      const [a, b] = [sim.host('a'), sim.host('b')]
      await form(sim, [
        [a, `${FLAGS} --replicas 2`],
        [b, FLAGS]
      ])
      const blockCount = () => takeCensus([b]).blockCountOf(b)
      /** Returns while the first blocks of the put arrive. */
      const startPut = async (files: Files) => {
        a.writeFiles('/films', files)
        const before = blockCount()
        const result = a.cairn('put /films --json', { exit: 'any' })
        while (blockCount() <= before) await sim.world.scheduler.sleep(5)
        return { result }
      }
      const untilCopied = () =>
        sim.until('b has all blocks', async () => blockCount() === takeCensus([a]).blockCountOf(a))
      await a.cairn('key phrase') // among friends the new key has a block of its own
      await untilCopied()
      a.setLine({ bitsPerSecond: 2e6 })
      const empty = blockCount()
      const interrupted = await startPut(randomFiles(sim, 'film', 4, 100_000))
      a.kill()
      assert.is.not((await interrupted.result).exit, 0)
      await a.start('start')
      await untilConnected(sim, [a, b])
      await untilCopied() // or its repair would pass for the next put
      const abandoned = blockCount() - empty

      const files = randomFiles(sim, 'film', 4, 100_000)
      const { result } = await startPut(files)
      const snapshot = a.machine.disk.snapshot()
      const { cid } = JSON.parse((await result).stdout)
      await sim.sleep(15 * SECOND)
      const stored = blockCount()

      // Both journals expire while the only node that knows the pin is off.
      await b.shutDown()
      a.replaceDisk(snapshot)
      await a.start('start')
      await sim.sleep(25 * SECOND)
      sim.jump(DAY + HOUR)
      await sim.until('a gives up both puts', async () =>
        /never finished[\s\S]*never finished/.test(a.log.join())
      )
      await b.start('start')
      await untilHealthy(sim, a)
      await sim.sleep(25 * SECOND)
      await assertClaimed(a)
      await collect(sim)
      await assertReads(a, cid, files)
      assert.ok(blockCount() <= stored - abandoned, 'the blocks of the unfinished put are freed')
    }))

test.run()
