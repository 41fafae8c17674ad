/** Calls and command lines of 0.2.0 that later features collided with. Both forms must work. */
// limit: 180 s
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { backupArgumentsOf, buildProgram } from '../src/program.ts'
import { cairn } from './support/run.ts'
import { inScope } from './support/scope.ts'

test('after cairn backup, the name of a newer command is a folder if --name is given', async () => {
  const root = await buildProgram({ streams: process, exit: 0 }, ['backup'])
  const rewritten = (line: string): string => backupArgumentsOf(line.split(' '), root).join(' ')
  assert.is(rewritten('backup restore --name=a'), 'backup run restore --name=a')
  assert.is(
    rewritten('--home backup backup -q redate --name a'),
    '--home backup backup run -q redate --name a'
  )
  const dump = '--name run --stdin-from-command -- pg_dump -h db'
  assert.equal(
    [rewritten(`backup ${dump}`), rewritten(`backup schedule ${dump}`)],
    [`backup run ${dump}`, `backup schedule ${dump}`]
  )
  for (const line of ['backup diff a', 'backup schedule diff --name a', 'put backup diff --name a'])
    assert.is(rewritten(line), line)
})

test('a folder called diff is backed up', () =>
  inScope(async ({ folder, node, url }) => {
    await mkdir(join(folder, 'diff'))
    await writeFile(join(folder, 'diff', 'a'), 'text')
    const env = { CAIRN_HOME: node.home, CAIRN_NODE: url, CAIRN_TOKEN: node.token }
    const { exit, stderr } = await cairn(['backup', 'diff', '--name', 'b'], { env, cwd: folder })
    assert.is(exit, 0, stderr)
    assert.is(await (await node.client.get('b/a')).text(), 'text')
  }))

test.run()
