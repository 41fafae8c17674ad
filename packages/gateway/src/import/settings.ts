/** Import of a bucket's settings, through the parsers and checks of Cairn's own S3 operations. */
import { isDeepStrictEqual } from 'node:util'
import type { BucketSettings, LifecycleRule } from '@cairn/blocks'
import { PUBLIC_READ } from '../s3/acl-header.ts'
import { escapeBucketName } from '../s3/address.ts'
import { readObjectLock } from '../s3/bucket-versioning.ts'
import { readCors } from '../s3/cors-rules.ts'
import { checkLifecycle, readLifecycle } from '../s3/lifecycle-rules.ts'
import { WEBSITE_ALTERNATIVE } from '../s3/refused-operations.ts'
import { readBlock } from '../s3/setting-operations.ts'
import { changeSettings } from '../s3/settings-change.ts'
import { BUCKET_TAGS_MAX, readTags } from '../s3/tags.ts'
import { childText, readXml, type XmlElement } from '../s3/xml.ts'
import { aclOwnerOf, isPublicAcl } from './attributes.ts'
import { importLeadingSlashes, importServerCors } from './implicit-settings.ts'
import { findingOf, type Job } from './job.ts'
import { listTarget } from './target.ts'

export type Protection = Pick<BucketSettings, 'versioning' | 'objectLock'>

/** Settings that Cairn lacks. Only the loss of encryption at rest has no effect on applications. */
const UNSUPPORTED = {
  encryption: { kind: 'notice', message: 'server-side encryption: the import decrypts; see --encrypt' },
  logging: { kind: 'omitted', message: "logging: use the node's access log" },
  notification: { kind: 'omitted', message: 'notification: Cairn sends none' },
  replication: { kind: 'omitted', message: 'replication: Cairn replicates only within its network' },
  website: { kind: 'omitted', message: `website: Cairn hosts none. ${WEBSITE_ALTERNATIVE}` }
} as const

const NO_BLOCK = { blockPublicAcls: false, blockPublicPolicy: false, restrictPublicBuckets: false }

/** They decide what is listed and copied, so a failure to read them ends the import. */
export async function readProtection({
  connection,
  report
}: Pick<Job, 'connection' | 'report'>): Promise<Protection> {
  const versioning = await connection.readOptional('versioning')
  if (versioning === undefined) return {}
  const root = readXml(versioning)
  for (const text of root.children.flatMap(versioningDifferences))
    await report({ kind: 'notice', message: `versioning: ${text}` })
  const status = childText(root, 'Status')
  if (status !== 'Enabled') return status === 'Suspended' ? { versioning: 'suspended' } : {}
  const lock = await connection.readOptional('object-lock')
  return { versioning: 'enabled', ...(lock && { objectLock: readObjectLock(readXml(lock)) }) }
}

/** MinIO's exclusions, MFA delete, and whatever else a server adds to the status. */
function versioningDifferences(option: XmlElement): string[] {
  const { name, text } = option
  if (name === 'Status' || !hasText(option) || /^(false|Disabled)$/.test(text)) return []
  if (name !== 'ExcludedPrefixes') return [`Cairn does not support ${name}`]
  return [`the excluded prefix ${childText(option, 'Prefix')} gets versions in Cairn`]
}

/** The settings that must be in force before the first object. The public access block restricts the rest. */
export async function importFirstSettings(job: Job, { versioning, objectLock }: Protection): Promise<void> {
  const { buckets, bucket } = job
  const snapshot = await buckets.snapshot(bucket)
  const isLockNew = objectLock !== undefined && (await snapshot.settings()).objectLock === undefined
  if (versioning !== undefined)
    await changeSettings(buckets, bucket, { versioning: 'enabled', ...(isLockNew && { objectLock: {} }) })
  await importPublicAccessBlock(job)
  await importSetting(job, 'policy', 'policy', (body) => renamedPolicy(job, body.toString()))
  await importSetting(job, 'acl', 'acl', (body) => (isPublicAcl(readXml(body)) ? PUBLIC_READ : undefined))
  await importCors(job)
  await importLeadingSlashes(job)
  await importSetting(job, 'tags', 'tagging', (body) => readTags(readXml(body), BUCKET_TAGS_MAX))
  for (const [subresource, finding] of Object.entries(UNSUPPORTED)) {
    if (subresource === 'encryption' && snapshot.encrypted !== undefined) continue
    try {
      const body = await job.connection.readOptional(subresource)
      if (body !== undefined && readXml(body).children.some(hasText)) await job.report(finding)
    } catch (error) {
      await job.report({
        kind: 'notice',
        message: `${subresource} was not checked: ${findingOf(error).message}`
      })
    }
  }
}

/**
 * MinIO and Garage accept `public-read` and ignore it, so applications send it for private objects. Cairn
 * would obey it. A bucket that is in use already keeps its behaviour, and gets a warning.
 */
async function importPublicAccessBlock(job: Job): Promise<void> {
  const { buckets, bucket, report } = job
  if (!(await lacksAcls(job)))
    return await importSetting(job, 'publicAccessBlock', 'publicAccessBlock', (body) =>
      readBlock(readXml(body))
    )
  const { publicAccessBlock: current } = await (await buckets.snapshot(bucket)).settings()
  if (current?.ignorePublicAcls) return
  const lead = 'acl: the source ignores public-read on an upload'
  if ((await listTarget(job).next()).done !== true) {
    const message = `${lead}, but this bucket makes such an object public. To stop that, set IgnorePublicAcls`
    return await report({ kind: 'notice', message })
  }
  const publicAccessBlock = { ...NO_BLOCK, ...current, ignorePublicAcls: true }
  await changeSettings(buckets, bucket, { publicAccessBlock })
  await report({ kind: 'notice', message: `${lead}, so this bucket does too (IgnorePublicAcls)` })
}

/** A server without ACLs has none for the bucket, or makes one up. */
async function lacksAcls({ connection }: Job): Promise<boolean> {
  try {
    const body = await connection.readOptional('acl')
    return body === undefined || aclOwnerOf(readXml(body)) === undefined
  } catch (error) {
    findingOf(error) // the import of the ACL reports it
    return false
  }
}

async function importCors(job: Job): Promise<void> {
  try {
    const body = await job.connection.readOptional('cors')
    if (body === undefined) await importServerCors(job)
    else await changeSettings(job.buckets, job.bucket, { cors: readCors(readXml(body)) })
  } catch (error) {
    await job.report({ kind: 'omitted', message: `cors: ${findingOf(error).message}` })
  }
}

/** The settings that would act on objects while they arrive. */
export async function importLastSettings(job: Job, protection: Protection): Promise<void> {
  await changeSettings(job.buckets, job.bucket, protection)
  await importSetting(job, 'lifecycle', 'lifecycle', (body) => readRules(job, readXml(body)))
}

/** A setting that the source lacks stays, because the user may have made it in Cairn. */
async function importSetting<Name extends keyof BucketSettings>(
  { connection, buckets, bucket, report }: Job,
  name: Name,
  subresource: string,
  parse: (body: Buffer) => BucketSettings[Name] | undefined | Promise<BucketSettings[Name] | undefined>
): Promise<void> {
  try {
    const body = await connection.readOptional(subresource)
    const value = body && (await parse(body))
    const current = (await (await buckets.snapshot(bucket)).settings())[name]
    if (isDeepStrictEqual(value, current)) return
    if (value !== undefined) await changeSettings(buckets, bucket, { [name]: value })
    else await report({ kind: 'notice', message: `${subresource}: set here but not at the source; it stays` })
  } catch (error) {
    await report({ kind: 'omitted', message: `${subresource}: ${findingOf(error).message}` })
  }
}

function renamedPolicy({ sourceBucket, bucket }: Job, policy: string): string {
  const rename = (text: string, end: string) =>
    text.replaceAll(`:::${sourceBucket}${end}`, () => `:::${escapeBucketName(bucket)}${end}`)
  return ['/', '"'].reduce(rename, policy)
}

const hasText = ({ text, children }: XmlElement): boolean => text.trim() !== '' || children.some(hasText)

/** Reads the rules one by one, so that one which Cairn refuses does not cost the others. */
async function readRules({ report }: Job, root: XmlElement): Promise<LifecycleRule[] | undefined> {
  const rules: LifecycleRule[] = []
  for (const [index, rule] of root.children.filter(({ name }) => name === 'Rule').entries()) {
    const id = childText(rule, 'ID') || `imported-${index + 1}`
    const parts = rule.children.filter(hasText)
    const children = parts.filter(({ name }) => !name.endsWith('Transition'))
    if (children.length < parts.length) {
      await report({ kind: 'notice', message: `lifecycle rule ${id}: there are no transitions in Cairn` })
      if (children.every(({ name }) => /^(ID|Status|Prefix|Filter)$/.test(name))) continue
    }
    if (!children.some(({ name }) => name === 'Filter' || name === 'Prefix'))
      children.push({ name: 'Filter', text: '', children: [] })
    try {
      const parsed = readLifecycle({ ...root, children: [{ ...rule, children }] }).map((one) => ({
        ...one,
        id
      }))
      checkLifecycle(parsed)
      rules.push(...parsed)
    } catch (error) {
      await report({ kind: 'omitted', message: `lifecycle rule ${id}: ${findingOf(error).message}` })
    }
  }
  return rules.length > 0 ? rules : undefined
}
