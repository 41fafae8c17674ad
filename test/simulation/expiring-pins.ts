// limit: 300 s
// beside others
/** In a public network, a pin that was made at night has two voters. It expires although one is lost. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import {
  formPublicNetwork,
  join,
  outlastLeases,
  randomFiles,
  switchOff,
  untilConnected,
  untilOffline
} from './scenario/network.ts'
import { DAY, MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

async function pinAtNight(sim: Simulation) {
  const [a, b, owner, voter] = [sim.host('a'), sim.host('b'), sim.host('owner'), sim.host('voter')]
  await formPublicNetwork(
    sim,
    [a, b, owner, voter].map((host) => [host, '--capacity 256MiB'])
  )
  const { phrase } = JSON.parse((await owner.cairn('key phrase --json')).stdout)
  const files = randomFiles(sim, 'photo', 2, 2_000)
  owner.writeFiles('/photos', files)
  const { stdout: root } = await owner.cairn('put /photos --name photos --only-cid --no-encrypt')
  await sim.sleep(15 * SECOND)
  for (const host of [a, b]) await switchOff(sim, host)
  await owner.cairn(`pin add ${root} --lifetime 1d`)
  await owner.cairn('rm photos --yes --permanent')
  return { a, b, owner, voter, phrase, files }
}

async function collectAfterExpiry(sim: Simulation, hosts: readonly Host[]): Promise<void> {
  for (const days of [3, 9]) {
    sim.jump(days * DAY)
    await sim.sleep(30 * SECOND)
    for (const host of hosts) await host.cairn('gc --now')
  }
}

const pins = suite('expiring pins')

pins('the owner replaces a lost voter', () =>
  simulate(SEED, async (sim) => {
    const { a, b, owner, voter, files } = await pinAtNight(sim)
    voter.replaceDisk()
    await Promise.all([a.start('start'), b.start('start')])
    await untilConnected(sim, [a, b, owner])
    await sim.sleep(2 * MINUTE)
    assert.is(takeCensus([a, b, owner]).copiesOf({ files }), 3)

    await collectAfterExpiry(sim, [a, b, owner])
    assert.is(takeCensus([a, b, owner]).copiesOf({ files }), 0)
  })
)

pins('a sibling replaces the lost owner', () =>
  simulate(SEED, async (sim) => {
    const { a, b, owner, voter, phrase, files } = await pinAtNight(sim)
    owner.replaceDisk()
    await Promise.all([a.start('start'), b.start('start')])
    await untilConnected(sim, [a, b, voter])
    await untilOffline(sim, voter, [owner])
    const sibling = sim.host('sibling')
    await join(sibling, a, '--capacity 0')
    await untilConnected(sim, [a, b, voter, sibling])
    await sibling.cairn('key recover', { stdin: phrase })
    await outlastLeases(sim)
    assert.is(takeCensus([a, b, voter]).copiesOf({ files }), 3)

    await collectAfterExpiry(sim, [a, b, voter, sibling])
    assert.is(takeCensus([a, b, voter]).copiesOf({ files }), 0)
  })
)

pins('an expired pin does not come back when a voter leaves', () =>
  simulate(SEED, async (sim) => {
    const { a, b, owner, voter } = await pinAtNight(sim)
    await Promise.all([a.start('start'), b.start('start')])
    await untilConnected(sim, [a, b, owner, voter])
    // The name retains the blocks, so a new record of the pin could claim them.
    await owner.cairn('put /photos --name copy --no-encrypt')
    await sim.sleep(30 * SECOND)
    await collectAfterExpiry(sim, [a, b, owner, voter])

    for (const host of [a, b]) {
      await switchOff(sim, host)
      await host.start('start')
    }
    assert.not.match((await owner.cairn('pin ls --json')).stdout, /baf/)
  })
)

pins.run()
