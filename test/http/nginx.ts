// limit: 180 s
// beside others
/** A node behind a real nginx on loopback: with the manual's configuration, and with nginx's defaults. */
import { spawn } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { S3 } from '@aws-sdk/client-s3'
import { type Client, createClient, type S3Key } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'
import { eventually } from '../support/eventually.ts'
import { clientOf, kill, type Node, READY_MS, withNodes } from '../support/nodes.ts'
import { lacks } from '../support/programs.ts'
import { s3Of, WITH_S3 } from '../support/s3.ts'

const NGINX = '/usr/sbin/nginx'
const MIB = 1024 * 1024
/** Above nginx's default limit of 1 MB. */
const BODY = randomBytes(3 * MIB)

/** The URLs of the proxies in front of one server. */
interface Proxied {
  manual: string
  defaults: string
}
type Proxies = Record<'api' | 's3' | 'links', Proxied>

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}

async function withNginx(
  prefix: string,
  upstreams: Record<keyof Proxies, string>,
  work: (proxies: Proxies) => Promise<void>
): Promise<void> {
  const page = await readFile(join(ROOT, 'docs/use/http.md'), 'utf8')
  const [, manual = ''] = /^```nginx\n(.*?)^```$/ms.exec(page) ?? []
  // Without temporary files nginx reads only as fast as its client, so a download can be interrupted.
  const defaults = 'location / { proxy_pass http://127.0.0.1:7401; proxy_max_temp_file_size 0; }'
  const ports = await freePorts(6)
  const servers: string[] = []
  const proxy = (location: string, upstream: string): string => {
    const address = `127.0.0.1:${ports.pop()}`
    servers.push(`server { listen ${address}; ${location.replace('http://127.0.0.1:7401', upstream)} }`)
    return `http://${address}`
  }
  const both = (upstream: string) => ({
    manual: proxy(manual, upstream),
    defaults: proxy(defaults, upstream)
  })
  const proxies = { api: both(upstreams.api), s3: both(upstreams.s3), links: both(upstreams.links) }
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path .;`)
  const http = `access_log off; ${paths.join(' ')} ${servers.join('\n')}`
  await mkdir(prefix)
  await writeFile(join(prefix, 'conf'), `daemon off; master_process off; pid pid; events {} http { ${http} }`)
  const nginx = spawn(NGINX, ['-p', prefix, '-e', 'log', '-c', 'conf'], { stdio: 'inherit' })
  const exited = once(nginx, 'exit')
  try {
    await eventually('nginx listens', READY_MS, () => {
      assert.is(nginx.exitCode, null, 'nginx has refused its configuration')
      return readFile(join(prefix, 'pid')).catch(() => undefined)
    })
    await work(proxies)
  } finally {
    nginx.kill()
    await exited
  }
}

const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'succeeded',
    (error) => `${error.message} ${error.hint}`
  )

test(
  'the API, events, S3 and links work behind nginx, or name the missing setting',
  withNodes(async ({ folder, start }) => {
    if (lacks(NGINX, 'nginx')) return
    const links = `127.0.0.1:${await freePorts(1)}`
    const flags = [...WITH_S3, '--replicas', '1', '--links', links, '--trusted-proxy', '127.0.0.1']
    const node = await start('node', { flags })
    const upstreams = { api: node.url, s3: await s3Of(node), links: `http://${links}` }
    await withNginx(join(folder, 'nginx'), upstreams, async (proxies) => {
      const client = clientOf([node])
      for (const kind of ['manual', 'defaults'] as const) {
        const proxied = createClient({ url: proxies.api[kind], token: node.token, direct: false })
        await eventsArrive(proxied, client)
        const expected = kind === 'manual' ? 'succeeded' : 'client_max_body_size'
        assert.match(await outcomeOf(proxied.put(randomBytes(BODY.length))), expected)
      }
      await s3Requests(proxies.s3, await client.admin.s3Keys.add())
      await zipDownloads(proxies.links, client, node)
    })
  })
)

/** Events are produced until one arrives. They are far too few to fill a buffer of nginx. */
async function eventsArrive(proxied: Client, direct: Client): Promise<void> {
  const stop = new AbortController()
  const first = proxied.events({ signal: stop.signal }).next()
  try {
    for (let puts = 0; ; puts++) {
      assert.ok(puts < 8, 'nginx holds the events back')
      await direct.put(randomBytes(16), { ref: 'watched' })
      const waited = once(AbortSignal.timeout(2 ** puts * 250), 'abort')
      if ('value' in (await Promise.race([first, waited]))) return
    }
  } finally {
    stop.abort()
  }
}

async function s3Requests({ manual, defaults }: Proxied, { id, secret }: S3Key): Promise<void> {
  const credentials = { accessKeyId: id, secretAccessKey: secret }
  const at = (endpoint: string) => new S3({ endpoint, region: 'cairn', credentials, forcePathStyle: true })
  const [s3, unconfigured] = [at(manual), at(defaults)]
  try {
    const object = { Bucket: 'photos', Key: 'a b/ü.jpg' }
    await s3.createBucket(object)
    const { ETag } = await s3.putObject({ ...object, Body: BODY })
    assert.is(ETag, `"${hash('md5', BODY)}"`)
    assert.ok(BODY.equals((await (await s3.getObject(object)).Body?.transformToByteArray()) ?? Buffer.of()))
    assert.match(await outcomeOf(unconfigured.getObject(object)), 'proxy_set_header Host')
    // The node sees a connection from loopback, but the proxy reports that its client has used no TLS.
    const key = { SSECustomerAlgorithm: 'AES256', SSECustomerKey: randomBytes(32).toString('base64') }
    assert.match(await outcomeOf(s3.putObject({ ...object, Body: '', ...key })), 'needs HTTPS')
  } finally {
    s3.destroy()
    unconfigured.destroy()
  }
}

async function zipDownloads(proxied: Proxied, client: Client, node: Node): Promise<void> {
  const linkTo = async (files: Record<string, Uint8Array>): Promise<string[]> => {
    const entries = Object.entries(files).map(([path, content]) => ({ path, content }))
    const { url } = await client.link((await client.putDir(entries)).cid, { server: proxied.manual })
    return [url, url.replace(proxied.manual, proxied.defaults)]
  }
  for (const url of await linkTo({ 'a/ü.jpg': BODY, empty: Buffer.of() })) {
    const zip = Buffer.from(await (await fetch(url)).arrayBuffer())
    assert.ok(zip.includes(BODY.subarray(0, 100)))
    assert.is(zip.readUInt32BE(zip.length - 22), 0x504b0506, 'the zip ends with its central directory')
  }
  // More than the sockets on the way can buffer.
  const [, url = ''] = await linkTo({ large: Buffer.alloc(48 * MIB) })
  const [response] = (await once(get(url), 'response')) as [IncomingMessage]
  assert.is(response.statusCode, 200)
  const outcome = outcomeOf(finished(response))
  await kill([node])
  response.resume()
  assert.match(await outcome, 'aborted')
}

test.run()
