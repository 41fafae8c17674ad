// limit: 300 s
// beside others
/** The log of a name's claimed roots overflows into backlog files, here after two roots. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import { DATA_DIRECTORY, type Files, type Host } from './scenario/host.ts'
import { formFriendsNetwork, randomFiles } from './scenario/network.ts'
import { type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const STATES = 12
const SHORT_LOG = {
  file: 'core/src/refs/rules/claims.ts',
  find: 'LOGGED_ROOTS_MAX = 65_536',
  put: 'LOGGED_ROOTS_MAX = 2'
}

const hasBacklog = (host: Host): boolean =>
  Object.keys(host.readFiles(`${DATA_DIRECTORY}/claim-backlog`)).length > 0

test('the roots in the backlog are freed, unless the name retains them', async () => {
  const scenario = async (sim: Simulation): Promise<void> => {
    const hosts = [sim.host('a'), sim.host('b'), sim.host('c')] as const
    const [a] = hosts
    await formFriendsNetwork(
      sim,
      hosts.map((host) => [host, '--capacity 64MiB'])
    )
    const shared = randomFiles(sim, 'photo', 2, 2_000)
    const pages = Array.from({ length: STATES }, () => randomFiles(sim, 'page', 1, 2_000))
    const put = async (files: Files, keep: number): Promise<void> => {
      a.writeFiles('/site', { ...shared, ...files })
      await a.cairn(`put /site --name site --no-encrypt --keep ${keep}`)
    }
    const untilFreed = (states: readonly Files[]): Promise<void> =>
      sim.until('the states are freed', async () => {
        for (const host of hosts) await host.cairn('gc --now', { exit: 'any' })
        return states.every((files) => takeCensus(hosts).copiesOf({ files }) === 0)
      })
    for (const files of pages) await put(files, STATES)
    await sim.until('the log has overflowed', () => hasBacklog(a))

    // The oldest root returns, so the backlog names a root that must stay.
    const [oldest, ...dropped] = pages as [Files, ...Files[]]
    await put(oldest, 0)
    await untilFreed(dropped)
    await a.cairn('fsck', { prints: /no problems found$/ })
    await a.cairn('get site --output /restored')
    assert.equal(a.readFiles('/restored'), { ...shared, ...oldest })

    await a.cairn('rm site --permanent')
    await untilFreed([shared, oldest])
    await sim.until('the backlog is empty', () => !hasBacklog(a))
  }
  await simulate(SEED, scenario, await compile([SHORT_LOG]))
})

test.run()
