// limit: 300 s
// beside others
/** Names and pins whose first record is proposed but not committed, because of a full disk or a crash. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import { formNetwork, join, randomFiles, switchOff, untilHealthy, untilOffline } from './scenario/network.ts'
import { DAY, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
/** Less than a simulated sync takes. */
const CUT_STEP_MS = 2
const NO_QUORUM = { exit: 11, prints: /no quorum/ }

async function formPair(sim: Simulation) {
  const [a, b] = [sim.host('a'), sim.host('b')]
  await formNetwork(sim, [
    [a, `${FLAGS} --replicas 2`],
    [b, FLAGS]
  ])
  a.writeFiles('/letters', randomFiles(sim, 'letter', 1, 2_000))
  await a.cairn('put /letters --name letters')
  await sim.sleep(15 * SECOND)
  const files = randomFiles(sim, 'photo', 2, 2_000)
  a.writeFiles('/photos', files)
  return { a, b, files }
}

/** Returns the node that replaces the lost one. */
async function loseAndReplace(sim: Simulation, lost: Host, survivor: Host): Promise<Host> {
  lost.replaceDisk()
  await untilOffline(sim, survivor, [lost])
  await survivor.cairn(`forget ${lost.name}`)
  const replacement = sim.host('c')
  await join(replacement, survivor, FLAGS)
  return replacement
}

/** Waits for the only pin, removes it, and collects all garbage. */
async function removePin(sim: Simulation, hosts: readonly [Host, Host]): Promise<void> {
  const [host] = hosts
  const pinnedRoot = async () => /baf\w+/.exec((await host.cairn('pin ls --json')).stdout)?.[0]
  await sim.until('the pin is listed', async () => (await pinnedRoot()) !== undefined)
  await host.cairn(`pin rm ${await pinnedRoot()} --permanent`)
  sim.jump(2 * DAY)
  await sim.sleep(30 * SECOND)
  for (const one of hosts) await one.cairn('gc --now')
}

const creations = suite('failed creations')

creations('a name that a read has not found stays absent, and its blocks are freed', () =>
  simulate(SEED, async (sim) => {
    const { a, b, files } = await formPair(sim)
    b.setWriteError('ENOSPC')
    await a.cairn('put /photos --name photos', NO_QUORUM)
    b.setWriteError(undefined)
    await b.cairn('get photos --output /restored', { exit: 4 })
    // The journal of the failed creation is released after a day.
    sim.jump(2 * DAY)
    await sim.sleep(30 * SECOND)
    await b.cairn('get photos --output /restored', { exit: 4 })
    for (const host of [a, b]) await host.cairn('gc --now')
    assert.is(takeCensus([a, b]).copiesOf({ files }), 0)
    await a.cairn('put /photos --name photos')
  })
)

creations('a power cut at any moment of a new pin leaves no claims without a pin', () =>
  simulate(SEED, async (sim) => {
    const host = sim.host('a')
    await formNetwork(sim, [[host, `${FLAGS} --replicas 1`]])
    const files = randomFiles(sim, 'photo', 2, 2_000)
    host.writeFiles('/photos', files)
    await host.cairn('put /photos --name photos')
    let exit = -1
    for (let afterMs = 0; exit !== 0; afterMs += CUT_STEP_MS) {
      const cut = sim.world.scheduler.sleep(afterMs).then(() => host.cutPower())
      ;({ exit } = await host.cairn(`pin add photos --title after-${afterMs}`, { exit: 'any' }))
      await cut
      await host.start('start')
    }
    await sim.sleep(30 * SECOND)
    const { root } = JSON.parse((await host.cairn('ref get photos --json')).stdout)
    await host.cairn('rm photos --permanent')
    const collectAfterDays = async (): Promise<number> => {
      sim.jump(2 * DAY)
      await sim.sleep(30 * SECOND)
      await host.cairn('gc --now')
      return takeCensus([host]).copiesOf({ files })
    }
    assert.is(await collectAfterDays(), 1, 'the last pin was acknowledged')
    await host.cairn('fsck')
    await host.cairn(`pin rm ${root} --all --permanent`)
    assert.is(await collectAfterDays(), 0)
  })
)

for (const command of ['recover', 'ref recover photos']) {
  creations(`cairn ${command} finishes a name whose voter is lost after the failure`, () =>
    simulate(SEED, async (sim) => {
      const { a, b, files } = await formPair(sim)
      b.setWriteError('ENOSPC')
      await a.cairn('put /photos --name photos', NO_QUORUM)
      const c = await loseAndReplace(sim, b, a)
      await a.cairn('status', { exit: 'any', prints: /photos: no quorum.* without the forgotten b/ })

      await a.cairn(command, { exit: 2, prints: /photos/ })
      await a.cairn(`${command} --yes`)
      await c.cairn('ls photos', { prints: /photo/ })
      await a.cairn('recover --yes') // the directory of names has lost its quorum too
      await untilHealthy(sim, a)
      assert.is(takeCensus([a, c]).copiesOf({ files }), 2)
      await a.cairn('ref recover misspelt', { exit: 4 })
    })
  )
}

creations('such a name is recovered while another node is merely off', () =>
  simulate(SEED, async (sim) => {
    const { a, b } = await formPair(sim)
    b.setWriteError('ENOSPC')
    await a.cairn('put /photos --name photos', NO_QUORUM)
    const c = await loseAndReplace(sim, b, a)
    await join(sim.host('d'), a, FLAGS)
    await switchOff(sim, c)

    await a.cairn('ref recover misspelt --yes', { exit: 11, prints: /cannot tell whether it exists/ })
    await a.cairn('recover --yes', { prints: /photos/ })
    await a.cairn('ref get photos --latest')
  })
)

creations('a put that is repeated while the voter is off survives its return', () =>
  simulate(SEED, async (sim) => {
    const { a, b, files } = await formPair(sim)
    b.setWriteError('ENOSPC')
    await a.cairn('put /photos', NO_QUORUM)
    b.cutPower()
    await untilOffline(sim, a, [b])
    await a.cairn('put /photos', { exit: 6, prints: /1\/2 replicas/ })
    b.setWriteError(undefined)
    await b.start('start')
    await untilHealthy(sim, a)
    for (const host of [a, b]) await host.cairn('gc --now')
    assert.is(takeCensus([a, b]).copiesOf({ files }), 2)

    await removePin(sim, [a, b])
    assert.is(takeCensus([a, b]).copiesOf({ files }), 0)
  })
)

creations('a pin appears once there is space, and its removal frees the blocks of every attempt', () =>
  simulate(SEED, async (sim) => {
    const { a, b, files } = await formPair(sim)
    for (const pin of ['a new pin', 'a pin that was removed']) {
      b.setWriteError('ENOSPC')
      await a.cairn('put /photos', NO_QUORUM)
      await a.cairn('put /photos', NO_QUORUM)
      b.setWriteError(undefined)
      await removePin(sim, [a, b])
      assert.is(takeCensus([a, b]).copiesOf({ files }), 0, pin)
    }
  })
)

creations('a pin also appears if its voter is lost after the failure', () =>
  simulate(SEED, async (sim) => {
    const { a, b, files } = await formPair(sim)
    b.setWriteError('ENOSPC')
    await a.cairn('put /photos', NO_QUORUM)
    const c = await loseAndReplace(sim, b, a)
    await a.cairn('recover --yes')
    await removePin(sim, [a, c])
    assert.is(takeCensus([a, c]).copiesOf({ files }), 0)
  })
)

creations.run()
