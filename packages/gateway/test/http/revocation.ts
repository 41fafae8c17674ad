// limit: 120 s
/** Streams end with their credential, on a node with its API and S3 servers. */
import { EventEmitter, once } from 'node:events'
import { type ClientRequest, request } from 'node:http'
import { createNode } from '@cairn/node'
import aws4 from 'aws4'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeWhenRevoked } from '../../src/http/revocation.ts'
import { createKeyRing } from '../../src/s3/access-keys.ts'
import { serveNode, serveS3 } from '../support/splitting.ts'

const HOUR_MS = 3_600_000

const outcomeOf = (sent: ClientRequest) =>
  once(sent, 'response').then(
    ([res]) => res.resume().statusCode,
    ({ code }) => code
  )

test('revocation and expiry end event streams and uploads, and only those of that credential', async () => {
  const node = await createNode({ home: ':memory:' })
  const { files, buckets, credentials } = node
  const keys = createKeyRing({ files, buckets, seal: node.seal, open: node.unseal, now: () => Date.now() })
  const api = await serveNode(node, { freeReads: false, onStop() {} })
  const s3 = await serveS3({ files, buckets, keys, port: 0 })
  const realNow = Date.now
  const listen = async (options = {}) => {
    const { id, token } = await credentials.addToken({ may: ['read'], ...options })
    const response = await fetch(`${api.url}/v1/events`, { headers: { authorization: `Bearer ${token}` } })
    return { id, outcome: response.text().catch(() => 'closed') }
  }
  const upload = async (key: string, options = {}) => {
    const { id, secret } = await keys.add(options)
    const headers = {
      'Content-Length': 2,
      Expect: '100-continue',
      'X-Amz-Content-Sha256': 'UNSIGNED-PAYLOAD'
    }
    const unsigned = {
      service: 's3',
      method: 'PUT',
      host: new URL(s3.url).host,
      path: `/docs/${key}`,
      headers
    }
    const signed = aws4.sign(unsigned, { accessKeyId: id, secretAccessKey: secret })
    const sent = request(s3.url + unsigned.path, { method: 'PUT', headers: signed.headers })
    await once(sent, 'continue')
    sent.write('a')
    return { id, sent, outcome: outcomeOf(sent) }
  }
  try {
    await buckets.create('docs')
    const brief = { lifetimeMs: HOUR_MS }
    const [valid, removed, expired] = [await upload('a'), await upload('b'), await upload('c', brief)]
    const streams = [await listen(brief), await listen(), await listen({ local: true })]
    await keys.remove(removed.id)
    for (const { id } of streams.slice(1)) await credentials.removeToken(id)
    Date.now = () => realNow() + HOUR_MS
    for (const { outcome } of streams) assert.is(await outcome, 'closed')
    for (const { outcome } of [removed, expired]) assert.is(await outcome, 'ECONNRESET')
    valid.sent.end('b')
    assert.is(await valid.outcome, 200)
    assert.is((await buckets.page('docs', { limit: 3 })).entries.length, 1)
  } finally {
    Date.now = realNow
    await Promise.all([api.close(), s3.close()])
    await node.stop()
  }
})

test('a stream survives some checks that cannot tell, but not many in a row', async () => {
  const events = new EventEmitter()
  const res = Object.assign(events, { destroyed: false, destroy: () => events.emit('close') })
  const keepAlive = setInterval(() => {}, HOUR_MS)
  let checks = 0
  closeWhenRevoked(res, async () => ++checks === 20 || Promise.reject(new Error('no quorum')), 1)
  await once(events, 'close')
  clearInterval(keepAlive)
  assert.is(checks, 50)
})

test.run()
