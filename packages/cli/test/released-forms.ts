/** Calls and command lines of 0.2.0 that later features collided with. Both forms must work. */
// limit: 180 s
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type CairnNode, createNode } from '../src/library.ts'
import { until } from '../src/local/processes.ts'
import { backupArgumentsOf, buildProgram } from '../src/program.ts'
import { cairn, inTempFolder } from './support/run.ts'
import { inScope } from './support/scope.ts'

const idsOf = (node: CairnNode): string[] => node.access.tokens.list().map(({ id }) => id)

test('node.access.tokens lists, finds and removes the tokens of the API, and follows other nodes', () =>
  inTempFolder(async (home) => {
    let node = await createNode({ home, create: { replicas: 1 } })
    let other: CairnNode | undefined
    const becomes = async (ids: string[]): Promise<void> => {
      await until(async () => `${idsOf(node)}` === `${ids}` || undefined, { limitMs: 30_000 })
      assert.equal(idsOf(node), ids)
    }
    try {
      const local = await node.access.tokens.add({ may: ['put'] })
      const first = await node.client.tokens.add({ may: ['read'] })
      const second = await node.client.tokens.add({ may: ['read'] })
      assert.equal(idsOf(node), [local.id, first.id, second.id])
      assert.equal(node.access.tokens.find(first.token)?.may, ['read'])
      assert.is((await node.credentials.listTokens()).length, 3)

      assert.ok(await node.access.tokens.remove(first.id))
      assert.is(node.access.tokens.find(first.token), undefined)
      assert.is(await node.credentials.authenticate(first.token), undefined)

      const signIn = await node.credentials.signIn(node.credentials.addSignInCode())
      await node.stop()
      node = await createNode({ home })
      await becomes([local.id, second.id])
      assert.is(node.access.tokens.find(second.token)?.id, second.id)
      assert.is(node.access.tokens.find(`${signIn}`), undefined)

      other = await createNode({ home: ':memory:', join: node.invite() })
      await other.client.tokens.rm(second.id)
      await becomes([local.id])
    } finally {
      await Promise.all([node.stop(), other?.stop()])
    }
  }))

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
