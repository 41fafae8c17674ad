// limit: 120 s
/** A node whose clock shows 1970 honours nothing that expires, and everything else. */
import { createNode } from '@cairn/node'
import aws4 from 'aws4'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { keyRingOf } from '../../src/s3/access-keys.ts'
import { serveS3OfNode } from '../../src/s3/serve-node.ts'
import { serveNode } from '../support/splitting.ts'

const BRIEF = { lifetimeMs: 3_600_000 }

const codeOf = (work: () => unknown): Promise<unknown> =>
  Promise.resolve()
    .then(work)
    .then(
      () => 'no error',
      ({ code }) => code
    )

test('in 1970 no expiring token, key, URL, link or invite works or is issued', async () => {
  const node = await createNode({ home: ':memory:' })
  const { credentials } = node
  const keys = keyRingOf(node)
  const api = await serveNode(node, { freeReads: false, onStop() {} })
  const s3 = await serveS3OfNode(node, { port: 0, now: () => Date.now() })
  const { now } = Date
  const statusOf = async (url: string, init?: RequestInit): Promise<number> => {
    const response = await fetch(url, init)
    const text = await response.text()
    if (response.status === 503) assert.match(text, /clock shows 1970-01-01.*set the clock/s)
    return response.status
  }
  const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } })
  const listBuckets = ({ id, secret }: { id: string; secret: string }, signQuery = false) => {
    const date = new Date(Date.now()).toISOString().replace(/[:-]|\.\d+/g, '')
    const dated = signQuery
      ? { path: `/?X-Amz-Date=${date}` }
      : { path: '/', headers: { 'X-Amz-Date': date } }
    const request = { host: new URL(s3.url).host, service: 's3', region: 'cairn', signQuery, ...dated }
    const { path, headers } = aws4.sign(request, { accessKeyId: id, secretAccessKey: secret })
    return statusOf(s3.url + path, signQuery ? {} : { headers: headers as Record<string, string> })
  }
  try {
    const [lastingKey, briefKey] = [await keys.add(), await keys.add(BRIEF)]
    const lasting = await credentials.addToken({ may: ['read'] })
    const shared = await credentials.addToken({ may: ['read'], ...BRIEF })
    const local = await credentials.addToken({ may: ['read'], local: true, ...BRIEF })
    const signedIn = (await credentials.signIn(credentials.addSignInCode())) ?? ''
    const { cid } = await node.client.put('text')
    const link = () => fetch(`${api.url}/v1/content/${cid}`, { method: 'POST', ...bearer(node.token) })
    const { path } = (await (await link()).json()) as { path: string }
    const invite = node.invite(BRIEF)
    const expiring = () =>
      Promise.all([
        ...[shared.token, local.token, signedIn].map((token) =>
          statusOf(`${api.url}/v1/peers`, bearer(token))
        ),
        statusOf(api.url + path),
        listBuckets(briefKey),
        listBuckets(lastingKey, true)
      ])

    const bootMs = now()
    Date.now = () => now() - bootMs + 60_000
    assert.equal(await expiring(), Array(6).fill(503))
    assert.equal(
      [await statusOf(`${api.url}/v1/peers`, bearer(lasting.token)), await listBuckets(lastingKey)],
      [200, 200]
    )
    const issues = [
      () => node.invite(BRIEF),
      () => keys.add(BRIEF),
      () => credentials.addToken({ may: ['read'], ...BRIEF })
    ]
    for (const issue of issues) assert.is(await codeOf(issue), 'CLOCK_UNCONFIRMED')
    assert.is((await link()).status, 503)
    const operator = `${await credentials.signIn(credentials.addSignInCode())}`
    assert.is((await credentials.authenticate(operator))?.signIn, true, 'the operator can sign in')
    assert.match((await node.status()).clockProblem?.message ?? '', 'clock shows 1970')
    const refusal = await createNode({ home: ':memory:', join: invite }).then(
      (joined) => joined.stop(),
      (error: Error) => error.message
    )
    assert.match(`${refusal}`, 'because its clock is wrong')

    Date.now = now
    assert.equal(await expiring(), Array(6).fill(200))
    assert.is((await node.status()).clockProblem, undefined)
  } finally {
    Date.now = now
    await Promise.all([api.close(), s3.close()])
    await node.stop()
  }
})

test.run()
