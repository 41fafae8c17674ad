/** Routes that read and change a bucket's settings as JSON. Values are validated as they are for S3. */

import type { BucketSettings } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { bucketIn, checkIssuedHere, QUOTA, QUOTA_QUERY } from '@cairn/node/routes'
import * as z from 'zod'
import { S3Error } from '../s3/errors.ts'
import { changeSettings } from '../s3/settings-change.ts'
import { jsonRoute } from './route.ts'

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
  quota: QUOTA,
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
  acl: z.enum(['public-read', 'public-read-write']).describe('lets anyone list, or also upload and delete'),
  publicAccessBlock: z.strictObject({
    blockPublicAcls: z.boolean(),
    ignorePublicAcls: z.boolean(),
    blockPublicPolicy: z.boolean(),
    restrictPublicBuckets: z.boolean()
  }),
  dropsLeadingSlashes: z.literal(true).describe('S3 clients may write /KEY for KEY, as in MinIO'),
  website: z.strictObject({ indexDocument: z.string(), errorDocument: z.string().exactOptional() }),
  websiteDomains: texts.describe('further host names of the website'),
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
const response = z.object({ settings: z.object(FIELDS).partial() })

const publicPartOf = ({ importedFrom: _, ...settings }: BucketSettings) => settings

export const BUCKET_SETTINGS_ROUTES = [
  jsonRoute('bucket-settings', 'GET /v1/buckets/:name/settings', {
    summary: 'The settings of a bucket. An absent field means that the feature is off.',
    response,
    run: async ({ node, params }) => ({
      settings: publicPartOf(await (await node.buckets.snapshot(bucketIn(params))).settings())
    })
  }),
  jsonRoute('change-bucket-settings', 'POST /v1/buckets/:name/settings', {
    summary: 'Replaces the given settings of a bucket, atomically. Null removes one.',
    body: z.strictObject(Object.fromEntries(removable) as Removable<typeof FIELDS>),
    bodyBytesMax: BODY_BYTES_MAX,
    response,
    query: QUOTA_QUERY,
    async run({ node, params, query, body, principal }) {
      // A policy would publish what only this node's key decrypts.
      if (principal?.issuedElsewhere && (await node.buckets.encrypted(bucketIn(params))))
        checkIssuedHere({ node, principal }, 'change the settings of an encrypted bucket')
      try {
        return {
          settings: publicPartOf(await changeSettings(node.buckets, bucketIn(params), body, query.only))
        }
      } catch (error) {
        if (!(error instanceof S3Error)) throw error
        throw new CairnError('BAD_REQUEST', error.message, { hint: 'no setting was changed' })
      }
    }
  })
]
