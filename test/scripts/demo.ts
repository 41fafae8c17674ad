/** `npm start -- --once`: every step passes, and nothing is left behind. */
// limit: 480 s
// beside others
// campaign
import { execFile } from 'node:child_process'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { pnpmSample, treeOf } from '../../scripts/demo/sample.ts'
import { ROOT } from '../structure/tree.ts'
import { sampleOf } from '../support/campaign.ts'

/** It takes under two minutes on two idle cores. The runner kills the file after eight. */
const LIMIT_MS = 460_000

/** Without a directory, the demonstration stores thousands of files. */
const DIRECTORY = sampleOf([join(ROOT, 'packages', 'core', 'src')], [])

const testnet = suite('npm start')

interface Exit {
  code: number
  output: string
}

function start(args: readonly string[], folder: string): Promise<Exit> {
  const script = join(ROOT, 'scripts', 'bootstrap.mjs')
  const all = [script, 'scripts/demo.ts', ...args]
  const options = { cwd: ROOT, timeout: LIMIT_MS, env: { ...process.env, TMPDIR: folder } }
  return new Promise((resolve) => {
    execFile(process.execPath, all, options, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : -1
      resolve({ code, output: stdout + stderr })
    })
  })
}

testnet('-- --once shows all six steps, exits with 0 and leaves nothing', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'testnet-'))
  try {
    const { code, output } = await start([...DIRECTORY, '--once'], folder)
    console.log(output.trimEnd())
    assert.is(code, 0, output)
    for (let step = 1; step <= 6; step++) assert.match(output, `${step}/6`, `step ${step} of 6`)
    assert.match(output, 'All steps passed')
    assert.equal(await readdir(folder), [], 'what it left in its directory')
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
})

testnet('the default data is 40 MB of installed packages', async () => {
  const sample = await pnpmSample(ROOT)
  let files = 0
  for await (const { type } of treeOf(sample)) if (type === 'file') files++
  assert.ok(sample.bytes >= 40e6, `${sample.bytes} bytes`)
  assert.is(files, sample.files)
})

testnet('an unknown argument is rejected with a usage hint', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'testnet-'))
  try {
    const { code, output } = await start(['--twice'], folder)
    assert.is(code, 1)
    assert.match(output, '--twice')
    assert.match(output, 'npm start -- [DIR] [--once]')
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
})

testnet.run()
