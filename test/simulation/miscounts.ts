// limit: 400 s
// beside others
/** Nodes whose collector miscounts, as that of 0.5.0 did: the alarm, and the repair after their upgrade. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MISCOUNTING } from './everyday/mutants.ts'
import { compile, type Edit, type Program, shippedProgram } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import type { Files, Host } from './scenario/host.ts'
import { formFriendsNetwork, formThree, untilConnected, untilHealthy } from './scenario/network.ts'
import { WITHOUT_MARK } from './scenario/sabotage.ts'
import { DAY, HOUR, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const PUT = 'put /docs --name docs'
const PLAIN_PUT = `${PUT} --no-encrypt`
const BACKUP = 'backup /docs --name docs --no-preserve'

/** The usual message would end the simulation. */
const OTHER_MESSAGE: Edit = {
  file: 'node/src/claims/claims.ts',
  find: 'impossible reference count',
  put: 'miscount'
}
/**
 * It releases every leaf of a replaced folder. A miscount would strike a claim group only with some timings.
 */
const EARLIER_RELEASE: readonly Edit[] = [
  WITHOUT_MARK,
  {
    file: 'core/src/collector/tombstone-walk.ts',
    find: 'RAW_CODEC && !retained.has(blockIdOf(key))',
    put: 'RAW_CODEC'
  },
  {
    file: 'node/src/home/loss-history.ts',
    find: 'areClaimsChecked } = losses',
    put: '} = losses; let areClaimsChecked'
  }
]
let earlierRelease: Promise<Program> | undefined
const miscounting = await compile([MISCOUNTING, OTHER_MESSAGE, WITHOUT_MARK])

/** Three friends. `upgrade` switches their machines off for a day, and installs the shipped program. */
function amongFriends(
  scenario: (
    sim: Simulation,
    hosts: readonly [Host, Host, Host],
    upgrade: () => Promise<void>
  ) => Promise<void>
) {
  return async (): Promise<void> => {
    earlierRelease ??= compile(EARLIER_RELEASE)
    const shipped = await shippedProgram()
    let installed = await earlierRelease
    const play = async (sim: Simulation): Promise<void> => {
      const hosts = [sim.host('a'), sim.host('b'), sim.host('c')] as const
      await formFriendsNetwork(
        sim,
        hosts.map((host) => [host, '--capacity 256MiB'])
      )
      await hosts[0].cairn('key phrase')
      await scenario(sim, hosts, async () => {
        for (const host of hosts) await host.shutDown()
        sim.jump(DAY)
        installed = shipped
      })
    }
    await simulate(SEED, play, (globals) => installed(globals))
  }
}

/** Saves the files with a new diary, and waits for the release of the state that this replaces. */
async function save(sim: Simulation, host: Host, command: string, files: Files): Promise<void> {
  host.writeFiles('/docs', { ...files, diary: sim.random.bytes(100) })
  await host.cairn(command)
  await sim.sleep(5 * SECOND)
}

/**
 * Copies a folder twice, and deletes the copies, which releases the original. Returns the files that remain.
 */
async function copyAndDelete(sim: Simulation, host: Host, command: string): Promise<Files> {
  const clip = sim.random.bytes(2_000)
  const files = { 'videos/trip/clip': clip, 'videos/notes': sim.random.bytes(100) }
  for (let i = 0; i < 3; i++) await save(sim, host, command, { 'videos/trip/clip': clip })
  await save(sim, host, command, { ...files, 'outbox/x/first/clip': clip, 'outbox/y/second/clip': clip })
  for (let i = 0; i < 2; i++) await save(sim, host, command, files)
  return files
}

/** Saves a file three times, after which the earlier release has ended its claims. */
async function releaseSharedFile(sim: Simulation, host: Host, command: string): Promise<Files> {
  const files = { video: sim.random.bytes(100_000) }
  for (let i = 0; i < 3; i++) await save(sim, host, command, files)
  return files
}

async function collect(sim: Simulation): Promise<void> {
  for (const host of sim.hosts) await host.cairn('gc --now', { prints: /: collected|nothing to collect:/ })
}

async function copiesAfterCollection(sim: Simulation, files: Files): Promise<number> {
  await collect(sim)
  return takeCensus(sim.hosts).copiesOf({ files })
}

test('an impossible count has the released blocks claimed again', async () => {
  const scenario = async (sim: Simulation): Promise<void> => {
    const [a] = await formThree(sim)
    const files = await copyAndDelete(sim, a, PUT)
    await a.cairn('fsck', { exit: 'any', prints: /unclaimed/ })
    // The count of another name goes below zero when its original is deleted too.
    await copyAndDelete(sim, a, 'put /docs --name other')
    await save(sim, a, 'put /docs --name other --keep 0', {})
    assert.match(sim.hosts.flatMap(({ log }) => log).join('\n'), /miscount in other/)
    assert.is(await copiesAfterCollection(sim, files), 3)
    await a.cairn('fsck')
  }
  await simulate(SEED, scenario, miscounting)
})

test(
  'upgraded friends collect nothing until the owner has claimed its blocks again',
  amongFriends(async (sim, [a, b, c], upgrade) => {
    const files = await releaseSharedFile(sim, a, `${PLAIN_PUT} --lifetime 30d`)
    await upgrade()
    for (const host of [b, c]) await host.start('start')
    await b.cairn('gc --now', { prints: /waits up to an hour for a / })
    await a.start('start')
    await untilConnected(sim, sim.hosts)
    assert.is(await copiesAfterCollection(sim, files), 3)
    assert.match(a.log.join('\n'), /had no claim.*protected again/)
    sim.jump(32 * DAY)
    await sim.until('the name has expired', async () => (await copiesAfterCollection(sim, files)) === 0)
  })
)

test(
  'an absent friend delays collection for an hour only',
  amongFriends(async (sim, [, b, c], upgrade) => {
    await upgrade()
    for (const host of [b, c]) await host.start('start')
    await b.cairn('gc --now', { prints: /waits up to an hour/ })
    await b.cairn('status', { exit: 'any', prints: /gc +paused: this node waits/ })
    sim.jump(HOUR)
    await b.cairn('gc --now', { prints: /nothing to collect/ })
  })
)

test(
  'status names a collected file of an encrypted backup, and the next run stores it again for all states',
  amongFriends(async (sim, [a], upgrade) => {
    const files = await releaseSharedFile(sim, a, `${BACKUP} --keep-last 1`)
    await collect(sim)
    await upgrade()
    for (const host of sim.hosts) await host.start('start')
    await untilConnected(sim, sim.hosts)
    await collect(sim)
    await a.cairn('status', { exit: 7, prints: /lost +docs\/video$/m })
    await a.cairn('status docs', { exit: 7, prints: /lost +docs\/video$/m })
    await a.cairn(`${BACKUP} --keep-last 3`)
    await untilHealthy(sim, a)
    await a.cairn('fsck')
    const { root } = JSON.parse((await a.cairn('ref get docs --json')).stdout)
    await save(sim, a, BACKUP, {})
    await collect(sim)
    await a.cairn(`get ${root} --output /restored`)
    assert.equal(a.readFiles('/restored').video, files.video)
  })
)

/** The name `docs` has lost its video before the upgrade. */
function afterLossOfVideo(scenario: (sim: Simulation, owner: Host, files: Files) => Promise<void>) {
  return amongFriends(async (sim, [a], upgrade) => {
    const files = await releaseSharedFile(sim, a, PLAIN_PUT)
    await collect(sim)
    await upgrade()
    for (const host of sim.hosts) await host.start('start')
    await untilConnected(sim, sim.hosts)
    await collect(sim)
    await a.cairn('status', { exit: 7, prints: /lost +docs\/video$/m })
    await scenario(sim, a, files)
  })
}

test(
  'a lost file that returns through another name stays when that name is removed',
  afterLossOfVideo(async (sim, a, files) => {
    await save(sim, a, 'put /docs --name rescue --no-encrypt', files)
    await untilHealthy(sim, a)
    await a.cairn('ref rm rescue --permanent')
    await sim.sleep(30 * SECOND)
    assert.is(await copiesAfterCollection(sim, files), 3)
  })
)

test(
  'a loss stays reported while an earlier state lacks the file',
  afterLossOfVideo(async (sim, a) => {
    await save(sim, a, PLAIN_PUT, { other: sim.random.bytes(100_000) })
    await a.cairn('status', { exit: 7, prints: /an earlier state of docs.*cairn status NAME@SEQUENCE/ })
    await a.cairn('status docs@3', { exit: 7, prints: /lost +docs@3\/video$/m })
    await a.cairn('fsck', { exit: 7, prints: /missing/ })
    await a.cairn('ref set docs docs --keep 0')
    await untilHealthy(sim, a)
  })
)

test('status names a lost folder of a name that has become a bucket', async () => {
  const scenario = async (sim: Simulation): Promise<void> => {
    const [a] = await formThree(sim)
    await copyAndDelete(sim, a, PUT)
    await collect(sim)
    await a.s3('PUT', '/docs/extra', { body: sim.random.bytes(100) })
    const { stdout } = await a.cairn('status docs', { exit: 7 })
    assert.equal(stdout.match(/(?<=^ {2}lost +)\S.*/gm), ['docs/videos/trip'])
  }
  await simulate(SEED, scenario, miscounting)
})

test.run()
