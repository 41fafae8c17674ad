// limit: 300 s
// beside others
/** Tombstones expire among friends, so the work of a day does not grow with the number of earlier backups. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import type { Host } from './scenario/host.ts'
import { formFriendsNetwork, randomFiles, switchOff, untilConnected } from './scenario/network.ts'
import { DAY, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 60MB'
/** Long enough to attend, and for three passes over the tombstones. */
const VISIT_MS = 15 * SECOND

const program = await compile([
  { file: 'core/src/base/config.ts', find: 'collectedTellMs: 3_600_000', put: 'collectedTellMs: 4_000' },
  {
    file: 'node/src/blocks/gc.ts',
    find: 'const mayExpire =',
    put: `if (action.collected) shell.log('warn', 'tombstones: ' + copies.length)
      const mayExpire =`
  }
])

function tombstonesOn({ log }: Host): number {
  const counts = log.flatMap((line) => /tombstones: (\d+)/.exec(line)?.[1] ?? [])
  return Number(counts.at(-1))
}

/** Returns the tombstones that are left when the laptop is switched off again. */
async function visit(sim: Simulation, laptop: Host, server: Host): Promise<number> {
  await laptop.start(`start ${FLAGS}`)
  await untilConnected(sim, [laptop, server])
  await sim.sleep(VISIT_MS)
  await switchOff(sim, laptop)
  return tombstonesOn(laptop)
}

test('a laptop drops old tombstones once a friend that it never meets has been online', () =>
  simulate(
    SEED,
    async (sim) => {
      const [server, ann, bob] = [sim.host('server'), sim.host('ann'), sim.host('bob')]
      await formFriendsNetwork(
        sim,
        [server, ann, bob].map((host) => [host, FLAGS])
      )
      ann.writeFiles('/old', randomFiles(sim, 'old', 5, 20_000))
      await ann.cairn('put /old --name old')
      await ann.cairn('rm old --permanent')
      for (const host of [ann, server, bob]) await host.cairn('gc --now')
      for (const host of [ann, bob]) await switchOff(sim, host)
      sim.jump(9 * DAY)

      assert.ok((await visit(sim, ann, server)) >= 5, 'bob may have missed them')
      await visit(sim, bob, server)
      assert.is(await visit(sim, ann, server), 0)
    },
    program
  ))

test.run()
