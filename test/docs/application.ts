/** Runs every program in the manual's application guide from an empty directory, in Node and in Chromium. */
// limit: 480 s
// beside others
import { execFile } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import { basename, join, relative } from 'node:path'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { serveNode } from '@cairn/gateway'
import { build } from 'esbuild'
import { type Browser, chromium, type Page } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loneNode } from '../../packages/gateway/test/support/lone.ts'
import { listening } from '../client/support/listening.ts'
import { textOf } from '../structure/tree.ts'
import { browserHere } from '../support/browser.ts'
import { eventually } from '../support/eventually.ts'
import {
  mustRunAsShown,
  nodeRunsOf,
  programsOf,
  readmeProgramOf,
  typeErrorsOf,
  withPrograms
} from './installed-programs.ts'

const application = suite('application')
const PAGE = textOf('docs/use/library.md')
/** Size limit of the code that a web page loads before its first call, gzipped. */
const LOADED_BYTES_MAX = 75_000
const MIB = 1024 * 1024

const inFolder = (work: (folder: string) => Promise<void>) => withPrograms(programsOf(PAGE), work)

application('the programs type-check, and those for Node print the output shown in the guide', () =>
  inFolder(async (folder) => {
    assert.equal(await typeErrorsOf(folder, programsOf(PAGE)), [])
    const runs = nodeRunsOf(PAGE)
    assert.is(runs.length, 11)
    await mustRunAsShown(folder, runs)
  })
)

application('the programs of the READMEs run outside a clone', () => {
  const programs = programsOf(textOf('README.md'))
  for (const name of ['cli', 'client'])
    programs.set(`${name}.mjs`, readmeProgramOf(textOf(`packages/${name}/README.md`)))
  assert.is(programs.size, 3)
  const runs = [...programs.keys()].map((file) => ({ file, shown: 'hello' }))
  return withPrograms(programs, (folder) => mustRunAsShown(folder, runs))
})

application('an unsupported Node version gets a clear error', () =>
  inFolder(async (folder) => {
    const older = "data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '20.1.0' })"
    const run = promisify(execFile)(process.execPath, ['--import', older, 'first.mjs'], { cwd: folder })
    const failed = await run.then(
      () => undefined,
      (error: { stderr: string }) => error
    )
    assert.match(
      failed?.stderr ?? '',
      /^Error: cairn-store needs Node 26\.1 or newer, and this is 20\.1\.0$/m
    )
  })
)

application('the initial browser bundle is small', () =>
  inFolder(async (folder) => {
    const { outputFiles, metafile } = await build({
      stdin: { contents: "export { createClient } from 'cairn-client'", resolveDir: folder },
      bundle: true,
      splitting: true,
      minify: true,
      format: 'esm',
      write: false,
      metafile: true,
      absWorkingDir: folder,
      outdir: 'public'
    })
    const first = new Set(['public/stdin.js'])
    for (const file of first)
      for (const { kind, path } of metafile.outputs[file]?.imports ?? [])
        if (kind === 'import-statement') first.add(path)
    const loaded = outputFiles.filter(({ path }) => first.has(relative(folder, path)))
    const bytes = loaded.reduce((sum, file) => sum + gzipSync(file.contents, { level: 9 }).length, 0)
    assert.is(loaded.length, first.size)
    assert.ok(bytes > 20_000 && bytes < LOADED_BYTES_MAX, `${bytes} bytes`)
  })
)

/** Serves the site that the guide describes: its three bundles and the node's address. */
function siteOf(files: ReadonlyMap<string, string | Uint8Array>): Server {
  return createServer((req, res) => {
    const name = (req.url ?? '/').slice(1) || 'index.html'
    const file = files.get(name)
    const type = name.endsWith('.js')
      ? 'text/javascript'
      : name.endsWith('.json')
        ? 'application/json'
        : 'text/html'
    res.writeHead(file === undefined ? 404 : 200, { 'content-type': type })
    res.end(file)
  })
}

async function bundles(folder: string): Promise<[string, Uint8Array][]> {
  const bundled = async (names: readonly string[], splitting: boolean) => {
    const { outputFiles } = await build({
      entryPoints: names.map((name) => join(folder, name)),
      outdir: join(folder, 'public'),
      bundle: true,
      minify: true,
      format: 'esm',
      write: false,
      splitting
    })
    return outputFiles.map(({ path, contents }): [string, Uint8Array] => [basename(path), contents])
  }
  return [
    ...(await bundled(['page.js', 'worker.js'], true)),
    ...(await bundled(['service-worker.js'], false))
  ]
}

async function reported(page: Page, pattern: RegExp): Promise<string> {
  const output = () => page.evaluate(() => document.querySelector('output')?.value ?? '')
  return await eventually(`the page says ${pattern}`, 120_000, async () => {
    const text = await output()
    return pattern.test(text) ? text : undefined
  })
}

application(
  'a page uploads in a worker, resumes after a reload, and reads through a service worker',
  async () => {
    const executablePath = browserHere()
    if (executablePath === undefined) return console.log('SKIPPED: there is no chromium')
    await inFolder(async (folder) => {
      const files = new Map<string, string | Uint8Array>(await bundles(folder))
      files.set(
        'index.html',
        '<!doctype html><input type="file"><output></output><script src="/page.js"></script>'
      )
      const site = await listening(siteOf(files))
      const node = loneNode()
      const serving = await serveNode(node, { onStop: () => {}, origins: [site.url] })
      files.set('node.json', JSON.stringify({ url: serving.url, token: node.token }))
      let browser: Browser | undefined
      try {
        const size = Number(process.env.CAIRN_UPLOAD_MIB ?? 48)
        const path = join(folder, 'large')
        await mkdir(join(folder, 'public'), { recursive: true })
        await writeFile(path, largeFile(size))
        browser = await chromium.launch({ executablePath })
        const page = await browser.newPage()
        await page.goto(site.url)
        await page.setInputFiles('input', path)
        await eventually('a third has arrived', 120_000, async () => node.blocks.size > size / 3 || undefined)
        await page.reload()
        const before = node.blocks.size
        node.calls.length = 0
        await page.setInputFiles('input', path)
        const cid = await reported(page, /^baf/)
        const sent = node.calls.filter((call) => call.startsWith('put')).map((call) => Number(call.slice(4)))
        const blocks = sent.reduce((sum, count) => sum + count, 0)
        assert.ok(blocks <= size + 1 - before + 1, `${blocks} of ${size} were sent, and ${before} were there`)
        await page.evaluate(() => navigator.serviceWorker.ready)
        const read = await page.evaluate(async (cid) => {
          const answer = await fetch(`/cairn/${cid}`)
          const digest = await crypto.subtle.digest('SHA-256', await answer.arrayBuffer())
          return [answer.headers.get('content-length'), ...new Uint8Array(digest).slice(0, 4)]
        }, cid)
        const digest = await crypto.subtle.digest('SHA-256', await readFile(path))
        assert.equal(read, [String(size * MIB), ...new Uint8Array(digest).slice(0, 4)])
      } finally {
        await browser?.close()
        await serving.close()
        await site.close()
      }
    })
  }
)

/** A file in which every MiB is different. */
function largeFile(mebibytes: number): Buffer {
  const bytes = Buffer.alloc(mebibytes * MIB, 'application')
  for (let i = 0; i < mebibytes; i++) bytes.writeUInt32LE(i, i * MIB)
  return bytes
}

application.run()
