// beside others
import { execFileSync } from 'node:child_process'
import { copyFile, mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'

const COMMAND = 'packages/cli/src/main.ts'

const stripped = suite('type-stripping cache')

/** A clone that contains only the loader hooks. `run` executes a source there and returns its output. */
async function withClone(
  test: (folder: string, run: (text: string) => Promise<string>) => Promise<void>,
  path = 'source.ts'
) {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-stripped-'))
  try {
    await mkdir(join(folder, 'scripts'))
    const hooks = join(folder, 'scripts', 'caching-loader.mjs')
    for (const name of ['cli-bundle.mjs', 'caching-loader.mjs']) {
      await copyFile(join(ROOT, 'scripts', name), join(folder, 'scripts', name))
    }
    const source = join(folder, path)
    await mkdir(dirname(source), { recursive: true })
    await test(folder, async (text) => {
      await writeFile(source, text)
      const flags = ['--disable-warning=ExperimentalWarning', '--import', hooks]
      return execFileSync(process.execPath, [...flags, source], { encoding: 'utf8' }).trim()
    })
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

stripped('the CLI runs from its bundle until a source changes', () =>
  withClone(async (folder, run) => {
    const [own, piece] = ["console.log('source')\n", "console.log('piece')\n"]
    assert.is(await run(own), 'source', 'no piece was made')
    const made = join(folder, 'node_modules', '.cache', 'cairn', 'command')
    await mkdir(made, { recursive: true })
    await writeFile(join(made, 'package.json'), '{ "type": "module" }')
    await writeFile(join(made, 'start.js'), piece)
    const { mtimeMs, size } = await stat(join(folder, COMMAND))
    const sources = { [COMMAND]: `${mtimeMs} ${size}` }
    await writeFile(join(made, 'script.json'), JSON.stringify({ entry: 'start.js', sources }))
    const flags = [
      '--disable-warning=ExperimentalWarning',
      '--import',
      join(folder, 'scripts', 'caching-loader.mjs')
    ]
    const output = execFileSync(process.execPath, [...flags, join(folder, COMMAND)], { encoding: 'utf8' })
    assert.is(output.trim(), 'piece')
    assert.is(await run(`${own}// changed\n`), 'source')
  }, COMMAND)
)

stripped('a stripped source is reused until it changes, with one cache entry per source', () =>
  withClone(async (folder, run) => {
    const output = (what: string) => run(`const what: string = '${what}'\nconsole.log(what)\n`)
    const kept = async () => {
      const at = join(folder, 'node_modules', '.cache', 'cairn')
      const made = (await readdir(at)).filter((name) => name.endsWith('.js'))
      return Promise.all(made.map(async (name) => (await stat(join(at, name))).ino))
    }
    assert.is(await output('one'), 'one')
    const first = await kept()
    assert.is(first.length, 1)
    assert.is(await output('one'), 'one')
    assert.equal(await kept(), first, 'it was not made again')
    assert.is(await output('another'), 'another')
    assert.is((await kept()).length, 1)
  })
)

stripped.run()
