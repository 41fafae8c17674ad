/** The packed libraries in an application on Helia: CIDs pass both ways, and `examples/helia` fails over. */
// limit: 600 s
// beside others
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { cairnBlockstore } from '@cairn/client/blockstore'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'
import { envOf, finished } from '../support/installed.ts'
import { clientOf, type Node, signal, withNodes } from '../support/nodes.ts'
import { packOnce } from '../support/packed.ts'

const test = suite('an application on Helia')
const folder = mkdtempSync(join(tmpdir(), 'cairn-helia-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
const inApplication = { cwd: folder, env: envOf(folder) }

const { store, client } = await packOnce(folder)
for (const source of ['test/fixtures/helia', 'examples/helia'])
  cpSync(join(ROOT, source), folder, { recursive: true })
const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--no-update-notifier', '--prefer-offline']
const installed = await finished('npm', ['install', store.tarball, client.tarball, ...flags], { cwd: folder })
assert.is(installed.code, 0, installed.stderr)

const BOTH_WAYS = (name: string) => `
  import assert from 'node:assert/strict'
  import { unixfs } from '@helia/unixfs'
  import { createClient } from '${name}'
  import { cairnBlockstore } from '${name}/blockstore'
  import { createNode, serveNode } from 'cairn-store'
  import { CID } from 'multiformats/cid'

  const node = await createNode({ home: ':memory:' })
  const server = await serveNode(node, { onStop() {} })
  const client = createClient({ url: server.url, token: node.token })
  const files = unixfs({ blockstore: cairnBlockstore(client, 'blocks') })
  const entries = [{ path: 'a.txt', content: Buffer.from('a') }]
  const added = (await Array.fromAsync(files.addAll(entries, { wrapWithDirectory: true }))).at(-1).cid
  const [{ cid }] = await client.ls(added)
  assert.deepEqual(cid, CID.parse(cid.toString()))
  assert.equal(Buffer.concat(await Array.fromAsync(files.cat(cid))).toString(), 'a')
  await server.close()
  await node.stop()
  console.log('done')`

for (const name of ['cairn-client', 'cairn-store']) {
  test(`Helia and ${name} accept each other's CIDs`, async () => {
    writeFileSync(join(folder, 'both-ways.js'), BOTH_WAYS(name))
    const { stdout, stderr } = await finished(process.execPath, ['both-ways.js'], inApplication)
    assert.is(stdout, 'done\n', stderr)
  })
}

test('the example type-checks', async () => {
  const options = ['--ignoreConfig', '--noEmit', '--checkJs', '--strict', '--skipLibCheck']
  const forNode = [
    '--module',
    'nodenext',
    '--types',
    'node',
    '--typeRoots',
    join(ROOT, 'node_modules/@types')
  ]
  const tsc = join(ROOT, 'node_modules/.bin/tsc')
  const { code, stdout } = await finished(tsc, [...options, ...forNode, 'main.js'], { cwd: folder })
  assert.is(code, 0, stdout)
})

test(
  'the example goes on writing while the node of its only URL is frozen',
  withNodes(async (world) => {
    const [first, ...others] = (await world.network(3)) as [Node, ...Node[]]
    const { token } = await clientOf([first]).admin.tokens.add({ may: ['read:journal', 'name:journal'] })
    const env = { ...inApplication.env, CAIRN_URL: first.url, CAIRN_TOKEN: token }
    const child = spawn(process.execPath, ['main.js'], {
      cwd: folder,
      env,
      stdio: ['pipe', 'pipe', 'inherit']
    })
    const exited = once(child, 'exit')
    const output = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
    const written = new Map<string, CID>()
    const write = async (entry: string): Promise<void> => {
      child.stdin.write(`${entry}\n`)
      const { done, value } = await output.next()
      assert.not(done, `the example ended at "${entry}"`)
      written.set(entry, CID.parse(`${value}`))
    }
    try {
      for (const entry of ['first', 'second']) await write(entry)
      signal([first], 'SIGSTOP')
      for (const entry of ['third', 'fourth', 'fifth']) await write(entry)
      child.stdin.end()
      assert.equal(await exited, [0, null])
    } finally {
      child.kill()
      await exited
    }
    const journal = cairnBlockstore(clientOf(others), 'journal')
    for (const [entry, cid] of written)
      assert.is(`${Buffer.concat(await Array.fromAsync(journal.get(cid)))}`, entry)
  })
)

test.run()
