// limit: 300 s
// beside others
/** The limit on a node's names and pins refuses only the request that would exceed it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { EXIT } from './random/exit-codes.ts'
import { formThree, randomFiles } from './scenario/network.ts'
import { simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const LIMIT = 10
const program = await compile([
  { file: 'core/src/refs/table.ts', find: 'REFS_MAX = 100_000', put: `REFS_MAX = ${LIMIT}` }
])

test('a full table refuses new names and pins, and serves the others', () =>
  simulate(
    SEED,
    async (sim) => {
      const [host] = await formThree(sim)
      const put = (flags: string, exit: number | number[] = 0) => {
        host.writeFiles('/notes', randomFiles(sim, 'note', 1, 100))
        return host.cairn(`put /notes ${flags}`, { exit })
      }
      await put('--name notes')
      assert.not.match((await host.cairn('status')).stdout, 'of at most')
      let pins = 0
      while ((await put('--only-cid', [0, EXIT.full])).exit === 0) assert.ok(++pins < LIMIT)

      assert.match((await put('--name other', EXIT.full)).stderr, `its limit of ${LIMIT} names and pins`)
      await host.cairn('status', { prints: new RegExp(`has ${LIMIT} of at most ${LIMIT} names`) })
      await put('--name notes')
      await host.cairn('get notes --output /copy')
      assert.equal(host.readFiles('/copy'), host.readFiles('/notes'))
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
