/** Import of one bucket setting from its subresource. */
import { isDeepStrictEqual } from 'node:util'
import type { BucketSettings } from '@cairn/blocks'
import { changeSettings } from '../s3/settings-change.ts'
import { findingOf, type Job } from './job.ts'

export async function currentSettings({ buckets, bucket }: Job): Promise<BucketSettings> {
  return await (await buckets.snapshot(bucket)).settings()
}

/**
 * A setting that the source lacks stays, because the user may have made it in Cairn.
 * @returns false if the setting could not be read or stored, which it has reported
 */
export async function importSetting<Name extends keyof BucketSettings>(
  job: Job,
  name: Name,
  subresource: string,
  parse: (body: Buffer) => BucketSettings[Name] | undefined | Promise<BucketSettings[Name] | undefined>
): Promise<boolean> {
  const { connection, buckets, bucket, report } = job
  try {
    const body = await connection.readOptional(subresource)
    const value = body && (await parse(body))
    if (isDeepStrictEqual(value, (await currentSettings(job))[name])) return true
    if (value !== undefined) await changeSettings(buckets, bucket, { [name]: value })
    else await report({ kind: 'notice', message: `${subresource}: set here but not at the source; it stays` })
    return true
  } catch (error) {
    await report({ kind: 'omitted', message: `${subresource}: ${findingOf(error).message}` })
    return false
  }
}
