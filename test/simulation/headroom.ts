// limit: 400 s
// beside others
/** Disks that are mostly full: repair leaves space for new data, and the space comes back by itself. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile, type Program } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import { formNetwork, randomFiles, switchOff, untilConnected, untilHealthy } from './scenario/network.ts'
import { MINUTE, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
/** The smallest capacity. Blocks can take 27 MB of it. */
const CAPACITY = '--capacity 32MiB'
const FILE_BYTES = 250_000
/** With three copies on four nodes, they take three quarters of each disk. */
const FILES = 108

/** Repair as in 0.5.0, which stops only at a full disk. */
const WITHOUT_HEADROOM = {
  file: 'core/src/anti-entropy/headroom.ts',
  find: 'return 100 * freeBytes < LIMITS.headroomPercent * capacity',
  put: 'return false'
}

async function put(sim: Simulation, host: Host, name: string, count: number, exit: number | 'any' = 0) {
  const files = randomFiles(sim, name, count, FILE_BYTES)
  host.writeFiles(`/${name}`, files)
  const { stdout } = await host.cairn(`put /${name} --name ${name} --only-cid`, { exit })
  return { files, root: stdout }
}

/** Four nodes store one folder, and then the last is switched off. */
async function withAbsentNode(
  scenario: (sim: Simulation, hosts: { a: Host; away: Host }) => Promise<void>,
  program?: Program
): Promise<void> {
  const play = async (sim: Simulation): Promise<void> => {
    const [a, , , away] = ['a', 'b', 'c', 'away'].map((name) => sim.host(name)) as [Host, Host, Host, Host]
    await formNetwork(
      sim,
      sim.hosts.map((host) => [host, CAPACITY])
    )
    const photos = await put(sim, a, 'photos', FILES)
    await switchOff(sim, away)
    await scenario(sim, { a, away })
    assert.is(takeCensus(sim.hosts).copiesOf(photos), 3)
  }
  await simulate(SEED, play, program)
}

async function returnAndTrim(sim: Simulation, away: Host): Promise<void> {
  await away.start('start')
  await untilConnected(sim, sim.hosts)
  const isTrimmed = async (): Promise<boolean> => {
    const bytes = await Promise.all(sim.hosts.map((host) => host.metric('cairn_store_block_bytes')))
    return bytes.reduce((sum, one) => sum + one) < 3.2 * FILES * FILE_BYTES
  }
  await sim.until('the surplus replicas are trimmed', isTrimmed, 10 * MINUTE)
}

test('during an absence repair leaves space for a put, and status says why it waits', () =>
  withAbsentNode(async (sim, { a, away }) => {
    await sim.sleep(MINUTE)
    await a.cairn('status', {
      exit: 'any',
      prints: /to repair\n.*\n {2}details .*is kept for new data; offline: away/
    })
    await a.cairn('status photos', { exit: 'any', prints: /to repair\n.*is kept for new data/ })
    const diary = await put(sim, a, 'diary', 4)

    await returnAndTrim(sim, away)
    await untilHealthy(sim, a)
    assert.is(takeCensus(sim.hosts).copiesOf(diary), 3)
  }))

test('disks that repair has filled refuse a put, and recover once the absent node is back', async () =>
  withAbsentNode(
    async (sim, { a, away }) => {
      const isRefusing = async () => {
        await put(sim, a, 'diary', 1, 'any')
        return /new data cannot be stored/.test((await a.cairn('status', { exit: 'any' })).stdout)
      }
      await sim.until('status reports that all nodes are full', isRefusing)

      await returnAndTrim(sim, away)
      const hasSpace = async () =>
        (await Promise.all(sim.hosts.map((host) => host.metric('cairn_store_full')))).every(
          (full) => full === 0
        )
      await sim.until('no disk is full', hasSpace, 10 * MINUTE)
      await put(sim, a, 'letters', 4)
      await untilHealthy(sim, a)
    },
    await compile([WITHOUT_HEADROOM])
  ))

test.run()
