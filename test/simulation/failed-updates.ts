// limit: 300 s
// beside others
/** Updates that only their own node has stored, because it was cut off. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import { formThree, randomFiles, switchOff, untilConnected, untilOffline } from './scenario/network.ts'
import { SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const NAMES = ['created', 'updated', 'removed']
const UNKNOWN_OUTCOME = { exit: 11, prints: /the outcome is unknown/ }

async function latestRoots(host: Host): Promise<(string | undefined)[]> {
  const roots = []
  for (const name of NAMES) {
    const { stdout } = await host.cairn(`ref get ${name} --latest --json`, { exit: [0, 4] })
    roots.push(JSON.parse(stdout).root)
  }
  return roots
}

test('a creation, an update and a removal that reads have passed over never take effect', () =>
  simulate(SEED, async (sim) => {
    const hosts = await formThree(sim)
    const [a, b, c] = hosts
    a.writeFiles('/old', randomFiles(sim, 'old', 1, 2_000))
    a.writeFiles('/new', randomFiles(sim, 'new', 1, 2_000))
    await a.cairn('put /new --name new')
    for (const name of ['updated', 'removed']) await a.cairn(`put /old --name ${name}`)

    a.setLine({ isCut: true })
    await untilOffline(sim, a, [b, c])
    await a.cairn('ref set updated new', UNKNOWN_OUTCOME)
    await a.cairn('rm removed --permanent', UNKNOWN_OUTCOME)
    await a.cairn('ref set created new', { exit: 11 })
    await a.shutDown()
    const before = await latestRoots(b)

    a.setLine({ isCut: false })
    await a.start('start')
    await untilConnected(sim, hosts)
    assert.equal(await latestRoots(a), before)
    await sim.sleep(30 * SECOND)
    // A read without `c` would have to finish whatever `a` has voted for, if that were still open.
    await switchOff(sim, c)
    assert.equal(await latestRoots(b), before)
  }))

test.run()
