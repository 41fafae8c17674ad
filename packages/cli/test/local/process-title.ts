/** An invite does not stay in the process list. */
// limit: 120 s
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { cairn, jsonLines } from '../support/run.ts'
import { inScope } from '../support/scope.ts'

const test = suite('process title')

test('the arguments of a node that joined with an invite do not contain it', async () => {
  if (process.platform !== 'linux') return console.log('SKIPPED: needs /proc')
  await inScope(async (scope) => {
    const [{ invite } = {}] = jsonLines((await scope.cairn('--json', 'invite')).stdout)
    const env = { CAIRN_HOME: join(scope.folder, 'joiner') }
    const joined = await cairn(['--json', 'join', `${invite}`, '-d', '--port', '0', '--capacity', '100MB'], {
      env
    })
    try {
      assert.is(joined.exit, 0, joined.stdout)
      const shown = await readFile(`/proc/${jsonLines(joined.stdout)[0]?.pid}/cmdline`, 'utf8')
      assert.is(shown.replaceAll('\0', ''), 'cairn join')
    } finally {
      await cairn(['stop'], { env })
    }
  })
})

test.run()
