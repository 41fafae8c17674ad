/** The single executable on a machine without Node or npm and, as root, in the image's file system. */
// limit: 240 s
// beside others
import { execFile } from 'node:child_process'
import {
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { PREINSTALLED } from '../../scripts/pack/empty-system.ts'
import { ROOT } from '../structure/tree.ts'
import { finished, whileNodeRuns } from '../support/installed.ts'

const run = promisify(execFile)
const executable = suite('executable')

async function build(...flags: string[]): Promise<string> {
  const script = join(ROOT, 'scripts', 'executable.ts')
  return (await run(process.execPath, [...process.execArgv, script, ...flags])).stdout.trim()
}

executable('the executable works as node and CLI without Node installed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'executable-'))
  try {
    const command = join(folder, 'box') // users may rename it
    copyFileSync(await build('--out', folder), command)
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
    assert.match((await finished(command, ['version'], position)).stdout, /^cairn \d.*node 26\./)
    await inImage(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

/**
 * Runs a command in the file system `$1` as an engine does for `--read-only --tmpfs /tmp`. The folder `$2` is
 * the volume, and `$3` the user, who has no passwd entry.
 */
const CONTAINER = `root=$1 volume=$2 user=$3; shift 3
mount --bind "$root" "$root"
mount -o remount,bind,ro "$root"
mount -t tmpfs -o noexec tmpfs "$root/tmp"
mount -t proc proc "$root/proc"
mount --bind "$volume" "$root/data"
exec chroot --userspec="$user" "$root" /cairn "$@"`

async function inImage(folder: string): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    console.log('SKIPPED: only root on Linux can start it in a system of its own')
    return
  }
  const [root, volume, script] = [join(folder, 'root'), join(folder, 'volume'), join(folder, 'container')]
  await build('--root', root)
  assert.not.ok(existsSync(join(root, 'bin')))
  for (const path of [join(root, 'proc'), volume]) mkdirSync(path)
  chownSync(volume, 1234, 1234)
  writeFileSync(join(volume, 'hello.log'), 'hello\n')
  const enter = `unshare --mount sh -ec "$CONTAINER" sh "${root}" "${volume}" 1234:1234 "$@"`
  writeFileSync(script, `#!/bin/sh\nexec ${enter}\n`, { mode: 0o755 })
  const env = { CONTAINER, PATH: '/usr/sbin:/sbin:/usr/bin:/bin' }
  const position = { cwd: folder, env: { ...env, CAIRN_HOME: '/data', HOME: '/tmp' } }
  const cairn = (...args: string[]) => finished(script, args, position)

  assert.match((await finished(script, ['version'], { cwd: folder, env })).stderr, 'give a data directory')
  await whileNodeRuns(script, position, async () => {
    const [put, ready] = await Promise.all([cairn('put', '/data/hello.log'), cairn('status', '--ready')])
    assert.match(put.stdout, /^bafk/, put.stderr)
    assert.is(ready.stdout, 'READY\n', ready.stderr)
  })

  // A missing library would not fail a command: BLAKE3 falls back to JavaScript.
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' })
  const loader = paths.find((path) => basename(path).startsWith('ld-linux')) as string
  const addons = paths.filter((path) => path.endsWith('.node'))
  assert.equal(addons.map((path) => basename(path)).sort(), ['blake3.node', 'level.node'])
  for (const addon of addons) await run('chroot', [root, `/${loader}`, '--list', `/${addon}`], { env })
  assert.ok(paths.some((path) => basename(path) === 'libnss_dns.so.2'))
  assert.match((await cairn('version')).stdout, /node 26\./)

  // Outside the image, the files are unpacked into the cache.
  rmSync(join(root, PREINSTALLED), { recursive: true })
  assert.match((await cairn('start')).stderr, /mounted noexec.*CAIRN_CACHE/)
}

executable.run()
