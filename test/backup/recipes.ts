/**
 * The recipes of the manual, as it prints them: a node's scheduler runs each, and the test restores it.
 * The system's folders are replaced by temporary ones, and `pg_dump` by a script that prints a dump.
 */
// limit: 300 s
// beside others
import { execFileSync } from 'node:child_process'
import { chmod, chown, link, mkdir, readdir, readFile, stat, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readRecord, writeRecord } from '../../packages/backup/test/support/internals.ts'
import { eventually, SLOW_POLL_MS } from '../support/eventually.ts'
import { cairn, withNodes } from '../support/nodes.ts'
import { stepsOf } from '../support/pages.ts'

const RUNS_MS = 240_000
const DAY_MS = 86_400_000
const DUMP = 'CREATE TABLE orders (id int);\n'
const CACHE_TAG = 'Signature: 8a477f597d28d172789f06886806bc55'
const FILES = {
  'user/letter.txt': 'letter',
  'user/.ssh/config': 'Host *',
  'user/.cache/thumbnail': 'excluded',
  'user/.local/share/Trash/old': 'excluded',
  'user/project/.cache/notes': 'only the top one is excluded',
  'user/project/target/CACHEDIR.TAG': CACHE_TAG,
  'user/project/target/program': 'excluded',
  'etc/hosts': 'localhost',
  'root/.profile': 'profile',
  'var/lib/helper': 'helper',
  'var/cache/CACHEDIR.TAG': CACHE_TAG,
  'var/cache/package': 'excluded',
  pg_dump: `#!/bin/sh\n[ "$*" = shop ] && printf '${DUMP}'\n`
}

/** The arguments of each command under the heading, as a shell passes them. */
async function recipesIn(folder: string): Promise<{ text: string; commands: string[][] }> {
  const page = await readFile(new URL('../../docs/use/backup.md', import.meta.url), 'utf8')
  const text = /^#+ Recipes$.*?^(```sh$.*?^```)$/ms.exec(page)?.[1] ?? ''
  const lines = stepsOf(text).flatMap((step) =>
    step.type === 'command' && step.command[0] !== '#' ? step.command : []
  )
  const commands = lines.map((line) => {
    const local = line.replace(/ \/(?:usr\/bin\/)?(etc|root|var|pg_dump)(?= )/g, ` ${folder}/$1`)
    const env = { HOME: join(folder, 'user') }
    return execFileSync('/bin/sh', ['-c', `printf '%s\\n' ${local}`], { env, encoding: 'utf8' })
      .split('\n')
      .slice(1, -1)
  })
  return { text, commands }
}

async function filesBelow(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const paths = entries.filter((entry) => !entry.isDirectory()).map((one) => join(one.parentPath, one.name))
  return paths.map((path) => path.slice(folder.length + 1)).sort()
}

test(
  'the recipes for a home folder, a server and PostgreSQL save what a restore needs',
  withNodes(async (world) => {
    const at = (path: string): string => join(world.folder, path)
    for (const [path, text] of Object.entries(FILES)) {
      await mkdir(dirname(at(path)), { recursive: true })
      await writeFile(at(path), text)
    }
    await chmod(at('pg_dump'), 0o755)
    await link(at('etc/hosts'), at('var/lib/hosts'))
    await symlink('hosts', at('etc/alias'))
    if (process.getuid?.() === 0) await chown(at('var/lib/helper'), 12, 34)
    await chmod(at('var/lib/helper'), 0o4750)
    // The data directory is inside the home folder, as by default.
    const { home } = await world.start('user/.cairn', { flags: ['--replicas', '1'] })
    const run = async (...args: string[]): Promise<string> => {
      const { exit, stdout, stderr } = await cairn(['--home', home, ...args])
      assert.is(exit, 0, stderr)
      return stdout
    }

    const { text, commands } = await recipesIn(world.folder)
    const names = commands.map((args) => args[args.indexOf('--name') + 1] as string)
    assert.equal(names, ['home', 'server', 'shop'])
    for (const args of commands) await run(...args)
    for (const name of names) {
      // The node catches up on a time of day that it has missed.
      const schedule = await readRecord(home, 'schedule', name)
      if (schedule?.at !== undefined)
        await writeRecord(home, 'schedule', { ...schedule, createdMs: schedule.createdMs - DAY_MS })
    }
    for (const name of names) {
      const runs = await eventually(
        `${name} has run`,
        RUNS_MS,
        () => readRecord(home, 'runs', name),
        SLOW_POLL_MS
      )
      assert.is(runs.error, undefined)
    }

    await run('restore', 'home', '--target', at('home-again'))
    assert.equal(await filesBelow(at('home-again')), [
      '.ssh/config',
      'letter.txt',
      'project/.cache/notes',
      'project/target/CACHEDIR.TAG'
    ])

    const flags = /Restore it with (--.*)/.exec(text)?.[1]?.split(' ') ?? []
    await run('restore', 'server', '--target', at('server-again'), ...flags)
    const files = [
      'etc/alias',
      'etc/hosts',
      'root/.profile',
      'var/cache/CACHEDIR.TAG',
      'var/lib/helper',
      'var/lib/hosts'
    ]
    assert.equal(await filesBelow(at('server-again')), ['.cairn-metadata.json', ...files])
    const fieldsOf = async (path: string) => {
      const { mode, uid, gid, nlink } = await stat(at(path))
      return { mode, uid, gid, nlink, text: await readFile(at(path), 'utf8') }
    }
    for (const path of files) assert.equal(await fieldsOf(`server-again/${path}`), await fieldsOf(path), path)

    assert.match(text, 'cairn cat shop | psql shop')
    assert.is(await run('cat', 'shop'), DUMP)
  })
)

test.run()
