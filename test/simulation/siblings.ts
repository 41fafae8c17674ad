// limit: 300 s
// own process
// beside others
/** Several machines of one person, in a network of friends. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  join,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline,
  verdictOf
} from './scenario/network.ts'
import { type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const SPACE = '--capacity 64MiB'

const phraseOf = async (host: Host): Promise<string> => (await host.cairn('key phrase')).stdout

async function formFriends(sim: Simulation, hosts: readonly Host[], flags = SPACE): Promise<void> {
  await formFriendsNetwork(
    sim,
    hosts.map((host) => [host, flags])
  )
}

test('a replacement that was healthy reports the losses of the names that key recover brings', () =>
  simulate(SEED, async (sim) => {
    const [server, bob, ann, laptop] = [
      sim.host('server'),
      sim.host('bob'),
      sim.host('ann'),
      sim.host('laptop')
    ]
    await formFriends(sim, [server, bob, ann])
    const phrase = await phraseOf(ann)
    // With one copy of each of so many blocks, some are only on ann.
    ann.writeFiles('/docs', randomFiles(sim, 'letter', 40, 100))
    await ann.cairn('put /docs --name docs --replicas 1 --no-encrypt')
    ann.replaceDisk()
    await join(laptop, server, SPACE)
    await untilConnected(sim, [server, bob, laptop])
    await untilOffline(sim, laptop, [ann])
    await untilHealthy(sim, laptop)

    await laptop.cairn('key recover', { stdin: phrase, exit: 1 })
    await sim.until('the loss is reported', async () => {
      const verdict = await verdictOf(laptop)
      assert.is.not(verdict, 'healthy')
      return verdict === 'lost'
    })
    await laptop.cairn('recover', { exit: 7, prints: /data is lost/ })
  }))

test.run()
