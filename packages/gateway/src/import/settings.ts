/** Import of a bucket's settings, through the parsers and checks of Cairn's own S3 operations. */
import type { BucketSettings, LifecycleRule } from '@cairn/blocks'
import { readObjectLock } from '../s3/bucket-versioning.ts'
import { readCors } from '../s3/cors-rules.ts'
import { checkLifecycle, readLifecycle } from '../s3/lifecycle-rules.ts'
import { changeSettings } from '../s3/settings-change.ts'
import { BUCKET_TAGS_MAX, readTags } from '../s3/tags.ts'
import { childText, readXml, type XmlElement } from '../s3/xml.ts'
import { importAccess } from './access.ts'
import { importLeadingSlashes, importServerCors } from './implicit-settings.ts'
import { findingOf, type Job } from './job.ts'
import { importSetting } from './setting.ts'
import { importWebsite } from './website.ts'

export type Protection = Pick<BucketSettings, 'versioning' | 'objectLock'>

/** Settings that Cairn lacks. Only the loss of encryption at rest has no effect on applications. */
const UNSUPPORTED = {
  encryption: { kind: 'notice', message: 'server-side encryption: the import decrypts; see --encrypt' },
  logging: { kind: 'omitted', message: "logging: use the node's access log" },
  notification: { kind: 'omitted', message: 'notification: Cairn sends none' },
  replication: { kind: 'omitted', message: 'replication: Cairn replicates only within its network' }
} as const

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
  await importAccess(job)
  await importWebsite(job)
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
