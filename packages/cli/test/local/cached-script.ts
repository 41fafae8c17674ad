import { execFile } from 'node:child_process'
import { mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const MODULE = new URL('../../src/local/cached-script.ts', import.meta.url).href

/** A script that prints a word. Each run is a process, because the cache is saved at the exit. */
function scriptIn(folder: string, cacheFolder = join(folder, 'cache')) {
  const path = join(folder, 'script.js')
  const cache = { prefix: join(cacheFolder, 'code'), command: 'put', trainingRuns: 2 }
  const program = `import { runScript } from '${MODULE}'
    runScript({ url: '${pathToFileURL(path)}' }, ${JSON.stringify(cache)})`
  return {
    write: (word: string) => writeFile(path, `(function () { (() => console.log('${word}'))() })`),
    run: async () => (await promisify(execFile)(process.execPath, ['-e', program])).stdout.trim(),
    caches: async () =>
      (await readdir(cacheFolder))
        .filter((name) => !name.includes('.'))
        .map((name) => join(cacheFolder, name))
  }
}

test('a script of the same length does not run the code of its predecessor', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'script-'))
  const script = scriptIn(folder.path)
  await script.write('old')
  assert.is(await script.run(), 'old')
  await script.write('new')
  assert.is(await script.run(), 'new')
  assert.is((await script.caches()).length, 2)
})

test('a damaged cache is not run, and is replaced', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'script-'))
  const script = scriptIn(folder.path)
  await script.write('right')
  await script.run()
  const [cache = ''] = await script.caches()
  const bytes = await readFile(cache)
  bytes.write('wrong', bytes.indexOf('right'))
  for (const damaged of [bytes, bytes.subarray(0, 2)]) {
    await writeFile(cache, damaged)
    assert.is(await script.run(), 'right')
    assert.ok((await readFile(cache)).includes('right'))
  }
})

test('a script runs although its cache cannot be written', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'script-'))
  const script = scriptIn(folder.path, join(folder.path, 'script.js', 'below a file'))
  await script.write('done')
  assert.is(await script.run(), 'done')
})

test.run()
