/**
 * A browser upload uses bounded memory. The browser runs without DevTools or a test driver, because they
 * retain every request body, which adds up to the size of the file.
 */
// limit: 240 s
// release only
// beside others
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout as wait } from 'node:timers/promises'
import { serveNode } from '@cairn/gateway'
import { build } from 'esbuild'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loneNode } from '../../packages/gateway/test/support/lone.ts'
import { listening } from '../client/support/listening.ts'
import { ROOT } from '../structure/tree.ts'
import { browserHere } from '../support/browser.ts'

const upload = suite('upload')
const MIB = 1024 * 1024
const FILE_BYTES = 384 * MIB
/** Measured: up to 180 MiB between garbage collections, including 50 MiB for an empty page. */
const MEMORY_BYTES_MAX = 320 * MIB
/** Memory sampling interval in ms. */
const POLL_MS = 200

/** Downloads a file, which the browser keeps on disk, and uploads it. */
const PROGRAM = `
import { createClient } from '@cairn/client'
const say = (text) => fetch('/said', { method: 'POST', body: text })
try {
  const file = await (await fetch('/file')).blob()
  const client = createClient(await (await fetch('/node.json')).json())
  const { cid, size } = await client.put(file)
  await say(cid + ' ' + size)
} catch (error) {
  await say(String(error))
}`

async function programOf(): Promise<Uint8Array> {
  const { outputFiles } = await build({
    stdin: { contents: PROGRAM, resolveDir: join(ROOT, 'test') },
    bundle: true,
    format: 'esm',
    platform: 'browser',
    write: false,
    conditions: ['cairn-src'],
    target: 'es2022'
  })
  return outputFiles?.[0]?.contents as Uint8Array
}

/** Every MiB is different. */
function* fileBytes(): Generator<Uint8Array> {
  for (let i = 0; i < FILE_BYTES / MIB; i++) {
    const bytes = Buffer.alloc(MIB, 'upload')
    bytes.writeUInt32LE(i)
    yield bytes
  }
}

/** Private memory of the browser's largest renderer process, in bytes. */
function pageBytes({ pid }: ChildProcess): number {
  const all = execFileSync('ps', ['-eo', 'pid=,ppid=,args='], { encoding: 'utf8' }).split('\n')
  const processes = all.map((line) => /^ *(\d+) +(\d+) (.*)/.exec(line) ?? [])
  const parents = new Map(processes.map(([, id, parent]) => [id, parent]))
  const isOurs = (id: string | undefined): boolean =>
    id !== undefined && (id === `${pid}` || isOurs(parents.get(id)))
  const pages = processes.filter(([, id, , args]) => args?.includes('--type=renderer') && isOurs(id))
  return Math.max(0, ...pages.map(([, id]) => ownBytes(id as string)))
}

function ownBytes(pid: string): number {
  try {
    const [, kilobytes = '0'] = /RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
    return Number(kilobytes) * 1024
  } catch {
    return 0 // the process has exited
  }
}

upload('from a browser uses far less memory than the size of the file', async () => {
  const browserPath = browserHere()
  if (browserPath === undefined) return console.log('SKIPPED: there is no chromium')
  if (process.platform !== 'linux') return console.log('SKIPPED: only Linux tells the memory of others')
  const program = await programOf()
  let output = ''
  let reported = ''
  const answer = async (req: IncomingMessage, res: ServerResponse): Promise<void> => {
    if (req.url === '/said') output = (await req.setEncoding('utf8').toArray()).join('')
    if (req.url === '/file') return void Readable.from(fileBytes()).pipe(res)
    const isProgram = req.url === '/program.js'
    res.setHeader('content-type', isProgram ? 'text/javascript' : 'text/html')
    if (req.url === '/') res.end('<!doctype html><script type="module" src="/program.js"></script>')
    else res.end(isProgram ? program : reported)
  }
  const site = await listening(createServer((req, res) => void answer(req, res)))
  const node = loneNode()
  const nothing = new Uint8Array(0)
  const { blocks } = node
  const retain = blocks.set.bind(blocks)
  blocks.set = (key) => retain(key, nothing) // the node verified the bytes and need not keep them
  const serving = await serveNode(node, { onStop: () => {}, origins: [site.url] })
  reported = JSON.stringify({ url: serving.url, token: node.token })
  const folder = await mkdtemp(join(tmpdir(), 'cairn-upload-'))
  const flags = ['--headless', '--no-sandbox', '--disable-gpu', '--no-first-run', `--user-data-dir=${folder}`]
  // The browser leaves temporary files behind when it is killed.
  const env = { ...process.env, TMPDIR: folder }
  const browser = spawn(browserPath, [...flags, site.url], { stdio: 'ignore', env })
  const finished = once(browser, 'exit')
  let most = 0
  try {
    while (output === '' && browser.exitCode === null) {
      most = Math.max(most, pageBytes(browser))
      await wait(POLL_MS)
    }
    assert.match(output, new RegExp(`^baf\\w+ ${FILE_BYTES}$`))
    assert.ok(most > 0 && most < MEMORY_BYTES_MAX, `${Math.round(most / MIB)} MiB`)
  } finally {
    browser.kill()
    await finished
    await serving.close()
    await site.close()
    await rm(folder, { recursive: true, force: true, maxRetries: 10 })
  }
})

upload.run()
