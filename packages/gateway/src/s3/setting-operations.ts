/** The Get, Put and Delete operations of each stored bucket setting, as rows of the operation table. */

import type { BucketSettings, PublicAccessBlock } from '@cairn/blocks'
import { sendBody } from '../http/streams.ts'
import { openBody, readAll } from './body.ts'
import { isPublicBucket } from './bucket-statements.ts'
import { readCors, writeCors } from './cors-rules.ts'
import { type S3Code, S3Error } from './errors.ts'
import { minimumSizeHeaders, readLifecycle, readMinimumSize, writeLifecycle } from './lifecycle-rules.ts'
import type { Permission } from './permissions.ts'
import { type S3Request, sendEmpty, sendXml } from './request.ts'
import { changeSettings, type SettingsChange } from './settings-change.ts'
import { settingsOf } from './shared-snapshot.ts'
import { BUCKET_TAGS_MAX, readTags, writeTags } from './tags.ts'
import { readWebsite, writeWebsite } from './website-rules.ts'
import { element, readXml, type XmlElement } from './xml.ts'
import { rootFields } from './xml-fields.ts'

/** Size limit of a setting's document, bytes. S3's own limit for CORS. */
const BODY_BYTES_MAX = 64 * 1024

type Row = S3Request['operation'] & { route: string; run(request: S3Request): Promise<void> }

interface Setting<Name extends keyof BucketSettings> {
  field: Name
  subresource: string
  names: { get: string; put: string; delete: string }
  /** A Delete needs the permission of a Put, unless it has its own. */
  permissions: { get: Permission; put: Permission; delete?: Permission }
  /** The error of a Get while the setting is absent. */
  absent: S3Code
  putStatus: 200 | 204
  parse(body: Uint8Array): NonNullable<BucketSettings[Name]>
  send(request: S3Request, value: NonNullable<BucketSettings[Name]>): void
  /** Further settings, which travel in the headers of Put and Get. */
  headers?: {
    read(request: S3Request): SettingsChange
    write(settings: BucketSettings): Record<string, string>
  }
}

/** @throws S3Error EntityTooLarge, BadDigest */
export function readSettingBody({ req, res, signed }: S3Request): Promise<Uint8Array> {
  return readAll(openBody(req, res, signed, { optional: true }), BODY_BYTES_MAX)
}

function operationsOf<Name extends keyof BucketSettings>(setting: Setting<Name>): Row[] {
  const { field, subresource, names, permissions, headers } = setting
  const setHeaders = ({ res }: S3Request, settings: BucketSettings): void => {
    for (const [name, value] of Object.entries(headers?.write(settings) ?? {})) res.setHeader(name, value)
  }
  const get = async (request: S3Request): Promise<void> => {
    const settings = await settingsOf(request)
    const value = settings[field]
    if (value === undefined)
      throw new S3Error(setting.absent, `The bucket has no ${subresource}.`, { BucketName: request.bucket })
    setHeaders(request, settings)
    setting.send(request, value)
  }
  const put = async (request: S3Request): Promise<void> => {
    const value = setting.parse(await readSettingBody(request))
    const change = { [field]: value, ...headers?.read(request) }
    setHeaders(request, await changeSettings(request.s3.buckets, request.bucket, change))
    sendEmpty(request, setting.putStatus)
  }
  const remove = async (request: S3Request): Promise<void> => {
    await changeSettings(request.s3.buckets, request.bucket, { [field]: null })
    sendEmpty(request, 204)
  }
  return [
    { name: names.get, permission: permissions.get, route: `GET /bucket?${subresource}`, run: get },
    { name: names.put, permission: permissions.put, route: `PUT /bucket?${subresource}`, run: put },
    {
      name: names.delete,
      permission: permissions.delete ?? permissions.put,
      route: `DELETE /bucket?${subresource}`,
      run: remove
    }
  ]
}

const namesOf = (noun: string) => ({ get: `Get${noun}`, put: `Put${noun}`, delete: `Delete${noun}` })

const BLOCK_ELEMENTS = {
  blockPublicAcls: 'BlockPublicAcls',
  ignorePublicAcls: 'IgnorePublicAcls',
  blockPublicPolicy: 'BlockPublicPolicy',
  restrictPublicBuckets: 'RestrictPublicBuckets'
} as const
const BLOCK_FIELDS = Object.keys(BLOCK_ELEMENTS) as (keyof PublicAccessBlock)[]

export function readBlock(root: XmlElement): PublicAccessBlock {
  const fields = rootFields(root, 'PublicAccessBlockConfiguration', Object.values(BLOCK_ELEMENTS))
  const flags = BLOCK_FIELDS.map((field) => [field, fields.boolean(BLOCK_ELEMENTS[field]) ?? false])
  return Object.fromEntries(flags)
}

async function getPolicyStatus(request: S3Request): Promise<void> {
  sendXml(request, 'PolicyStatus', [element('IsPublic', isPublicBucket(await settingsOf(request)))])
}

export const SETTING_OPERATIONS: readonly Row[] = [
  ...operationsOf({
    field: 'cors',
    subresource: 'cors',
    names: namesOf('BucketCors'),
    permissions: { get: 's3:GetBucketCORS', put: 's3:PutBucketCORS', delete: 's3:DeleteBucketCORS' },
    absent: 'NoSuchCORSConfiguration',
    putStatus: 200,
    parse: (body) => readCors(readXml(body)),
    send: (request, rules) => sendXml(request, 'CORSConfiguration', writeCors(rules))
  }),
  ...operationsOf({
    field: 'policy',
    subresource: 'policy',
    names: namesOf('BucketPolicy'),
    permissions: { get: 's3:GetBucketPolicy', put: 's3:PutBucketPolicy', delete: 's3:DeleteBucketPolicy' },
    absent: 'NoSuchBucketPolicy',
    putStatus: 204,
    parse: (body) => new TextDecoder().decode(body),
    send: ({ res }, policy) => sendBody(res, 200, 'application/json', policy)
  }),
  {
    name: 'GetBucketPolicyStatus',
    permission: 's3:GetBucketPolicyStatus',
    route: 'GET /bucket?policyStatus',
    run: getPolicyStatus
  },
  ...operationsOf({
    field: 'publicAccessBlock',
    subresource: 'publicAccessBlock',
    names: namesOf('PublicAccessBlock'),
    permissions: { get: 's3:GetBucketPublicAccessBlock', put: 's3:PutBucketPublicAccessBlock' },
    absent: 'NoSuchPublicAccessBlockConfiguration',
    putStatus: 200,
    parse: (body) => readBlock(readXml(body)),
    send(request, block) {
      const flags = BLOCK_FIELDS.map((field) => element(BLOCK_ELEMENTS[field], block[field]))
      sendXml(request, 'PublicAccessBlockConfiguration', flags)
    }
  }),
  ...operationsOf({
    field: 'lifecycle',
    subresource: 'lifecycle',
    names: { ...namesOf('BucketLifecycleConfiguration'), delete: 'DeleteBucketLifecycle' },
    permissions: { get: 's3:GetLifecycleConfiguration', put: 's3:PutLifecycleConfiguration' },
    absent: 'NoSuchLifecycleConfiguration',
    putStatus: 200,
    parse: (body) => readLifecycle(readXml(body)),
    send: (request, rules) => sendXml(request, 'LifecycleConfiguration', writeLifecycle(rules)),
    headers: {
      read: (request) => ({ transitionMinimumSize: readMinimumSize(request) }),
      write: minimumSizeHeaders
    }
  }),
  ...operationsOf({
    field: 'website',
    subresource: 'website',
    names: namesOf('BucketWebsite'),
    permissions: { get: 's3:GetBucketWebsite', put: 's3:PutBucketWebsite', delete: 's3:DeleteBucketWebsite' },
    absent: 'NoSuchWebsiteConfiguration',
    putStatus: 200,
    parse: (body) => readWebsite(readXml(body)),
    send: (request, website) => sendXml(request, 'WebsiteConfiguration', writeWebsite(website))
  }),
  ...operationsOf({
    field: 'tags',
    subresource: 'tagging',
    names: namesOf('BucketTagging'),
    permissions: { get: 's3:GetBucketTagging', put: 's3:PutBucketTagging' },
    absent: 'NoSuchTagSet',
    putStatus: 204,
    parse: (body) => readTags(readXml(body), BUCKET_TAGS_MAX),
    send: (request, tags) => sendXml(request, 'Tagging', writeTags(tags))
  })
]
