/** Route that finds the lost blocks of a name, and makes the rest usable again. */
import { checkRefName, type PeerId } from '@cairn/core'
import type { NodeBuckets } from '@cairn/node'
import * as z from 'zod'
import { check } from '../http/schemas.ts'

const peer = z.string().max(64) as unknown as z.ZodType<PeerId>

export const SALVAGE_SCHEMAS = {
  request: z.strictObject({
    name: z.string().describe('as its record stores it'),
    owner: peer.exactOptional(),
    gone: z.array(peer).exactOptional().describe('offline nodes that are lost for good'),
    discardRanges: z
      .boolean()
      .exactOptional()
      .describe('treat the keys of lost ranges as absent from now on'),
    accept: z.boolean().exactOptional().describe('the status no longer reports the loss')
  }),
  damage: z.object({
    blocks: z.int(),
    isNew: z.boolean(),
    objectCount: z.int(),
    objects: z.array(z.object({ key: z.string(), versionId: z.string().optional() })),
    ranges: z.array(
      z.object({
        of: z.enum(['objects', 'versions']),
        from: z.string(),
        to: z.string().optional(),
        outdated: z.boolean()
      })
    ),
    settings: z.boolean()
  })
}

export async function salvageRoute(
  buckets: NodeBuckets,
  { json, signal }: { json(): Promise<unknown>; signal: AbortSignal }
) {
  const { name, ...options } = check(SALVAGE_SCHEMAS.request, await json())
  return await buckets.salvage(checkRefName(name), { ...options, signal })
}
