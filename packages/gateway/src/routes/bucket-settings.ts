/** Routes that read and change a bucket's settings as JSON. Values are validated as they are for S3. */
import { CairnError, fromRefName } from '@cairn/core'
import type { NodeBuckets } from '@cairn/node'
import * as z from 'zod'
import { check } from '../http/schemas.ts'
import { S3Error } from '../s3/errors.ts'
import { changeSettings } from '../s3/settings-change.ts'
import { checkOpen } from '../web/names.ts'

/** Size limit of a change, bytes. It may be indented, and the stored settings are not. */
const BODY_BYTES_MAX = 64 * 1024

const texts = z.array(z.string())
const tags = z.record(z.string(), z.string())
const count = z.int().nonnegative().exactOptional()
const positive = z.int().positive().exactOptional()

const FIELDS = {
  versioning: z.enum(['enabled', 'suspended']),
  objectLock: z.strictObject({
    defaultRetention: z
      .strictObject({ mode: z.enum(['governance', 'compliance']), days: positive, years: positive })
      .refine(({ days, years }) => (days === undefined) !== (years === undefined), 'give days or years')
      .exactOptional()
  }),
  quota: z.strictObject({ bytes: count, objects: count }),
  cors: z.array(
    z.strictObject({
      id: z.string().exactOptional(),
      origins: texts,
      methods: texts,
      allowedHeaders: texts.exactOptional(),
      exposeHeaders: texts.exactOptional(),
      maxAgeSeconds: count
    })
  ),
  policy: z.string().describe('an S3 bucket policy, as JSON text'),
  acl: z.literal('public-read').describe('lets anyone list the bucket'),
  publicAccessBlock: z.strictObject({
    blockPublicAcls: z.boolean(),
    ignorePublicAcls: z.boolean(),
    blockPublicPolicy: z.boolean(),
    restrictPublicBuckets: z.boolean()
  }),
  tags,
  transitionMinimumSize: z.literal('varies_by_storage_class').describe('only returned to S3 clients'),
  lifecycle: z.array(
    z.strictObject({
      id: z.string(),
      enabled: z.boolean(),
      prefix: z.string().exactOptional(),
      hasLegacyPrefix: z.boolean().exactOptional(),
      tags: tags.exactOptional(),
      largerThan: count,
      smallerThan: count,
      expireDays: positive,
      expireAtMs: count,
      expireDeleteMarkers: z.boolean().exactOptional(),
      noncurrentDays: positive,
      noncurrentKept: positive,
      abortUploadDays: positive
    })
  )
}

type Removable<Shape> = {
  [Name in keyof Shape]: Shape[Name] extends z.ZodType
    ? z.ZodExactOptional<z.ZodNullable<Shape[Name]>>
    : never
}
const removable = Object.entries(FIELDS).map(([name, field]) => [name, field.nullable().exactOptional()])

export const SETTINGS_SCHEMAS = {
  settings: z.object(FIELDS).partial(),
  usage: z.object({
    objects: z.int(),
    bytes: z.int(),
    noncurrentObjects: z.int(),
    noncurrentBytes: z.int(),
    uploadBytes: z.int().describe('the parts of unfinished multipart uploads'),
    quota: FIELDS.quota
  }),
  change: z.strictObject(Object.fromEntries(removable) as Removable<typeof FIELDS>)
}

interface SettingsRequest {
  params: Record<string, string>
  json(bytesMax: number): Promise<unknown>
}

export function bucketSettingsRoutes(buckets: NodeBuckets) {
  const bucketIn = ({ params: { name = '' } }: SettingsRequest): string => {
    checkOpen(name)
    return fromRefName(name)
  }
  return {
    'bucket-settings': async (request: SettingsRequest) => ({
      settings: await (await buckets.snapshot(bucketIn(request))).settings()
    }),
    'bucket-usage': (request: SettingsRequest) => buckets.usage(bucketIn(request)),
    'change-bucket-settings': async (request: SettingsRequest) => {
      const change = check(SETTINGS_SCHEMAS.change, await request.json(BODY_BYTES_MAX))
      try {
        return { settings: await changeSettings(buckets, bucketIn(request), change) }
      } catch (error) {
        if (!(error instanceof S3Error)) throw error
        throw new CairnError('BAD_REQUEST', error.message, { hint: 'no setting was changed' })
      }
    }
  }
}
