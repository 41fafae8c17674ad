/**
 * Import of a bucket's website. Garage has no policies, and its website alone publishes every object. Its
 * domains are the other names of the bucket.
 */
import type { WebsiteSetting } from '@cairn/blocks'
import { canonicalBucket } from '../s3/address.ts'
import { changeSettings } from '../s3/settings-change.ts'
import { isDomain } from '../s3/website-domains.ts'
import { NO_REDIRECTS, REDIRECTS, readWebsite } from '../s3/website-rules.ts'
import { childText, readXml } from '../s3/xml.ts'
import { SourceError } from './connection.ts'
import { findingOf, type Job } from './job.ts'
import { currentSettings, importSetting } from './setting.ts'

export async function importWebsite(job: Job): Promise<void> {
  let website: WebsiteSetting | undefined
  const isStored = await importSetting(job, 'website', 'website', async (body) => {
    website = await withoutRedirects(job, body)
    return website
  })
  if (!isStored || website === undefined) return
  try {
    if (await isGarage(job)) await importGarageSite(job)
    else await importDomains(job, [job.sourceBucket])
  } catch (error) {
    await job.report({ kind: 'omitted', message: `website: ${findingOf(error).message}` })
  }
}

async function withoutRedirects({ report }: Job, body: Buffer): Promise<WebsiteSetting | undefined> {
  const root = readXml(body)
  // Garage sends an empty element for each part that is not set.
  const parts = root.children.filter(({ children }) => children.length > 0)
  const children = parts.filter(({ name }) => !REDIRECTS.some((redirect) => redirect === name))
  if (children.length < parts.length) await report({ kind: 'omitted', message: `website: ${NO_REDIRECTS}` })
  return children.length === 0 ? undefined : readWebsite({ ...root, children })
}

/**
 * Garage names itself in no header. It is known by its words for a missing GetBucketPolicy.
 * On any other server a website publishes nothing by itself, so a doubt counts against Garage.
 */
async function isGarage({ connection }: Job): Promise<boolean> {
  try {
    await connection.read({ query: { policy: '' } })
    return false
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    return error.status === 501 && error.message.endsWith('Unimplemented action: GetBucketPolicy')
  }
}

async function importGarageSite(job: Job): Promise<void> {
  const { buckets, bucket, report } = job
  // A policy that is there already may be the user's, and narrower.
  if ((await currentSettings(job)).policy === undefined) {
    const Resource = `arn:aws:s3:::${canonicalBucket(bucket)}/*`
    const Statement = [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource }]
    await changeSettings(buckets, bucket, { policy: JSON.stringify({ Version: '2012-10-17', Statement }) })
    await report({ kind: 'notice', message: 'website: as in Garage, anyone may read its objects' })
  }
  await importDomains(job, await aliasesOf(job))
  await report({
    kind: 'notice',
    message: 'website: for the names below the root_domain of Garage, start the nodes with that --s3-domain'
  })
}

/** Garage lists each name as a bucket. Those of one bucket have the same creation time, in milliseconds. */
async function aliasesOf({ connection, sourceBucket }: Job): Promise<string[]> {
  const { children } = readXml(await connection.read({ isService: true }))
  const listed = children.find(({ name }) => name === 'Buckets')?.children ?? []
  const times = new Map(listed.map((one) => [childText(one, 'Name') ?? '', childText(one, 'CreationDate')]))
  const created = times.get(sourceBucket)
  return [sourceBucket, ...[...times.keys()].filter((name) => created && times.get(name) === created)]
}

/** Adds to the domains that the bucket has. One that belongs to another bucket does not cost the others. */
async function importDomains(job: Job, names: readonly string[]): Promise<void> {
  const { buckets, bucket, report } = job
  for (const domain of new Set(names.filter(isDomain))) {
    const { websiteDomains = [] } = await currentSettings(job)
    try {
      await changeSettings(buckets, bucket, { websiteDomains: [...new Set([...websiteDomains, domain])] })
      await report({ kind: 'notice', message: `website: point ${domain} to the S3 port of the nodes` })
    } catch (error) {
      await report({ kind: 'omitted', message: `website: ${findingOf(error).message}` })
    }
  }
}
