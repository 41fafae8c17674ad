// limit: 300 s
// beside others
/** A node is lost with the only copy of the latest state of a backup. Random runs found each. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import { formNetwork, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const STORING = '--capacity 64MiB'

async function backUp(sim: Simulation, host: Host, { flag = '--no-encrypt', exit = 0 } = {}) {
  const files = randomFiles(sim, 'letter', 2, 2_000)
  host.writeFiles('/letters', files)
  await host.cairn(`backup /letters --name letters ${flag}`, { exit })
  return files
}

/** Five voters. `a` and the relays stay on in the night, and of those only `a` stores blocks. */
async function formVoters(sim: Simulation, relayCount: number) {
  const relays = ['relay', 'relay2'].slice(0, relayCount).map((name) => sim.host(name))
  const storing = ['a', 'b', 'c', 'd'].slice(0, 5 - relayCount).map((name) => sim.host(name))
  await formNetwork(sim, [
    ...relays.map((host) => [host, '--capacity 0'] as const),
    ...storing.map((host) => [host, STORING] as const)
  ])
  const [a, b] = storing as [Host, Host]
  const loseNightlyBackup = async (flag: string): Promise<void> => {
    const others = storing.slice(1)
    await untilHealthy(sim, a)
    await Promise.all(others.map((host) => host.shutDown()))
    await untilOffline(sim, a, others)
    await backUp(sim, a, { flag, exit: 6 })
    await sim.sleep(5 * SECOND)
    a.replaceDisk()
    await Promise.all(others.map((host) => host.start('start')))
    await untilConnected(sim, [...relays, ...others])
    await untilOffline(sim, b, [a])
    await b.cairn('forget a')
  }
  return { relay: relays[0] as Host, a, b, loseNightlyBackup }
}

const lost = suite('lost backups')

lost('the undecided update of the lost node does not block the next backup', () =>
  simulate(SEED, async (sim) => {
    const { relay, a, b, loseNightlyBackup } = await formVoters(sim, 1)
    // Only the relay has voted. A read that counts it in its quorum would finish the update.
    relay.setLine({ latencyMs: 100 })
    await backUp(sim, a)
    await loseNightlyBackup('--no-encrypt')
    await sim.sleep(30 * SECOND)

    const files = await backUp(sim, b)
    await b.cairn('get letters --output /restored')
    assert.equal(b.readFiles('/restored'), files)
  })
)

lost('the status does not call a state safe whose loss was accepted', () =>
  simulate(SEED, async (sim) => {
    const { a, b, loseNightlyBackup } = await formVoters(sim, 1)
    await backUp(sim, a)
    await loseNightlyBackup('--no-encrypt')
    await b.cairn('recover --yes --accept-losses', { exit: 7, prints: /the loss is accepted/ })
    await untilHealthy(sim, b)
    await b.cairn('status', { prints: /Your backup is damaged.*Run the backup again/ })

    await backUp(sim, b)
    await untilHealthy(sim, b)
    await b.cairn('status', { prints: /Your backup of .* is on two other machines/ })
  })
)

lost("an encrypted name is set back, and another person's plain name of that spelling stays", () =>
  simulate(SEED, async (sim) => {
    const { relay, a, b, loseNightlyBackup } = await formVoters(sim, 2)
    const own = await backUp(sim, a, { flag: '--encrypt' })
    await b.cairn('key recover', { stdin: (await a.cairn('key phrase')).stdout })
    const other = await backUp(sim, relay)
    await loseNightlyBackup('--encrypt')
    await b.cairn('recover --yes', { exit: 7 })

    for (const host of [b, relay]) await host.cairn('get letters --output /restored')
    assert.equal([b.readFiles('/restored'), relay.readFiles('/restored')], [own, other])
  })
)

lost.run()
