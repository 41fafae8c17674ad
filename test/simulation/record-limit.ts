// limit: 300 s
// beside others
/** The limit on a node's current names refuses only the request that would exceed it. Pins do not count. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { EXIT } from './random/exit-codes.ts'
import { archivedStates, unarchive } from './scenario/archive.ts'
import { formThree, randomFiles, untilConnected } from './scenario/network.ts'
import { type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const LIMIT = 10
const program = await compile([
  { file: 'core/src/refs/table.ts', find: 'REFS_MAX = 100_000', put: `REFS_MAX = ${LIMIT}` }
])

test('a full table refuses new names, serves the others and pins, and a removal frees a place', () =>
  simulate(
    SEED,
    async (sim) => {
      const [host] = await formThree(sim)
      const put = (flags: string, exit: number | number[] = 0) => {
        host.writeFiles('/notes', randomFiles(sim, 'note', 1, 100))
        return host.cairn(`put /notes ${flags}`, { exit })
      }
      const warned = async () =>
        /has (\d+) of at most 10 names/.exec((await host.cairn('status')).stdout)?.[1]
      const warnings: (string | undefined)[] = []
      while ((await put(`--name notes${warnings.length}`, [0, EXIT.full])).exit === 0)
        assert.ok(warnings.push(await warned()) <= LIMIT)
      assert.equal(warnings.slice(-4), [undefined, '8', '9', '10'])
      assert.match((await put('--name other', EXIT.full)).stderr, `its limit of ${LIMIT} names`)

      await put('--only-cid')
      await put('--name notes0')
      await host.cairn('get notes0 --output /copy')
      assert.equal(host.readFiles('/copy'), host.readFiles('/notes'))
      await host.cairn('rm notes1 --permanent')
      await put('--name other')
      await put('--name notes1', EXIT.full)

      await host.cairn('rm notes2')
      await put('--name notes1')
      await host.cairn('rm notes3', { prints: /no longer kept/ })
      assert.is(await warned(), '9', 'trash entries do not count')
      assert.is((await host.api<{ entries: unknown[] }>('/v1/trash')).entries.length, 2)
    },
    program
  ))

test('a full trash refuses only the removal, after a warning, and a purge frees a place', async () => {
  const file = 'core/src/refs/rules/system-names.ts'
  const smallTrash = { file, find: 'TRASH_ENTRIES_MAX = 15_000', put: 'TRASH_ENTRIES_MAX = 5' }
  const scenario = async (sim: Simulation): Promise<void> => {
    const [host] = await formThree(sim)
    const put = async (): Promise<void> => {
      host.writeFiles('/notes', randomFiles(sim, 'note', 1, 100))
      await host.cairn('put /notes --name notes')
    }
    const warnings: (string | undefined)[] = []
    for (let i = 0; i < 5; i++) {
      await put()
      await host.cairn('rm notes')
      warnings.push(/trash has (\d) of at most 5 entries/.exec((await host.cairn('status')).stdout)?.[1])
    }
    assert.equal(warnings, [undefined, undefined, undefined, '4', '5'])
    await put()
    assert.match((await host.cairn('rm notes', { exit: 'any' })).stderr, 'its limit of 5 entries')
    await host.cairn('get notes --output /copy')
    await host.cairn('trash purge --all --yes')
    await host.cairn('rm notes')
  }
  await simulate(SEED, scenario, await compile([smallTrash]))
})

test('a network whose tables were full of pins and removed names before the archive accepts both again', () =>
  simulate(
    SEED,
    async (sim) => {
      const hosts = await formThree(sim)
      const [host] = hosts
      const put = (flags: string) => {
        host.writeFiles('/notes', randomFiles(sim, 'note', 1, 100))
        return host.cairn(`put /notes ${flags}`)
      }
      for (let i = 0; i < LIMIT / 2; i++) {
        await put('--only-cid')
        await put(`--name notes${i}`)
        await host.cairn(`rm notes${i} --permanent`)
      }
      for (const one of hosts) await one.shutDown()
      for (const one of hosts) unarchive(one)
      await Promise.all(hosts.map((one) => one.start('start')))
      await untilConnected(sim, hosts)
      await put('--name notes')
      await put('--only-cid')
      assert.not.match((await host.cairn('status')).stdout, 'of at most')
      await sim.until('all are archived', () => hosts.every((one) => archivedStates(one).size > LIMIT))
      assert.is((await host.api<{ pins: unknown[] }>('/v1/pins')).pins.length, LIMIT / 2 + 1)
    },
    program
  ))

test('names that are created at once, and compete for the last place, do not stop the node', () =>
  simulate(
    SEED,
    async (sim) => {
      const [host] = await formThree(sim)
      const puts = Array.from({ length: 2 * LIMIT }, (_, i) => {
        host.writeFiles(`/notes${i}`, randomFiles(sim, 'note', 1, 100))
        return host.cairn(`put /notes${i} --name notes${i}`, { exit: 'any' })
      })
      const stored = (await Promise.all(puts)).filter(({ exit }) => exit === 0).length
      assert.ok(stored > 0 && stored <= LIMIT, `${stored} names`)
      await host.cairn('status', { exit: 'any', prints: new RegExp(`of at most ${LIMIT} names`) })
    },
    program
  ))

test.run()
