/** Import of objects with SSE-C. Their copies are encrypted under the same key, so clients notice nothing. */
import type { ImportSource } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { LOOPBACK } from '../http/host.ts'
import { CUSTOMER_HEADERS } from '../s3/customer-key.ts'
import { endpointOf, SourceError } from './connection.ts'
import type { Job } from './job.ts'
import type { SourceVersion } from './listing.ts'

/** @throws CairnError BAD_REQUEST if the key would cross a network in plaintext */
export function customerKeyFor(source: ImportSource): Uint8Array | undefined {
  if (source.customerKey === undefined) return undefined
  const { protocol, hostname } = endpointOf(source, 'us-east-1')
  if (protocol === 'https:' || LOOPBACK.includes(hostname)) return Buffer.from(source.customerKey, 'base64')
  throw new CairnError('BAD_REQUEST', 'an SSE-C key is not sent to the source over plain HTTP', {
    hint: "use the source's https:// endpoint"
  })
}

/** The import's key, if the version needs one. No listing shows that, and a plain object refuses it. */
export async function keyOfVersion({ connection, customerKey }: Job, { key, versionId }: SourceVersion) {
  if (customerKey === undefined) return undefined
  try {
    const response = await connection.open({ method: 'HEAD', key, query: { versionId } })
    return `${CUSTOMER_HEADERS}algorithm` in response.resume().headers ? customerKey : undefined
  } catch (error) {
    if (error instanceof SourceError && error.status === 400) return customerKey
    throw error
  }
}
