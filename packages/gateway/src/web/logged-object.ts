/**
 * The lookup of a key by S3's path, for a bucket with a log. Resolving its name to a root would first fold
 * the log into the tree, and then read and decode that tree's nodes for each request.
 */
import { CairnError, fromRefName } from '@cairn/core'
import { isHidden } from '@cairn/node/routes'
import type { Address } from './address.ts'
import type { RequestedFormat } from './formats.ts'
import type { Site } from './request.ts'
import { type Found, fileOf } from './resolve-path.ts'

/** Undefined for any other address, for a format that needs the path's blocks, and for an absent key. */
export async function findLoggedObject(
  { buckets }: Site,
  { root, path }: Address,
  { format = 'html' }: RequestedFormat
): Promise<{ found: Found; replacedMs: number } | undefined> {
  const isOwnName = 'name' in root && root.owner === undefined && !isHidden(root.name)
  if (!isOwnName || path.length === 0 || format !== 'html') return undefined
  const name = fromRefName(root.name)
  if ((await buckets.knownPlain?.(name))?.hasLog !== true) return undefined
  const bucket = await buckets.snapshot(name).catch((error: unknown) => {
    // Without a quorum, reads continue from the last known state.
    if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return buckets.snapshot(name, { known: true })
    if (CairnError.is(error, 'NOT_FOUND') || CairnError.is(error, 'WRONG_SECRET')) return undefined
    throw error
  })
  const object = bucket?.encrypted === undefined ? await bucket?.get(path.join('/')) : undefined
  if (object === undefined) return undefined
  return { found: { ...fileOf(object), roots: [object.cid], proof: [] }, replacedMs: bucket?.replacedMs ?? 0 }
}
