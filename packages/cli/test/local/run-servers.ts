// limit: 120 s
/** TLS, addresses, the access log and request metrics of a node's servers. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFile, rename, writeFile } from 'node:fs/promises'
import { get as httpGet, type IncomingMessage } from 'node:http'
import { get as httpsGet, type RequestOptions } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { serveNode } from '@cairn/gateway'
import { type CairnNode, createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readCertificate, selfSignedFiles, watchCertificate } from '../../src/local/certificate.ts'
import { until } from '../../src/local/processes.ts'
import { runServers, type ServersPlan } from '../../src/local/run-servers.ts'
import { createSelfSigned } from '../../src/local/self-signed.ts'
import type { Output } from '../../src/output/output.ts'
import { inTempFolder, jsonLines } from '../support/run.ts'
import { inProcess } from '../support/scope.ts'

const onStop = (): void => {}
const limits = { limitMs: 30_000 }

function logOf(lines: string[]): Output {
  const add = (line: string): void => void lines.push(line)
  return { info: add, warn: add } as Output
}

function withNode(use: (node: CairnNode, home: string) => Promise<void>): Promise<void> {
  return inTempFolder(async (home) => {
    const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 } })
    await use(node, home).finally(() => node.stop())
  })
}

/** Requests a URL from loopback, whatever its host, and verifies the certificate for that host. */
async function get(url: string, options: RequestOptions = {}): Promise<[status: number, body: string]> {
  const { protocol, host, hostname, port, pathname, search } = new URL(url)
  const to = { host: '127.0.0.1', port, path: pathname + search, agent: false }
  const request = (protocol === 'https:' ? httpsGet : httpGet)({
    ...to,
    servername: /[a-z]/.test(hostname) ? hostname : '',
    ...options,
    headers: { host, ...options.headers }
  })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  return [response.statusCode ?? 0, await text(response)]
}

const failure = (work: PromiseLike<unknown>): PromiseLike<string> =>
  work.then(
    () => 'none',
    (error: Error) => `${error.message} ${CairnError.is(error) ? error.shellHint : ''}`
  )

test('all servers use one certificate, accept the host name, and refuse plain HTTP from elsewhere', () =>
  withNode(async (node, home) => {
    const accessLog = join(home, 'access.log')
    const plan: ServersPlan = {
      home,
      tls: 'self-signed',
      host: '0.0.0.0',
      hostname: ['nas.test'],
      port: 0,
      s3: true,
      s3Port: 0,
      accessLog,
      files: { host: '0.0.0.0', port: 0 }
    }
    const { api, files, s3, tls, close } = await runServers(node, plan, { out: logOf([]), onStop })
    try {
      assert.ok(files && s3 && tls)
      const ca = await readFile(tls.certFile, 'utf8')
      const { cid } = await createClient({ url: api.localUrl, token: node.token }).put('hello')
      for (const [{ url, localUrl }, path] of [
        [api, '/readyz'],
        [files, `/ipfs/${cid}`],
        [s3, '/minio/health/cluster']
      ] as const) {
        assert.match(url, /^https:\/\/nas\.test:\d+$/)
        assert.is((await get(url + path, { ca }))[0], 200)
        assert.is((await get(localUrl + path))[0], 200)
        assert.equal(await get(localUrl + path, { localAddress: '127.0.0.2' }), [
          400,
          'This port needs TLS: use https://\n'
        ])
      }
      const status = async (headers: Record<string, string>) =>
        (await get(`${api.url}/healthz`, { ca, headers }))[0]
      assert.is(await status({ origin: api.url }), 200)
      assert.is(await status({ origin: api.url.replace('https', 'http') }), 403)
      assert.is(await status({ host: '192.0.2.7' }), 200)
      assert.is(await status({ host: 'rebound.test' }), 403)
      assert.is((await get(`${api.url}/v1/status`, { ca }))[0], 401, 'reads need a token')
      assert.ok(api.signIn().startsWith(api.url))

      await rename(accessLog, `${accessLog}.1`)
      const presigned = '/a.jpg?AWSAccessKeyId=nobody&Expires=1&Signature=hidden'
      assert.is((await get(s3.url.replace('nas', 'photos.nas') + presigned, { ca }))[0], 403)
      const [, metrics] = await get(`${api.localUrl}/metrics`, {
        headers: { authorization: `Bearer ${node.token}` }
      })
      assert.match(metrics, 'cairn_s3_requests_total{operation="GetObject",status="403"} 1\n')
      await once(connect(Number(new URL(s3.url).port), '127.0.0.1'), 'connect') // must not delay the shutdown
    } finally {
      await close()
    }
    const logged = await readFile(accessLog, 'utf8')
    const { operation, bucket, key, status, error, address } = jsonLines(logged).at(-1) ?? {}
    assert.equal(
      [operation, bucket, key, status, error, address],
      ['GetObject', 'photos', 'a.jpg', 403, 'AccessDenied', '127.0.0.1']
    )
    assert.not.match(logged, 'hidden')
  }))

test('the library and the CLI trust a certificate or its fingerprint, and no other', () =>
  withNode(async (node, home) => {
    const files = await selfSignedFiles(home, [], logOf([]))
    const own = await readCertificate(files)
    const other = await readCertificate(await selfSignedFiles(join(home, 'other'), [], logOf([])))
    const { url, close } = await serveNode(node, { onStop, tls: () => own })
    try {
      const { token } = node
      const bytes = Buffer.alloc(3_000_000, 'secure')
      for (const trust of [own.cert, `sha256 Fingerprint=${own.fingerprint}`, [other.cert, own.cert]]) {
        const client = createClient({ url, token, trust })
        const { cid } = await client.put(bytes)
        assert.ok(bytes.equals(await (await client.get(cid)).bytes()))
        assert.ok((await client.link(cid)).url.startsWith(url))
      }
      for (const trust of [[], other.cert, other.fingerprint])
        assert.match(await failure(createClient({ url, token, trust }).node()), /certificate.* --trust$/)
      assert.throws(() => createClient({ url, trust: 'cert.pem' }), /PEM certificate or a SHA-256/)
      const peers = (trust: string) =>
        inProcess(['peers', '--home', home, '--node', url, '--trust', trust], token)
      assert.is((await peers(files.certFile)).exit, 0)
      assert.is((await peers(own.fingerprint.toLowerCase())).exit, 0)
      assert.match((await peers(other.fingerprint)).stderr, 'not trusted')
      assert.match((await peers(files.keyFile)).stderr, 'not a PEM certificate')
    } finally {
      await close()
    }
  }))

test('a renewed certificate is served once its key has arrived too', () =>
  withNode(async (node, home) => {
    const lines: string[] = []
    const files = await selfSignedFiles(home, [], logOf(lines))
    const first = await readCertificate(files)
    const over = new AbortController()
    const tls = watchCertificate(files, first, { log: logOf(lines), signal: over.signal, everyMs: 5 })
    const { url, close } = await serveNode(node, { onStop, tls })
    try {
      const renewed = createSelfSigned(['127.0.0.1'])
      await writeFile(files.certFile, renewed.cert)
      assert.ok(await until(() => lines.find((line) => /another certificate/.test(line)), limits))
      assert.is((await get(`${url}/healthz`, { ca: first.cert }))[0], 200)
      await writeFile(files.keyFile, renewed.key)
      assert.ok(await until(() => lines.find((line) => /reloaded/.test(line)), limits))
      assert.is((await get(`${url}/healthz`, { ca: renewed.cert }))[0], 200)
    } finally {
      over.abort()
      await close()
    }
  }))

test('the self-signed certificate changes only for a new name, and says so', () =>
  inTempFolder(async (home) => {
    const lines: string[] = []
    const fingerprint = async (...names: string[]) =>
      (await readCertificate(await selfSignedFiles(home, names, logOf(lines)))).fingerprint
    const names = ['nas.test', '*.nas.test', 'nas', '*.nas', '0.0.0.0', '::', 'fd00::7']
    const first = await fingerprint(...names)
    assert.is(await fingerprint(...names), first)
    assert.is(await fingerprint(), first)
    assert.equal(lines, [])
    assert.is.not(await fingerprint('other.test'), first)
    assert.match(lines.join(), 'was replaced')
  }))

test('the self-signed certificate is valid for no more than the 825 days that Apple accepts', () => {
  const { validFrom, validTo } = new X509Certificate(createSelfSigned(['nas']).cert)
  assert.ok(Date.parse(validTo) - Date.parse(validFrom) < 825 * 24 * 3_600_000, validTo)
})

test('a server on one address also answers on loopback, unless that port is taken', () =>
  withNode(async (node) => {
    const first = await serveNode(node, { onStop, host: '127.0.0.2' })
    const port = Number(new URL(first.url).port)
    const second = await serveNode(node, { onStop, host: '127.0.0.3', port })
    try {
      assert.equal([first.localUrl, second.localUrl], [`http://127.0.0.1:${port}`, second.url])
      for (const url of [first.url, first.localUrl, second.url])
        assert.is((await fetch(`${url}/healthz`)).status, 200)
    } finally {
      await Promise.all([first.close(), second.close()])
    }
  }))

test.run()
