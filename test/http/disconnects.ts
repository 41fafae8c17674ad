// beside others
// campaign
/**
 * Clients leave every route at seeded points of their request or of its response. An unhandled error or
 * rejection would end this process, as it would end a node.
 */
import { ROUTES, S3_OPERATIONS } from '@cairn/gateway'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { seededDraw } from '../../packages/gateway/test/support/pieces.ts'
import { ID, rightHeaders, withToken } from '../../packages/gateway/test/support/served.ts'
import { seedsOr } from '../../packages/simulator/test/support/seeds.ts'
import { someBytes } from '../support/data.ts'
import {
  exchange,
  messageOf,
  presigned,
  type RawRequest,
  type Servers,
  withServers
} from './support/servers.ts'

const FILES = 5
const FILE_BYTES = 300_000
const FORMATS = ['tar', 'zip', 'car', 'raw']
/** Two routes end the node on purpose. The third would build the web UI, which takes seconds. */
const OMITTED_ROUTES = ['stop', 'leave', 'page']

/** Stores a folder, and returns its downloads and one request for each route. */
async function requestsTo({ node, urls }: Servers): Promise<RawRequest[]> {
  for (let i = 0; i < FILES; i++)
    await node.client.bucket('plain').put(`folder/${i}`, someBytes(FILE_BYTES, i + 1))
  const cid = `${(await node.buckets.get('plain', 'folder/0'))?.cid}`
  const values: Record<string, string> = { cid, id: ID, name: 'plain' }
  const paths = ['/name/plain/folder/', `/ipfs/${cid}`].flatMap((path) => [
    path,
    ...FORMATS.map((format) => `${path}?format=${format}`)
  ])
  const downloads = paths.map((path) => ({
    method: 'GET',
    url: urls.files + path,
    headers: withToken(node),
    body: Buffer.alloc(0)
  }))
  const s3 = S3_OPERATIONS.map(({ route }) => {
    const [method = '', path = ''] = route
      .replace('/bucket', '/plain')
      .replace('/key', '/folder/1')
      .split(' ')
    return { method, url: urls.s3 + presigned(method, path), body: Buffer.from('<a></a>') }
  })
  const api = ROUTES.filter(({ name }) => !OMITTED_ROUTES.includes(name)).map((route) => ({
    method: route.method,
    url: urls.api + route.path.replace(/[:*](\w+)/g, (_, name) => values[name] ?? 'other'),
    headers: rightHeaders(route, node.token),
    body: Buffer.from(JSON.stringify({ cids: [cid] }))
  }))
  return [...downloads, ...s3, ...api]
}

const [first, last] = seedsOr(1, 30)
for (let seed = first; seed <= last; seed++) {
  test(`no disconnect ends the process, holds a file, or counts as a bug: seed ${seed}`, () =>
    withServers(async (servers) => {
      const below = seededDraw(seed)
      for (const request of await requestsTo(servers)) {
        const message = messageOf(request)
        await exchange(request.url, message.subarray(0, -1 - below(request.body.length)), 0)
        await exchange(request.url, message, 0)
        await exchange(request.url, message, 1 + (request.body.length > 0 ? 0 : below(FILE_BYTES)))
      }
      await servers.untilReleased()
      assert.is((await fetch(`${servers.urls.api}/healthz`, { method: 'HEAD' })).status, 200)
    }))
}

test.run()
