/**
 * Stale reads: the backend of a GET or HEAD request on a node that prefers availability. What has no quorum
 * is read from the last known state, and the response says so. What that state lacks remains an error.
 */
import { CairnError } from '@cairn/core'
import type { S3Backend } from './request.ts'

const STALE_HEADER = 'x-cairn-stale'

export function withStaleReads(
  s3: S3Backend,
  res: { readonly headersSent?: boolean; setHeader(name: string, value: string): void }
): S3Backend {
  const { buckets, keys } = s3
  const orLastKnown = async <T>(latest: Promise<T>, lastKnown: () => Promise<T | undefined>): Promise<T> => {
    try {
      return await latest
    } catch (error) {
      if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
      const known = await lastKnown().catch((second: unknown) => {
        throw CairnError.is(second, 'NOT_FOUND') ? error : second
      })
      if (known === undefined) throw error
      if (!res.headersSent) res.setHeader(STALE_HEADER, 'true') // the key is checked again during a download
      return known
    }
  }
  return {
    ...s3,
    keys: { find: (id) => orLastKnown(keys.find(id), async () => keys.findLastKnown?.(id)) },
    buckets: {
      ...buckets,
      list: (options) => orLastKnown(buckets.list(options), () => buckets.list()),
      snapshot: (name, options) =>
        orLastKnown(buckets.snapshot(name, options), () => buckets.snapshot(name, { known: true }))
    }
  }
}
