/**
 * Import of the settings that decide who may use the bucket: the public access block, the policy and the ACL.
 * A restriction is stored before what it restricts. Where one cannot be read or stored, the bucket gets a
 * stricter one, so that it is never more public than its source.
 */
import type { PublicAccessBlock } from '@cairn/blocks'
import { PUBLIC_READ } from '../s3/acl-header.ts'
import { readBlock } from '../s3/setting-operations.ts'
import { changeSettings } from '../s3/settings-change.ts'
import { readXml } from '../s3/xml.ts'
import { aclOwnerOf, isPublicAcl } from './attributes.ts'
import { findingOf, type Job } from './job.ts'
import { translatePolicy } from './policy.ts'
import { currentSettings, importSetting } from './setting.ts'
import { listTarget } from './target.ts'

const NO_BLOCK: PublicAccessBlock = {
  blockPublicAcls: false,
  ignorePublicAcls: false,
  blockPublicPolicy: false,
  restrictPublicBuckets: false
}

export async function importAccess(job: Job): Promise<void> {
  const hasAcls = await sourceHasAcls(job)
  const parseBlock = (body: Buffer) => readBlock(readXml(body))
  if (!hasAcls) await ignoreAcls(job)
  else if (!(await importSetting(job, 'publicAccessBlock', 'publicAccessBlock', parseBlock))) {
    const closed = { ignorePublicAcls: true, restrictPublicBuckets: true }
    await restrict(job, closed, 'publicAccessBlock: without it, nothing is public')
  }
  const hasPolicy = await importSetting(job, 'policy', 'policy', (body) => translatePolicy(job, `${body}`))
  // At the source, a Deny of that policy may override public ACLs.
  if (hasAcls && !hasPolicy)
    await restrict(job, { ignorePublicAcls: true }, 'policy: without it, ACLs open nothing')
  await importSetting(job, 'acl', 'acl', (body) => (isPublicAcl(readXml(body)) ? PUBLIC_READ : undefined))
}

/** Adds to the bucket's public access block, and reports that. */
async function restrict(job: Job, flags: Partial<PublicAccessBlock>, why: string): Promise<void> {
  const publicAccessBlock = { ...NO_BLOCK, ...(await currentSettings(job)).publicAccessBlock, ...flags }
  await changeSettings(job.buckets, job.bucket, { publicAccessBlock })
  const names = Object.keys(flags).map((name) => name.replace(/^./, (first) => first.toUpperCase()))
  await job.report({ kind: 'notice', message: `${why} (${names.join(', ')})` })
}

/**
 * MinIO and Garage accept `public-read` and ignore it, so applications send it for private objects. Cairn
 * would obey it. A bucket that is in use already keeps its behaviour, and gets a warning.
 */
async function ignoreAcls(job: Job): Promise<void> {
  if ((await currentSettings(job)).publicAccessBlock?.ignorePublicAcls) return
  const lead = 'acl: the source ignores public-read on an upload'
  if ((await listTarget(job).next()).done === true)
    return await restrict(job, { ignorePublicAcls: true }, `${lead}, so this bucket does too`)
  const message = `${lead}, but this bucket makes such an object public. To stop that, set IgnorePublicAcls`
  await job.report({ kind: 'notice', message })
}

/** A server without ACLs has none for the bucket, or makes one up. */
async function sourceHasAcls({ connection }: Job): Promise<boolean> {
  try {
    const body = await connection.readOptional('acl')
    return body !== undefined && aclOwnerOf(readXml(body)) !== undefined
  } catch (error) {
    findingOf(error) // the import of the ACL reports it
    return true
  }
}
