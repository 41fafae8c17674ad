// limit: 120 s
// beside others
/**
 * Runs the IPFS blockstore conformance suite against Cairn's store, from a separately installed workspace.
 */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { finished } from '../support/installed.ts'

const WORKSPACE = fileURLToPath(new URL('blockstore', import.meta.url))
const MOCHA = join(WORKSPACE, 'node_modules/mocha/bin/mocha.js')

const blockstore = suite('interface-blockstore-tests')

/** Returns false if there is neither a network nor a cached copy. */
function install(): boolean {
  if (existsSync(MOCHA)) return true
  try {
    const args = ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline']
    execFileSync('npm', args, { cwd: WORKSPACE, stdio: ['ignore', 'ignore', 'pipe'] })
    return true
  } catch (error) {
    console.log(`SKIPPED: the public blockstore suite can't be installed: ${(error as Error).message}`)
    return false
  }
}

blockstore('passes on a disk', async () => {
  if (!install()) return
  // The limit of this file ends a hang. Mocha's own, 2 s for each test, would fail on a busy machine.
  const args = [...process.execArgv, MOCHA, '--reporter', 'dot', '--timeout', '0', 'run.mjs']
  const { code, stdout, stderr } = await finished(process.execPath, args, { cwd: WORKSPACE })
  assert.is(code, 0, stdout + stderr)
  assert.match(stdout, /18 passing/)
  assert.not.match(stdout, /failing/)
})

blockstore.run()
