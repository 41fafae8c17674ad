/** The condition keys of policies, and their values in a request. A value is what the operation acts on. */
import { headerText } from '../http/header-text.ts'
import { clientOf } from '../http/proxies.ts'
import { decode, queryValue } from './address.ts'
import { type AccessRequest, ALREADY_JUDGED, type Condition, UNKNOWN } from './evaluator.ts'
import { isForObjects, kindOf, type Permission } from './permissions.ts'
import type { S3Request } from './request.ts'

export type ValueType = 'text' | 'number' | 'time' | 'boolean' | 'address'
type Value = ReturnType<AccessRequest['conditionValue']>

/** What the values come from. */
export interface RequestContext {
  request: S3Request
  principal: string | undefined
  versionId: string | undefined
  /** The prefix of a listing, if it is not the request's own. */
  prefix?: string | undefined
}

interface KeyDefinition extends Pick<Condition, 'needs'> {
  type: ValueType
  /** Whether requests for this permission can have the key. Without it, all can. */
  fits?: (permission: Permission) => boolean
  read(context: RequestContext): Value
}

const text = (read: KeyDefinition['read']): KeyDefinition => ({ type: 'text', read })
const header = (name: string) => text(({ request }) => headerText(request.req.headers, name))

/** The later requests of a multipart upload do not repeat the headers of the new object. */
const CONTINUING = /^(UploadPart(Copy)?|CompleteMultipartUpload)$/

const isUpload = (permission: Permission): boolean => permission === 's3:PutObject'
const hasContent = (permission: Permission): boolean =>
  /^s3:(PutObject|GetObject(Version)?(Attributes)?)$/.test(permission)
const isListing = (permission: Permission): boolean => kindOf(permission) === 'list'
const setsAcl = (permission: Permission): boolean =>
  /^s3:(PutObject|CreateBucket|Put\w+Acl)$/.test(permission)

const objectHeader = (name: string, fits = isUpload): KeyDefinition => ({
  type: 'text',
  fits,
  read: ({ request: { operation, req } }) =>
    CONTINUING.test(operation.name) ? ALREADY_JUDGED : headerText(req.headers, name)
})

function listingParameter({ request }: RequestContext, name: string, absent?: string): Value {
  return isListing(request.operation.permission) ? (queryValue(request, name) ?? absent) : undefined
}

/** `BUCKET/KEY`, however the client has encoded it. */
function copySource({ request }: RequestContext): Value {
  const [path] = headerText(request.req.headers, 'x-amz-copy-source')?.split('?versionId=') ?? []
  const isCopy = /^(CopyObject|UploadPartCopy)$/.test(request.operation.name)
  return isCopy && path !== undefined ? decode(path).replace(/^\//, '') : undefined
}

const client = ({ request }: RequestContext) => clientOf(request.req, request.s3.proxies)

const KEYS: Readonly<Record<string, KeyDefinition>> = {
  'aws:CurrentTime': {
    type: 'time',
    needs: 'clock',
    read: ({ request }) => new Date(request.s3.now()).toISOString()
  },
  'aws:EpochTime': {
    type: 'number',
    needs: 'clock',
    read: ({ request }) => `${Math.floor(request.s3.now() / 1_000)}`
  },
  'aws:PrincipalType': text(({ principal }) => (principal === undefined ? 'Anonymous' : 'User')),
  'aws:Referer': header('referer'),
  'aws:SecureTransport': { type: 'boolean', read: (context) => `${client(context).isSecure}` },
  'aws:SourceIp': { type: 'address', read: (context) => client(context).address ?? UNKNOWN },
  'aws:UserAgent': header('user-agent'),
  'aws:userid': text(({ principal }) => principal),
  'aws:username': text(({ principal }) => principal),
  's3:delimiter': {
    type: 'text',
    fits: isListing,
    read: (context) => listingParameter(context, 'delimiter')
  },
  's3:max-keys': {
    type: 'number',
    fits: isListing,
    read: (context) => listingParameter(context, 'max-keys') || undefined
  },
  's3:prefix': {
    type: 'text',
    fits: isListing,
    read: (context) => context.prefix ?? listingParameter(context, 'prefix', '')
  },
  's3:VersionId': { type: 'text', fits: isForObjects, read: ({ versionId }) => versionId },
  's3:x-amz-acl': objectHeader('x-amz-acl', setsAcl),
  's3:x-amz-copy-source': { type: 'text', fits: isUpload, read: copySource },
  's3:x-amz-metadata-directive': objectHeader('x-amz-metadata-directive'),
  's3:x-amz-server-side-encryption': objectHeader('x-amz-server-side-encryption', hasContent),
  's3:x-amz-server-side-encryption-customer-algorithm': objectHeader(
    'x-amz-server-side-encryption-customer-algorithm',
    hasContent
  ),
  's3:x-amz-storage-class': objectHeader('x-amz-storage-class')
}
const BY_LOWER_CASE = new Map(Object.entries(KEYS).map(([name, key]) => [name.toLowerCase(), key]))
const OBJECT_TAG = /^s3:ExistingObjectTag\/(.+)$/is

/** For messages. */
export const CONDITION_KEYS = [...Object.keys(KEYS), 's3:ExistingObjectTag/TAG'].join(', ')

interface ConditionKey extends Omit<KeyDefinition, 'read'> {
  read(request: AccessRequest): Value
}

/** Undefined if Cairn has no such key. */
export function conditionKeyOf(name: string): ConditionKey | undefined {
  const tag = OBJECT_TAG.exec(name)?.[1]
  if (tag !== undefined) {
    const read = ({ object }: AccessRequest) =>
      Object.hasOwn(object?.tags ?? {}, tag) ? object?.tags?.[tag] : undefined
    return { type: 'text', needs: 'object', fits: isForObjects, read }
  }
  const lowerCase = name.toLowerCase()
  const key = BY_LOWER_CASE.get(lowerCase)
  return key && { ...key, read: (request) => request.conditionValue(lowerCase) }
}

/** Implements `AccessRequest.conditionValue`. */
export function conditionValue(context: RequestContext, name: string): Value {
  return BY_LOWER_CASE.get(name)?.read(context)
}
