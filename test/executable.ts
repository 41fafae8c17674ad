/** The single executable on a machine without Node or npm and, when run as root, in a minimal file system. */
// limit: 240 s
// beside others
import { execFile } from 'node:child_process'
import { copyFileSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { layRoot } from '../scripts/pack/empty-system.ts'
import { ROOT } from './structure/tree.ts'
import { finished, whileNodeRuns } from './support/installed.ts'

const run = promisify(execFile)
const executable = suite('executable')

executable('the executable works as node and CLI without Node installed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'executable-'))
  try {
    const build = [...process.execArgv, join(ROOT, 'scripts', 'executable.ts'), '--out', folder]
    const { stdout } = await run(process.execPath, build)
    const command = join(folder, 'box') // users may rename it
    copyFileSync(stdout.trim(), command)
    const position = { cwd: folder, env: { HOME: folder, PATH: join(folder, 'nothing') } }
    writeFileSync(join(folder, 'hello.txt'), 'hello\n')

    await whileNodeRuns(command, position, async () => {
      for (const [args, shown] of [
        [['put', 'hello.txt', '--name', 'greeting'], /^bafk/],
        [['sums', 'greeting'], /^5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03/],
        [['status'], /^HEALTHY/]
      ] as const) {
        const { code, stdout, stderr } = await finished(command, args, position)
        assert.is(code, 0, `${args.join(' ')}: ${stderr}`)
        assert.match(stdout, shown)
      }
    })
    const [unpacked = ''] = readdirSync(join(folder, '.cache', 'cairn')).filter((name) => name !== 'compiled')
    rmSync(join(folder, '.cache', 'cairn', unpacked, 'dist'), { recursive: true }) // as cache cleaners do
    assert.match((await finished(command, ['version'], position)).stdout, /^cairn \d/)
    await inEmptySystem(folder, command)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

/** Runs the executable as root, and as a container user that has no passwd entry. */
async function inEmptySystem(folder: string, command: string): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    console.log('SKIPPED: only root on Linux can start it in a system of its own')
    return
  }
  const root = join(folder, 'root')
  layRoot(command, root)
  assert.not.ok(existsSync(join(root, 'bin')))
  const inside = (user: string, env: Record<string, string>) =>
    finished('chroot', [`--userspec=${user}`, root, '/cairn', 'version'], {
      cwd: folder,
      env: { ...env, PATH: '/usr/sbin:/sbin:/usr/bin' }
    })
  assert.match((await inside('0:0', { HOME: '/data' })).stdout, /^cairn \d/)
  assert.match((await inside('1000:1000', { CAIRN_HOME: '/tmp/home' })).stdout, /^cairn \d/)
  assert.match((await inside('1000:1000', {})).stderr, 'give a data directory')
}

executable.run()
