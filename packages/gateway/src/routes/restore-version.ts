/** Route that restores an object version. As in S3, a copy becomes the current version. */
import { checkNotLost, findVersion, isVersionId, viewOfSnapshot } from '@cairn/blocks'
import { CairnError, omitUndefined } from '@cairn/core'
import { bucketIn, KEY, text } from '@cairn/node/routes'
import * as z from 'zod'
import { jsonRoute } from './route.ts'

export const RESTORE_VERSION_ROUTE = jsonRoute('restore-version', 'POST /v1/buckets/:name/restore', {
  summary:
    'Makes a copy of an earlier version the current object of a plain bucket, with its metadata and tags.',
  scopes: ['name'],
  body: z.strictObject({
    key: KEY,
    versionId: text.refine(isVersionId, 'must be a version id'),
    ifMatch: text.exactOptional(),
    ifNoneMatch: text.exactOptional()
  }),
  async run({ node, params, body: { key, versionId, ...condition } }) {
    const bucket = bucketIn(params)
    const snapshot = await node.buckets.snapshot(bucket)
    if (snapshot.encrypted !== undefined) {
      throw new CairnError('FORBIDDEN', `${bucket} is encrypted, so this API cannot restore its versions`, {
        hint: 'use an S3 client'
      })
    }
    const found = await findVersion(viewOfSnapshot(snapshot), key, versionId)
    if (found === undefined || found.deleteMarker)
      throw new CairnError('NOT_FOUND', `${key} has no version ${versionId} with content`)
    const { cid, size, etag, type, headers, metadata, tags } = checkNotLost(found)
    const attributes = omitUndefined({ type, headers, metadata, tags })
    const object = { cid, size, etag, modifiedMs: Date.now(), ...attributes }
    await node.buckets.change(bucket, [{ key, object, ...condition }])
  }
})
