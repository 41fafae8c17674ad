/** Routes behind the web UI's file manager and admin console. */
import { checkNotLost } from '@cairn/blocks'
import { CairnError, fromRefName, omitUndefined } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import * as z from 'zod'
import { check } from '../http/schemas.ts'
import { OBJECT_SCHEMAS } from '../http/schemas-buckets.ts'
import { isHidden } from '../s3/shared-snapshot.ts'
import { checkOpen } from '../web/names.ts'
import type { History } from './history.ts'

const { key } = OBJECT_SCHEMAS.change.shape
export const MOVE_SCHEMA = z.strictObject({ from: key, to: key })

interface ConsoleRequest {
  params: Record<string, string>
  json(): Promise<unknown>
}

export function consoleRoutes(node: CairnNode, history: History) {
  return {
    buckets: async () => ({ buckets: (await node.buckets.list()).filter(({ name }) => !isHidden(name)) }),
    'move-object': async ({ params: { name = '' }, json }: ConsoleRequest) => {
      checkOpen(name)
      await moveObject(node, fromRefName(name), check(MOVE_SCHEMA, await json()))
      return {}
    },
    links: () => ({ links: node.links.list(Date.now()) }),
    'remove-link': async ({ params: { id = '' } }: ConsoleRequest) => {
      await node.links.remove(id)
      return {}
    },
    'node-usage': async () => ({ nodes: await node.nodeUsages() }),
    history: () => ({ samples: history.samples() })
  }
}

/** One commit that never overwrites. As with an S3 copy, a retention stays with the old version. */
async function moveObject({ buckets }: CairnNode, bucket: string, { from, to }: z.infer<typeof MOVE_SCHEMA>) {
  const snapshot = await buckets.snapshot(bucket)
  if (snapshot.encrypted !== undefined) {
    throw new CairnError('FORBIDDEN', `${bucket} is encrypted, so this API cannot move its objects`, {
      hint: 'use an S3 client'
    })
  }
  const found = await snapshot.get(from)
  if (found === undefined) throw new CairnError('NOT_FOUND', `there is no object ${from} in ${bucket}`)
  const { cid, size, etag, type, headers, metadata, tags } = checkNotLost(found)
  const object = {
    cid,
    size,
    etag,
    modifiedMs: Date.now(),
    ...omitUndefined({ type, headers, metadata, tags })
  }
  await buckets.change(bucket, [
    { key: to, object, ifNoneMatch: '*' },
    { key: from, ifMatch: etag }
  ])
}
