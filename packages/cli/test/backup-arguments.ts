import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { backupArgumentsOf } from '../src/program.ts'

test('the command of a backup gets its own options', () => {
  const rewritten = (line: string): string => backupArgumentsOf(line.split(' ')).join(' ')
  const dump = '--name run --stdin-from-command -- pg_dump -h db'
  assert.equal(
    [rewritten(`backup ${dump}`), rewritten(`backup schedule ${dump}`)],
    [`backup run ${dump}`, `backup schedule ${dump}`]
  )
  for (const line of ['backup diff a', 'backup schedule diff --name a', 'put backup diff --name a'])
    assert.is(rewritten(line), line)
})

test.run()
