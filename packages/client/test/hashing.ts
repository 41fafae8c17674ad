// own process
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { CHUNK_BYTES, cidOf, fileBlocks, type WriteOptions } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import * as inBrowsers from '../src/nodes/hashing.web.ts'

const hashing = suite('hashing')

/** Enough blocks to exceed the inline hashing limit. */
const GOOD = 20
const TESTED = JSON.stringify(new URL('../src/nodes/hashing.node.ts', import.meta.url))
const PROGRAM = `
  const { cidOf } = await import('@cairn/blocks')
  const { verifySoon } = await import(${TESTED})
  const bytes = new Uint8Array(1024 * 1024).fill(7)
  const cid = cidOf(bytes)
  let asked = 0
  for (let i = 0; i < ${GOOD}; i++) if (verifySoon(cid, bytes) !== undefined) asked++
  const bad = Uint8Array.from(bytes)
  bad[5] = 8
  const code = await (async () => verifySoon(cid, bad))().then(() => 'good', (error) => error.code)
  console.log(JSON.stringify({ asked, code }))
`

hashing('without SHA instructions, workers verify blocks and detect corruption', () => {
  // disables SHA instructions; on other architectures OpenSSL ignores it
  const env = { ...process.env, OPENSSL_ia32cap: ':~0x20000000' }
  const flags = [...process.execArgv, '--input-type=module', '--eval', PROGRAM]
  const { stdout, stderr } = spawnSync(process.execPath, flags, { cwd: import.meta.dirname, env })
  assert.is(`${stderr}`, '')
  const { asked: requested, code } = JSON.parse(`${stdout}`)
  assert.is(code, 'BLOCK_CORRUPT')
  if (process.arch === 'x64') assert.ok(requested > 0, 'none went to a thread')
})

hashing('in browsers, WebCrypto gives the same leaves, and detects corruption', async () => {
  for (const length of [0, 100, 20_000, 2 * CHUNK_BYTES + 5]) {
    const source = [randomBytes(length)]
    const cidsOf = (options: WriteOptions) =>
      Array.fromAsync(fileBlocks(source, options), ({ cid }) => `${cid}`)
    assert.equal(await cidsOf({ leaves: inBrowsers.leavesOf }), await cidsOf({}))
  }
  const bytes = randomBytes(20_000)
  await inBrowsers.verifySoon(cidOf(bytes), bytes)
  const corrupt = inBrowsers.verifySoon(cidOf(bytes), randomBytes(20_000))
  assert.is(await corrupt?.catch((error) => error.code), 'BLOCK_CORRUPT')
})

hashing.run()
