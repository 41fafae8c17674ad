/** S3 server on a node's files, buckets and access keys. */
import type { CairnNode } from '@cairn/node'
import { createReadiness } from '../http/readiness.ts'
import { keyRingOf } from './access-keys.ts'
import { countRequest } from './request-records.ts'
import { type ServeS3Options, type ServingS3, serveS3 } from './serve.ts'

export type S3OfNodeOptions = Omit<ServeS3Options, 'files' | 'buckets' | 'keys'>

/** Serves S3 until closed. @throws PORT_IN_USE, BAD_CONFIG */
export function serveS3OfNode(node: CairnNode, options: S3OfNodeOptions = {}): Promise<ServingS3> {
  const { files } = node
  // Each request spreads it, which takes V8 twenty times as long for the original.
  const buckets = { ...(node.buckets.withMinCopies ?? node.buckets) }
  return serveS3({
    ready: createReadiness(node),
    clock: node.clock,
    ...options,
    files,
    buckets,
    keys: keyRingOf(node),
    apiHosts: () => [...(options.apiHosts?.() ?? []), ...node.access.origins.list()],
    onRequest(record) {
      countRequest(node, record)
      if (record.accessKeyId !== undefined) node.credentials.recordUse(record.accessKeyId)
      options.onRequest?.(record)
    }
  })
}
