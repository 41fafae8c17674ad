/**
 * The buckets of a key that cannot delete. Each write of an object carries the precondition that it destroys
 * nothing, so the commit itself refuses an overwrite, unless versioning keeps the old object.
 */
import { isDeepStrictEqual } from 'node:util'
import { CairnError } from '@cairn/core'
import type { Buckets, Change, StoredObject } from '@cairn/node'
import { S3Error } from './errors.ts'

/** Internal entries, such as the parts of uploads, are not objects. */
const isObject = ({ key }: Change): boolean => !key.startsWith('\0')

export function withoutOverwrites(buckets: Buckets): Buckets {
  return {
    ...buckets,
    async change(bucket, changes) {
      try {
        return await buckets.change(bucket, changes.map(guarded))
      } catch (error) {
        if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
        // A client that asked for a free key itself expects PreconditionFailed.
        const write = changes.find(
          (change) => isObject(change) && change.object && change.ifNoneMatch !== '*'
        )
        const existing = write && (await buckets.get(bucket, write.key))
        if (write === undefined || existing === undefined) throw error
        if (!isRepeat(write, existing)) throw refusal('overwrite', write.key)
        // The retry of an upload whose response was lost succeeds. Completing multipart uploads has its own.
        if (changes.length > 1 || write.ifMatch !== undefined) throw error
        return {}
      }
    }
  }
}

function guarded(change: Change): Change {
  if (!isObject(change)) return change
  if (change.amend !== undefined) return change
  if (change.object === undefined) throw refusal('delete', change.key)
  return { ...change, preserve: true }
}

function isRepeat({ object }: Change, existing: StoredObject): boolean {
  const content = ({ cid, etag, type, headers, metadata }: Omit<StoredObject, 'key'>) => [
    `${cid}`,
    etag,
    type,
    { ...headers },
    { ...metadata }
  ]
  return object !== undefined && isDeepStrictEqual(content(object), content(existing))
}

function refusal(verb: string, key: string): S3Error {
  return new S3Error('AccessDenied', `This access key can add objects, but cannot ${verb} them.`, {
    Key: key
  })
}
