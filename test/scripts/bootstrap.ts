// beside others
/** The launcher behind `npm start` and `npm test`: installation on demand, signals and exit codes. */
// limit: 180 s
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { currentBundle } from '../../scripts/cli-bundle.mjs'
import { ROOT } from '../structure/tree.ts'
import { finished } from '../support/installed.ts'

const COMMAND = join(ROOT, 'packages', 'cli', 'bin', 'cairn.mjs')

interface Exit {
  code: number | null
  stdout: string
  stderr: string
}

/** Runs `scripts/bootstrap.mjs` in `root`. `onOutput` is called on its first output. */
async function bootstrap(
  root: string,
  args: string[],
  options: {
    path?: string
    flags?: string[]
    onOutput?: (kill: (signal: NodeJS.Signals) => void) => void
  } = {}
): Promise<Exit> {
  const env = { ...process.env, PATH: options.path ?? process.env.PATH }
  const child = spawn(
    process.execPath,
    [...(options.flags ?? []), join(root, 'scripts', 'bootstrap.mjs'), ...args],
    { env }
  )
  const finished: Exit = { code: null, stdout: '', stderr: '' }
  child.stdout.once('data', () => options.onOutput?.((signal) => child.kill(signal)))
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    finished.stdout += text
  })
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    finished.stderr += text
  })
  const [code] = (await once(child, 'close')) as [number | null]
  return { ...finished, code }
}

/** A temporary clone with a lockfile, an entry script and, optionally, a shell script that fakes `npx`. */
async function inClone(npx: string | undefined, use: (root: string, bin: string) => Promise<void>) {
  const root = mkdtempSync(join(tmpdir(), 'clone-'))
  for (const name of ['scripts', 'bin']) mkdirSync(join(root, name))
  for (const name of [
    'bootstrap.mjs',
    'cli-bundle.mjs',
    'runtimes.mjs',
    'caching-loader.mjs',
    'exit-with-parent.mjs'
  ]) {
    copyFileSync(join(ROOT, 'scripts', name), join(root, 'scripts', name))
  }
  copyFileSync(join(ROOT, 'test', 'fixtures', 'entry.ts'), join(root, 'scripts', 'entry.ts'))
  copyFileSync(join(ROOT, 'package.json'), join(root, 'package.json'))
  writeFileSync(join(root, 'pnpm-lock.yaml'), 'lockfileVersion: 9\n')
  if (npx !== undefined) {
    writeFileSync(join(root, 'bin', 'npx'), `#!/bin/sh\n${npx}\n`)
    chmodSync(join(root, 'bin', 'npx'), 0o755)
    writeFileSync(join(root, 'bin', 'npm'), '#!/bin/sh\n', { mode: 0o755 }) // answers the registry check
  }
  try {
    await use(root, join(root, 'bin'))
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}

const starts = suite('bootstrap')

starts('arguments, the condition and the exit code pass through', async () => {
  const { code, stdout, stderr } = await bootstrap(ROOT, ['test/fixtures/entry.ts', 'a', '--b'])
  const { args, flags } = JSON.parse(stdout)
  assert.equal(args, ['a', '--b'], stderr)
  assert.is(flags.at(-1), '--conditions=cairn-src')
  assert.is(code, 3)
})

starts('SIGTERM is forwarded to the script, and its exit code is returned', async () => {
  const { code } = await bootstrap(ROOT, ['test/fixtures/entry.ts', 'wait'], {
    onOutput: (kill) => kill('SIGTERM')
  })
  assert.is(code, 7)
})

starts('SIGKILL, which cannot be forwarded, also stops the script', async () => {
  // `close` fires once no process has the script's output open.
  const { code } = await bootstrap(ROOT, ['test/fixtures/entry.ts', 'wait'], {
    onOutput: (kill) => kill('SIGKILL')
  })
  assert.is(code, null)
})

const COUNTS = 'resolved 3, reused 1, downloaded 2, added 3'
const INSTALL = 'mkdir -p node_modules/.pnpm; cp pnpm-lock.yaml node_modules/.pnpm/lock.yaml'

starts('missing dependencies are installed without writing to stdout', () =>
  inClone(`echo "$*" >asked; echo "warning"; echo "Progress: ${COUNTS}"; ${INSTALL}`, async (root, bin) => {
    const path = [bin, process.env.PATH].join(delimiter)
    const first = await bootstrap(root, ['scripts/entry.ts'], { path })
    const requested = readFileSync(join(root, 'asked'), 'utf8')
    assert.match(requested, /^--yes pnpm@\d+\.\d+\.\d+ install --frozen-lockfile/)
    assert.match(first.stderr, new RegExp(`^installing .*\n  packages: ${COUNTS}\n$`), 'its progress alone')
    assert.equal(JSON.parse(first.stdout).args, [])
    assert.is(first.code, 3)
    const second = await bootstrap(root, ['scripts/entry.ts'], { path })
    assert.is(second.stderr, '', 'installed again')
    writeFileSync(join(root, 'pnpm-lock.yaml'), 'lockfileVersion: 9\n# changed\n')
    const third = await bootstrap(root, ['scripts/entry.ts'], { path })
    assert.match(third.stderr, /^installing /)
  })
)

starts(
  'every script gets the pinned Node, also as `node` on its PATH, or else a recent one of its user',
  () =>
    inClone(INSTALL, async (root, bin) => {
      const path = [bin, process.env.PATH].join(delimiter)
      const install = (script: string): void => {
        const directory = join(
          root,
          'test/node26/node_modules',
          `node-${process.platform}-${process.arch}`,
          'bin'
        )
        mkdirSync(directory, { recursive: true })
        writeFileSync(join(directory, 'node'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
      }
      const runtimeOf = async (entry: string) => (await bootstrap(root, [entry], { path })).stdout.trim()
      install('echo pinned; [ "$1" = --version ] || node --version')
      for (const entry of ['demo', 'test', 'bench', 'simulate-nodes'])
        assert.is(await runtimeOf(`scripts/${entry}.ts`), 'pinned\npinned', entry)
      install('exit 127') // as the loader exits when libatomic is missing
      assert.equal(JSON.parse(await runtimeOf('scripts/entry.ts')).args, [])
      const older =
        "data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '20.19.0' })"
      const { code, stderr } = await bootstrap(root, ['scripts/entry.ts'], {
        path,
        flags: ['--import', older]
      })
      assert.is(code, 1)
      assert.match(stderr, /the pinned Node does not start .*\nhint: .*libatomic/)
    })
)

starts('a failed install says what to do, and the script does not run', () =>
  inClone('echo "no such registry"; exit 1', async (root, bin) => {
    const path = [bin, process.env.PATH].join(delimiter)
    const { code, stdout, stderr } = await bootstrap(root, ['scripts/entry.ts'], { path })
    assert.is(code, 1)
    assert.is(stdout, '')
    assert.match(stderr, /no such registry\nerror: the install failed with exit code 1\nhint: .*network/)
  })
)

starts('without a registry, the install uses only the caches, and its failure names the cause', () =>
  inClone('echo "$*"; exit 1', async (root, bin) => {
    writeFileSync(join(bin, 'npm'), '#!/bin/sh\nexit 1\n')
    const { code, stderr } = await bootstrap(root, ['scripts/entry.ts'], { path: bin })
    assert.is(code, 1)
    assert.match(stderr, /^--offline .* install .* --offline\nerror: npm's registry does not answer$/m)
  })
)

starts('without npm, the error says to install it', () =>
  inClone(undefined, async (root, bin) => {
    const { code, stderr } = await bootstrap(root, ['scripts/entry.ts'], { path: bin })
    assert.is(code, 1)
    assert.match(stderr, /hint: install npm/)
  })
)

starts('the CLI also installs dependencies in a fresh clone', () =>
  inClone(INSTALL, async (root, bin) => {
    const cli = join(root, 'packages', 'cli')
    for (const name of ['bin', 'src']) mkdirSync(join(cli, name), { recursive: true })
    copyFileSync(COMMAND, join(cli, 'bin', 'cairn.mjs'))
    copyFileSync(join(root, 'scripts', 'entry.ts'), join(cli, 'src', 'main.ts'))
    const env = { ...process.env, PATH: [bin, process.env.PATH].join(delimiter) }
    const { code, stdout, stderr } = await finished(
      process.execPath,
      [join(cli, 'bin', 'cairn.mjs'), 'status'],
      {
        cwd: root,
        env
      }
    )
    assert.match(stderr, /^installing dependencies from pnpm-lock.yaml/)
    assert.equal(JSON.parse(stdout).args, ['status'])
    assert.is(code, 3)
  })
)

starts('`npx cairn` in the clone runs its own CLI without scanning the packages', async () => {
  const options = { cwd: ROOT, env: { ...process.env, npm_config_update_notifier: 'false' } }
  const { stdout, stderr } = await finished('npm', ['query', '*'], options)
  const found = JSON.parse(stdout) as { name: string; bin?: Record<string, string> }[]
  assert.equal(
    found.map(({ name, bin }) => [name, Object.keys(bin ?? {})]),
    [['cairn-store', ['cairn']]],
    stderr
  )
})

starts('the CLI in a clone runs a bundle of the current sources and returns its exit code', async () => {
  const child = spawn(process.execPath, [COMMAND, 'no-such-command'], { stdio: 'ignore' })
  const [code] = (await once(child, 'close')) as [number | null]
  assert.is(code, 2, 'a wrong command is a usage error')
  assert.ok(currentBundle() !== undefined, 'it was made in one piece')
})

starts.run()
