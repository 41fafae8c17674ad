/** In-process dispatch of client requests, to the same routes that the HTTP server runs. */
import type { BucketSettings } from '@cairn/blocks'
import type { Call } from '@cairn/client/internal'
import { CairnError, omitUndefined } from '@cairn/core'
import * as z from 'zod'
import { toJson } from '../base/json.ts'
import { blocksIn } from '../blocks/small-car.ts'
import {
  bucketIn,
  changedQuota,
  matchRoute,
  type NodeContext,
  PUT_QUERY,
  putOptionsIn,
  QUOTA,
  QUOTA_QUERY,
  type RouteDefinition,
  routeBuilder,
  SHARED_ROUTES,
  uploadIdIn
} from '../routes/index.ts'

type Context = NodeContext & { call: Call }

const route = routeBuilder<Context>('json')

const ROUTES: readonly RouteDefinition<Context>[] = [
  ...SHARED_ROUTES,
  route('send', 'POST /v1/uploads/:id/blocks', {
    summary: 'Uploads blocks. Unlike the server, it has the complete CAR in memory.',
    query: PUT_QUERY,
    async run({ node, params, query, call, work }) {
      // copied, because the caller reuses the buffer while replication may still be in progress
      const blocks = await blocksIn(new Uint8Array(call.body as Uint8Array))
      return node.upload(uploadIdIn(params)).put(blocks, { ...putOptionsIn(query), ...work })
    }
  }),
  route('change-bucket-settings', 'POST /v1/buckets/:name/settings', {
    summary: 'Sets the quota. The other settings are those of S3, which only the server can validate.',
    body: z.strictObject({ quota: QUOTA.nullable() }),
    query: QUOTA_QUERY,
    async run({ node, params, query, body }) {
      const update = ({ quota: current, ...others }: BucketSettings) => {
        const quota = changedQuota(current, body.quota, query.only)
        return quota ? { ...others, quota } : others
      }
      return { settings: await node.buckets.updateSettings(bucketIn(params), update) }
    }
  })
]

/** @throws CairnError from the node; BAD_REQUEST for routes that only a server has */
export async function dispatch(node: NodeContext['node'], call: Call): Promise<unknown> {
  const { pathname, searchParams: query } = new URL(call.path, 'http://node')
  const match = matchRoute(ROUTES, call.method ?? 'GET', pathname)
  if ('methods' in match) {
    throw new CairnError('BAD_REQUEST', `${pathname} is not available on an in-process node`, {
      hint: 'serve the node with serveNode, and connect with createClient({ url })'
    })
  }
  const result = await match.route.run(
    { params: match.params, query, readJson: async () => JSON.parse(String(call.body)) },
    { node, call, principal: { may: ['all'] }, work: omitUndefined({ signal: call.signal }) }
  )
  return JSON.parse(toJson(result))
}
