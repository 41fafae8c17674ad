/**
 * The host names of websites, other than `BUCKET.DOMAIN`. A host belongs to the bucket that lists it in
 * `websiteDomains`, or else to a website's bucket of the same name. An index in the hidden bucket of the keys
 * leads from a listed domain to its bucket. It counts only while that bucket's settings agree, so deleting a
 * bucket frees its domains.
 */
import { hash } from 'node:crypto'
import { type BucketSettings, EMPTY_FILE } from '@cairn/blocks'
import { CairnError, createLru, isBucketName, KEYS_BUCKET } from '@cairn/core'
import { type Buckets, createSemaphore, type GetOptions, type OpenBucket } from '@cairn/node'
import { hostName, isAddress } from '../http/host.ts'
import { S3Error } from './errors.ts'

/** Prefix of the index's entries, with their format version. The metadata `bucket` has the name. */
const ENTRY = '\0site1\0'
/** Domains of one bucket. A guess: a few names, each with and without www. */
const DOMAINS_MAX = 20
const DOMAIN = /^(?=.{4,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/
/** Age limit of a cached answer, ms. A change reaches every node within this time. */
const CACHE_MS = 5_000
const HOSTS_MAX = 10_000
/** Lookups that run at once, and those that wait. Anyone can ask for any host. */
const LOOKUPS_MAX = 64
const WAITING_MAX = 1_024

export const isDomain = (name: string): boolean => DOMAIN.test(name) && !isAddress(name)

export interface WebsiteHosts {
  /** The host names of this endpoint, which no website gets. */
  domains: readonly string[]
  /** Hosts and origins at which a browser may have the web UI. A bucket's name alone does not claim them. */
  apiHosts(): readonly string[]
}

/**
 * Resolves to the bucket whose website has the host of this header.
 * @param isBucketHost the host has the form `BUCKET.DOMAIN`, and so is not free for a bucket of its name
 */
export type FindWebsite = (header: string | undefined, isBucketHost: boolean) => Promise<string | undefined>

export function createWebsiteFinder(buckets: Buckets, { domains, apiHosts }: WebsiteHosts): FindWebsite {
  const ttl = { ms: CACHE_MS, nowMs: () => performance.now() }
  const cached = createLru<string, Promise<string | undefined>>({ max: HOSTS_MAX, ttl })
  const lookups = createSemaphore(LOOKUPS_MAX, { waitingMax: WAITING_MAX })
  const isApiHost = (host: string) =>
    apiHosts().some((one) => hostName(one.replace(/^\w+:\/\//, '')) === host)
  const lookUp = async (host: string, isBucketHost: boolean): Promise<string | undefined> => {
    const release = await lookups.acquire(1)
    try {
      const { owner } = await ownerOf((name) => latestOrKnown(buckets, name), host)
      if (owner !== undefined || isBucketHost || !isBucketName(host) || isApiHost(host)) return owner
      return (await (await latestOrKnown(buckets, host))?.settings())?.website && host
    } finally {
      release()
    }
  }
  return async (header, isBucketHost) => {
    const host = hostName(header)
    if (host === undefined || !isDomain(host) || domains.includes(host)) return undefined
    let found = cached.get(host)
    if (found === undefined) {
      found = lookUp(host, isBucketHost)
      cached.set(host, found)
      found.catch(() => cached.delete(host)) // the callers get the error
    }
    return await found
  }
}

type Open = (name: string) => Promise<OpenBucket | undefined>

/** Undefined if the bucket does not exist, or this node lacks its encryption key. */
async function openIfAny(buckets: Buckets, name: string, options?: GetOptions) {
  try {
    return await buckets.snapshot(name, options)
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND') || CairnError.is(error, 'WRONG_SECRET')) return undefined
    throw error
  }
}

/** Without a quorum a name that this node does not know counts as absent, or no host name would work. */
async function latestOrKnown(buckets: Buckets, name: string): ReturnType<Open> {
  try {
    return await openIfAny(buckets, name)
  } catch (error) {
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return await openIfAny(buckets, name, { known: true })
  }
}

/** The bucket that has the domain, and the ETag of the index's entry, which may be outdated. */
async function ownerOf(open: Open, domain: string): Promise<{ owner?: string; etag?: string }> {
  const entry = await (await open(KEYS_BUCKET))?.get(ENTRY + domain)
  const owner = entry?.metadata?.bucket
  if (entry === undefined || owner === undefined) return {}
  const { websiteDomains } = (await (await open(owner))?.settings()) ?? {}
  return websiteDomains?.includes(domain) ? { owner, etag: entry.etag } : { etag: entry.etag }
}

/** Call before the settings change. @throws S3Error InvalidArgument */
export async function checkDomains(
  buckets: Buckets,
  bucket: string,
  domains: readonly string[]
): Promise<void> {
  if (domains.length > DOMAINS_MAX)
    throw new S3Error('InvalidArgument', `A website can have ${DOMAINS_MAX} domains.`)
  for (const domain of domains) {
    if (!isDomain(domain)) {
      const problem = `${JSON.stringify(domain.slice(0, 300))} is not a domain.`
      throw new S3Error('InvalidArgument', `${problem} Write it in lower case, like www.example.org.`)
    }
    await freeEntryOf(buckets, bucket, domain)
  }
}

async function freeEntryOf(buckets: Buckets, bucket: string, domain: string) {
  const found = await ownerOf((name) => openIfAny(buckets, name), domain)
  if (found.owner === undefined || found.owner === bucket) return found
  throw new S3Error(
    'InvalidArgument',
    `The domain ${domain} belongs to ${found.owner}. Remove it there first.`
  )
}

/**
 * Updates the index after the settings have changed. If that fails, repeating the change completes it.
 * @throws S3Error InvalidArgument, CairnError PRECONDITION_FAILED if another bucket was faster
 */
export async function indexDomains(
  buckets: Buckets,
  bucket: string,
  { before, after }: Record<'before' | 'after', BucketSettings['websiteDomains']>
): Promise<void> {
  const ownEtag = hash('md5', bucket)
  const object = { cid: EMPTY_FILE, size: 0, etag: ownEtag, modifiedMs: 0, metadata: { bucket } }
  for (const domain of after ?? []) {
    const { owner, etag } = await freeEntryOf(buckets, bucket, domain)
    if (owner === bucket) continue
    await buckets.create(KEYS_BUCKET, { encrypt: false })
    const condition = etag === undefined ? { ifNoneMatch: '*' } : { ifMatch: etag }
    await buckets.change(KEYS_BUCKET, [{ key: ENTRY + domain, object, ...condition }])
  }
  for (const domain of before?.filter((one) => !after?.includes(one)) ?? []) {
    const { owner, etag } = await ownerOf((name) => openIfAny(buckets, name), domain)
    if (owner === undefined && etag === ownEtag)
      await buckets.change(KEYS_BUCKET, [{ key: ENTRY + domain, ifMatch: etag }])
  }
}
