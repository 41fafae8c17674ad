/**
 * Virtual-hosted addressing: `BUCKET.localhost`, and `BUCKET.DOMAIN` for each configured domain. Any other
 * host is path-style, and a request that could mean two different buckets is refused.
 */

import { isBucketName } from '@cairn/core'
import { hostName, isAddress } from '../http/host.ts'
import type { Address } from './address.ts'
import { S3Error } from './errors.ts'

/** `NAME.localhost` with one of these names is a local proxy, unless such a bucket exists. */
const PROXY_NAMES = new Set(['api', 'cairn', 'garage', 'minio', 'objects', 'storage', 'store'])

export interface Hosts {
  /** In lower case, without ports. */
  domains: readonly string[]
  isBucket(name: string): Promise<boolean>
}

/** The bucket that the Host header names. Undefined for a path-style request. */
export async function bucketOfHost(
  header: string | undefined,
  { domains, isBucket }: Hosts
): Promise<string | undefined> {
  const host = hostName(header)
  if (host === undefined || domains.includes(host)) return undefined
  const [domain] = domains.filter((each) => host.endsWith(`.${each}`)).sort((a, b) => b.length - a.length)
  if (domain !== undefined) return host.slice(0, -domain.length - 1)
  const name = /^(.+)\.localhost$/.exec(host)?.[1]
  if (name === undefined || !isBucketName(name)) return undefined
  const labels = name.split('.')
  const mayBeProxy = labels.includes('s3') || labels.some((label) => PROXY_NAMES.has(label))
  return !mayBeProxy || (await isBucket(name)) ? name : undefined
}

/**
 * Refuses a path-style request whose unconfigured host begins with the name of another bucket.
 * @throws S3Error InvalidRequest
 */
export async function refuseAmbiguous(
  header: string | undefined,
  { bucket, query }: Address,
  { domains, isBucket }: Hosts
): Promise<void> {
  const host = hostName(header)
  if (host === undefined || isAddress(host) || domains.includes(host)) return
  if (bucket === '' && query.every(([name]) => name === 'x-id')) return // ListBuckets
  const labels = host.split('.')
  for (let count = 1; count < labels.length; count++) {
    const name = labels.slice(0, count).join('.')
    if (name === bucket || !isBucketName(name) || !(await isBucket(name))) continue
    throw new S3Error(
      'InvalidRequest',
      `The host ${host} begins with the name of the bucket ${name}, so the request is ambiguous. ` +
        `Start the node with --s3-domain ${labels.slice(count).join('.')} if the host names the bucket, ` +
        `or with --s3-domain ${host} if it is the endpoint.`
    )
  }
}
