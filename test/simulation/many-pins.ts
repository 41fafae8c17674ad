// limit: 300 s
// beside others
/** Commands on more pins than a page or a table has space for. Those limits are lowered. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { formThree, randomFiles } from './scenario/network.ts'
import { simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const PINS = 14
const program = await compile([
  { file: 'client/src/nodes/pages.ts', find: 'pins: 1_000, refs: 250', put: 'pins: 3, refs: 2' },
  { file: 'client/src/nodes/pages.ts', find: 'ROWS_MAX = 10_000', put: 'ROWS_MAX = 4' },
  { file: 'cli/src/output/output.ts', find: 'ROWS_MAX = 10_000', put: 'ROWS_MAX = 5' }
])

test('listings are complete or say that they are not, and lookups find any pin', () =>
  simulate(
    SEED,
    async (sim) => {
      const [host, other] = await formThree(sim)
      const count = async (command: string, pattern: RegExp) =>
        (await other.cairn(command)).stdout.match(pattern)?.length
      for (let i = 0; i < PINS; i++) {
        host.writeFiles(`/note${i}`, randomFiles(sim, 'note', 1, 100))
        await host.cairn(`put /note${i}`)
      }
      assert.is(await count('pin ls', /^note\d+/gm), PINS)
      assert.is(await count('ls --json', /"note\d+/g), PINS)
      await other.cairn('ls', { prints: /only 5 pins were read/ })
      // The S3 keys take one of the four rows.
      await other.cairn('usage', { prints: new RegExp(`\\(other pins: ${PINS - 3}\\)`) })

      await host.cairn('backup /note0 --name notes --no-encrypt')
      assert.is(await count('backup ls notes', /^notes@/gm), 1)
      await other.cairn('status')
      await other.cairn('rm note7')
      await other.cairn('rm note8 --permanent')
      assert.is(await count('pin ls', /^note\d+/gm), PINS - 2)
    },
    program
  ))

test.run()
