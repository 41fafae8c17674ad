// limit: 120 s
/** The simulator's CLI: its output and exit code. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const MAIN = fileURLToPath(new URL('../src/main.ts', import.meta.url))

async function simulate(trace: string, ...args: string[]): Promise<{ exit: number; stdout: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-simulate-'))
  try {
    const file = join(folder, 'churn.csv')
    await writeFile(file, trace)
    const command = [...process.execArgv, MAIN, '--trace', file, '--threads', '1', ...args]
    return await new Promise((resolve) => {
      execFile(process.execPath, command, (error, stdout) => {
        resolve({ exit: error === null ? 0 : Number(error.code), stdout })
      })
    })
  } finally {
    await rm(folder, { recursive: true })
  }
}

/** Five nodes. One restarts, and an hour later all disks are lost at once. */
const FATAL = ['60,0,down', '90,0,up', ...[0, 1, 2, 3, 4].map((node) => `3600,${node},lost`)].join('\n')

const main = suite('simulate')

main('reports data loss in a trace and exits with 1', async () => {
  const { exit, stdout } = await simulate(FATAL)
  assert.match(stdout, '200 acknowledged, 200 lost')
  assert.match(stdout, '1 with losses')
  assert.is(exit, 1)
})

main('a trace truncated before the loss succeeds', async () => {
  const { exit, stdout } = await simulate(FATAL, '--days', '0.01')
  assert.match(stdout, '200 acknowledged, 0 lost')
  assert.is(exit, 0)
})

main.run()
