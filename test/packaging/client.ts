/**
 * The packed tarballs as npm installs them: the client's whole API on Node and in Chromium,
 * its types, and the programs in `examples/`.
 */
// limit: 400 s
// campaign
// beside others
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync
} from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createClient } from '@cairn/client'
import { serveNode } from '@cairn/gateway'
import { createNode } from '@cairn/node'
import { build } from 'esbuild'
import { chromium, type Page } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { listening } from '../client/support/listening.ts'
import { ROOT } from '../structure/tree.ts'
import { browserHere } from '../support/browser.ts'
import { sampleOf } from '../support/campaign.ts'
import { envOf, finished, installWithNpm } from '../support/installed.ts'
import { packOnce } from '../support/packed.ts'

const test = suite('packed client')
const INSTALLED_BYTES_MAX = 5_000_000
const COMPLETE = 'the tour is complete'
const folder = mkdtempSync(join(tmpdir(), 'cairn-client-'))
/** Only the client is installed in the first, both packages in the second. */
const [alone, both] = [join(folder, 'alone'), join(folder, 'both')]

interface Api {
  url: string
  token: string
}

async function install(): Promise<void> {
  const { store, client } = await packOnce(folder)
  for (const position of [alone, both]) mkdirSync(position)
  await Promise.all([
    installWithNpm(alone, client.tarball),
    installWithNpm(both, client.tarball, store.tarball)
  ])
  for (const position of [alone, both]) cpSync(join(ROOT, 'examples'), position, { recursive: true })
  const entryPoints = [join(ROOT, 'test/support/api-tour.ts')]
  await build({ entryPoints, outdir: alone, format: 'esm' })
}

process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
await install()

async function withNode(origins: string[], use: (api: Api) => Promise<void>): Promise<void> {
  const node = await createNode({ home: ':memory:' })
  const { url, close } = await serveNode(node, { onStop: () => {}, origins, hosts: ['node.test'] })
  try {
    await use({ url, token: node.token })
  } finally {
    await close()
    await node.stop()
  }
}

/** Opens a directory as a site on plain HTTP under a host name, where browsers provide no WebCrypto. */
async function withPage(site: string, use: (page: Page, api: Api) => Promise<void>): Promise<void> {
  const executablePath = browserHere()
  if (executablePath === undefined) return console.log('SKIPPED: there is no chromium')
  const server = await listening(
    createServer(({ url = '/' }, res) => {
      const path = join(site, url === '/' ? 'index.html' : url)
      if (!existsSync(path)) return void res.writeHead(404).end()
      res.writeHead(200, { 'content-type': path.endsWith('.js') ? 'text/javascript' : 'text/html' })
      res.end(readFileSync(path))
    })
  )
  const origin = server.url.replace('127.0.0.1', 'app.test')
  const browser = await chromium.launch({
    executablePath,
    args: ['--host-resolver-rules=MAP *.test 127.0.0.1']
  })
  try {
    const page = await (await browser.newContext()).newPage()
    await page.goto(origin)
    assert.is(await page.evaluate(() => isSecureContext), false)
    await withNode([origin], ({ url, token }) =>
      use(page, { url: url.replace('127.0.0.1', 'node.test'), token })
    )
  } finally {
    await browser.close()
    await server.close()
  }
}

test('the installed client is small and has no native code', () => {
  const modules = join(alone, 'node_modules')
  const paths = readdirSync(modules, { recursive: true, encoding: 'utf8' })
  const bytes = paths.reduce((sum, path) => sum + statSync(join(modules, path)).size, 0)
  assert.ok(bytes > 100_000 && bytes < INSTALLED_BYTES_MAX, `${bytes} bytes`)
  assert.equal(
    paths.filter((path) => path.endsWith('.node')),
    []
  )
})

test('an uncaught error prints its message, and not pages of bundled source', async () => {
  for (const name of ['cairn-client', 'cairn-store']) {
    const program = `import { createClient } from '${name}'; createClient({ url: 'nonsense' })`
    const { stderr } = await finished(process.execPath, ['--input-type=module', '-e', program], { cwd: both })
    assert.match(stderr, 'not the url of a node')
    assert.ok(stderr.length < 4_000, `${name} prints ${stderr.length} characters`)
  }
})

test('each package puts and gets an encrypted local folder', () =>
  withNode([], async (api) => {
    for (const name of ['cairn-client', 'cairn-store']) {
      const program = `import { createClient, newSeed } from '${name}'
        import { getPath, putPath } from '${name}/fs'
        const client = createClient({ ...${JSON.stringify(api)}, secrets: [newSeed()], encrypt: true })
        for (const _ of [1, 2]) await putPath(client, 'album', { ref: '${name}' })
        console.log((await getPath(client, '${name}', 'copy-by-${name}', { check: true })).checked)`
      const { stdout, stderr } = await finished(process.execPath, ['--input-type=module', '-e', program], {
        cwd: both
      })
      assert.is(stdout, `${readdirSync(join(both, 'album')).length}\n`, stderr)
    }
  }))

const BUILDS = [
  { name: 'Node', flags: [] },
  { name: 'Node with the browser build', flags: ['--conditions=browser'] }
]
for (const { name, flags } of sampleOf(BUILDS.slice(0, 1), BUILDS)) {
  test(`the whole API works on ${name}`, async () => {
    await withNode([], async (api) => {
      const program = `import * as cairn from 'cairn-client'; import { tour } from './api-tour.js'
        console.log(await tour(cairn, ${JSON.stringify(api)}))`
      const { stdout, stderr } = await finished(
        process.execPath,
        [...flags, '--input-type=module', '-e', program],
        {
          cwd: alone
        }
      )
      assert.is(stdout, `${COMPLETE}\n`, stderr)
    })
  })
}

for (const [name, resolveDir] of [
  ['cairn-client', alone],
  ['cairn-store', both]
] as const) {
  test(`the whole API of ${name} works in a page and in a worker, on plain HTTP`, async () => {
    const site = join(resolveDir, 'site')
    const contents = `import * as cairn from '${name}'
      import { tour } from ${JSON.stringify(join(alone, 'api-tour.js'))}
      self.tour = (api) => tour(cairn, api).catch((error) => error.stack)
      if (!self.document) self.onmessage = async ({ data }) => self.postMessage(await self.tour(data))`
    await build({
      stdin: { contents, resolveDir },
      bundle: true,
      splitting: true,
      format: 'esm',
      outdir: site
    })
    writeFileSync(join(site, 'index.html'), '<script type="module" src="stdin.js"></script>')
    await withPage(site, async (page, api) => {
      assert.is(await page.evaluate(`tour(${JSON.stringify(api)})`), COMPLETE)
    })
    if (name === 'cairn-store') return // its browser build is the same code
    await withPage(site, async (page, api) => {
      const inWorker = (api: Api) =>
        new Promise((resolve) => {
          const worker = new Worker('stdin.js', { type: 'module' })
          worker.onmessage = ({ data }) => resolve(data)
          worker.postMessage(api)
        })
      assert.is(await page.evaluate(inWorker, api), COMPLETE)
    })
  })
}

test('the examples type-check without skipLibCheck, for browsers and for Node', async () => {
  const strict = [
    '--ignoreConfig',
    '--noEmit',
    '--checkJs',
    '--strict',
    '--module',
    'nodenext',
    '--target',
    'es2022'
  ]
  const forNode = ['--lib', 'es2022', '--types', 'node', '--typeRoots', join(ROOT, 'node_modules', '@types')]
  const checks = [
    { cwd: alone, args: ['browser-upload/main.js', 'album/main.js', '--lib', 'es2022,dom', '--types', ''] },
    { cwd: both, args: ['backend/server.js', 'test-suite/counter.test.js', ...forNode] }
  ]
  for (const { cwd, args } of checks) {
    const { code, stdout } = await finished(join(ROOT, 'node_modules/.bin/tsc'), [...strict, ...args], {
      cwd
    })
    assert.is(code, 0, stdout)
  }
})

test('example: a browser upload shows its progress and the CID', async () => {
  const site = join(alone, 'browser-upload')
  await build({
    entryPoints: [join(site, 'main.js')],
    bundle: true,
    format: 'esm',
    outdir: join(site, 'out')
  })
  await withPage(site, async (page, { url, token }) => {
    await page.fill('[name=url]', url)
    await page.fill('[name=token]', token)
    await page.setInputFiles('[name=file]', {
      name: 'a.bin',
      mimeType: 'text/plain',
      buffer: Buffer.alloc(3e6, 'a')
    })
    await page.click('button')
    assert.match((await page.textContent('output:not(:empty)')) ?? '', /^Stored as baf/)
    assert.is(await page.getAttribute('progress', 'value'), '1')
  })
})

test('example: the visitors of a shared album see what the others add, and its owner removes', async () => {
  const site = join(alone, 'album')
  await build({
    entryPoints: [join(site, 'main.js')],
    bundle: true,
    format: 'esm',
    outdir: join(site, 'out')
  })
  await withPage(site, async (page, { url, token }) => {
    const fromHere = (remote: string) => remote.replace('node.test', '127.0.0.1')
    const owner = createClient({ url: fromHere(url), token })
    const visitor = await owner.admin.tokens.add({ may: ['read:album', 'add:album'] })
    writeFileSync(join(site, 'node.json'), JSON.stringify({ url, token: visitor.token }))
    const other = await page.context().newPage()
    other.setDefaultTimeout(120_000)
    for (const one of [other, page]) await one.goto(page.url(), { waitUntil: 'networkidle' })
    const photo = await page.screenshot()
    await page.setInputFiles('input', { name: '<b>ä.png', mimeType: 'image/png', buffer: photo })
    await other.bringToFront()
    await other.waitForFunction(() => document.querySelector('img')?.naturalWidth)
    assert.is(await other.textContent('figcaption span'), '<b>ä.png')
    await other.click('button')
    const link = (await other.textContent('output:has-text("http")')) ?? ''
    assert.ok(photo.equals(Buffer.from(await (await fetch(fromHere(link))).arrayBuffer())))
    const album = owner.bucket('album')
    for (const { key } of await album.list()) await album.rm(key)
    await other.waitForSelector('figure', { state: 'detached' })
  })
})

test("example: a backend stores, lists, serves and deletes its users' files", () =>
  withNode([], async ({ url, token }) => {
    const env = { ...envOf(alone), CAIRN_URL: url, CAIRN_TOKEN: token, PORT: '0' }
    const child = spawn(process.execPath, ['backend/server.js'], {
      cwd: alone,
      env,
      stdio: ['ignore', 'pipe', 'inherit']
    })
    const exited = once(child, 'exit')
    try {
      const [site] = await once(createInterface({ input: child.stdout }), 'line')
      for (const user of ['u1', 'u2']) {
        assert.is((await fetch(`${site}/${user}/a%20b.txt`, { method: 'PUT', body: user })).status, 201)
      }
      assert.equal(await (await fetch(`${site}/u1/`)).json(), [{ name: 'a b.txt', size: 2 }])
      assert.is(await (await fetch(`${site}/u2/a%20b.txt`)).text(), 'u2')
      assert.is((await fetch(`${site}/u2/a%20b.txt`, { method: 'DELETE' })).status, 204)
      assert.is((await fetch(`${site}/u2/a%20b.txt`)).status, 404)
    } finally {
      child.kill()
      await exited
    }
  }))

test('example: a test suite runs against an in-memory node', async () => {
  const position = { cwd: join(both, 'test-suite'), env: envOf(both) }
  const { code, stdout } = await finished(process.execPath, ['--test', '--test-reporter=tap'], position)
  assert.is(code, 0, stdout)
  assert.match(stdout, /^# pass 2$/m)
})

test.run()
