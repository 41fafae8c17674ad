/** The work of small requests on one node. `node/test/buckets/log-counts.ts` counts the messages of three. */
// own process
// limit: 180 s
import { randomBytes } from 'node:crypto'
import { createClient } from '@cairn/client'
import { serveNode, serveS3 } from '@cairn/gateway'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import { BUCKET, send } from '../../scripts/bench/s3-client.ts'
import { type Costs, leastCosts } from './support/costs.ts'

const SAMPLES = 60
const VALUE_BYTES = 1_000
const WRITERS = 32

const COLUMNS = ['requests', 'syncs', 'signatures', 'hashes', 'promises', 'kilobytes'] as const
/**
 * For client and node together. Promises have a margin of a fifth. V8 counts memory in large steps,
 * so that limit is twice the usual figure.
 */
const LIMITS = {
  'S3 PUT': [1, 1, 0, 23, 350, 1_000],
  'S3 GET': [1, 0, 0, 14, 220, 700],
  'S3 DELETE': [1, 1, 0, 18, 255, 700],
  'bucket.put': [1, 1, 0, 12, 400, 900],
  'bucket.get': [2, 0, 0, 3, 540, 800],
  'bucket.put, 32 at once': [1, 2, 0, 200, 3_800, 6_000],
  'client.put': [2, 2, 2, 32, 1_250, 2_200]
}

const costs = suite('the work of a small request')

costs('stays within its limits', async () => {
  await using open = new AsyncDisposableStack()
  const net = open.use(await openNodes(1, { create: { replicas: 1 } }))
  const node = net.at(0)
  const keys = { find: async () => ({ secret: 'secret', readOnly: false }) }
  const api = await serveNode(node, { onStop: () => {} })
  open.defer(api.close)
  const s3 = await serveS3({ files: node.files, buckets: node.buckets, keys, port: 0 })
  open.defer(s3.close)
  const endpoint = { url: s3.url, id: 'KEY', secret: 'secret' }
  const client = createClient({ url: api.url, token: node.token })
  const bucket = client.bucket('values')
  await Promise.all([send(endpoint, 'PUT', ''), bucket.create()])

  const value = () => randomBytes(VALUE_BYTES)
  const operations: Record<keyof typeof LIMITS, (sample: number) => PromiseLike<unknown>> = {
    'S3 PUT': (i) => send(endpoint, 'PUT', `${i}`, value()),
    'S3 GET': (i) => send(endpoint, 'GET', `${i}`),
    'S3 DELETE': (i) => send(endpoint, 'DELETE', `${i}`),
    'bucket.put': (i) => bucket.put(`${i}`, value()),
    'bucket.get': async (i) => await (await bucket.get(`${i}`))?.bytes(),
    'bucket.put, 32 at once': (i) =>
      Promise.all(Array.from({ length: WRITERS }, (_, writer) => bucket.put(`${i}/${writer}`, value()))),
    'client.put': () => client.put(value())
  }
  const ofNode = (): Costs => {
    const { syncs, signaturesMade, signaturesVerified } = node.counters()
    return { syncs, signatures: signaturesMade + signaturesVerified }
  }
  const excesses: string[] = []
  for (const [name, limits] of Object.entries(LIMITS)) {
    // A read of a name folds its log, which would otherwise happen at a time that depends on the machine.
    for (const one of [BUCKET, 'values']) await client.refs.get(one, { latest: true })
    const least = await leastCosts(SAMPLES, operations[name as keyof typeof LIMITS], ofNode)
    const counts = COLUMNS.map((column) => least[column] as number)
    if (counts.some((count, i) => count > (limits[i] as number))) excesses.push(`${name}: ${counts}`)
  }
  assert.equal(excesses, [], `${COLUMNS}`)
})

costs.run()
