/** PostObject: an upload by HTML form. Once its policy is verified, the form is stored like a PutObject. */

import { createHmac } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { omitUndefined } from '@cairn/core'
import { schemeOf } from '../http/host.ts'
import { headerBytes, STORED_HEADERS } from '../http/stored-headers.ts'
import { sendBody } from '../http/streams.ts'
import { ACL_HEADER } from './acl-header.ts'
import { encode, escapeBucketName, KEY_BYTES_MAX } from './address.ts'
import { watchKey } from './authentication.ts'
import { authorizeRequest } from './authorization.ts'
import { openBody, receive } from './body.ts'
import { HEADER_NAME } from './cors-rules.ts'
import { S3Error } from './errors.ts'
import { resolveKey } from './leading-slashes.ts'
import { refuseUnknown } from './metadata.ts'
import { OBJECT_TAGS_MAX } from './object-tags.ts'
import { storeObject } from './objects.ts'
import { type Form, withForm } from './post-form.ts'
import { checkPostPolicy, type PostPolicy, parsePostPolicy } from './post-policy.ts'
import { type S3Request, sendEmpty } from './request.ts'
import { annotateRequest } from './request-records.ts'
import { noSignedChunks } from './signature-v2.ts'
import {
  type Access,
  ANONYMOUS,
  accessOf,
  constantTimeEqual,
  credentialOf,
  type Keys,
  signingKey,
  UNSIGNED
} from './signature-v4.ts'
import { readTags } from './tags.ts'
import { element, readXml, XML_DECLARATION } from './xml.ts'

type Fields = Form['fields']

// biome-ignore lint/suspicious/noTemplateCurlyInString: S3's placeholder
const FILENAME = '${filename}'
/** Fields that stand for the header of the same name. */
const HEADER_FIELDS = ['content-type', 'content-md5', ...STORED_HEADERS]
const AMZ_HEADER_FIELD =
  /^x-amz-(acl|storage-class|object-lock-(mode|retain-until-date|legal-hold)|(meta|checksum)-.+)$/
const ENCRYPTION_FIELD = /^x-amz-server-side-encryption(-customer-(algorithm|key|key-md5))?$/
const SIGNING_FIELD = /^x-amz-(algorithm|credential|date|signature|security-token)$/
const V2_FIELD = /^(awsaccesskeyid|signature)$/
/** Request headers that would affect the object. The policy does not cover them, so they are dropped. */
const OBJECT_HEADER = /^(x-amz-.*|content-.*|if-.*|cache-control|expires)$/

export async function postObject(received: S3Request): Promise<void> {
  const { s3, bucket, req, res } = received
  await withForm(req.headers['content-type'] ?? '', receive(req, res), async (form) => {
    const key = keyOf(form)
    const { access, accessKeyId } = await authenticateForm(form.fields, s3.keys)
    annotateRequest(res, { key, accessKeyId })
    const policy = access === ANONYMOUS ? undefined : parsePostPolicy(required(form.fields, 'policy'))
    const fields = new Map([...form.fields, ['key', key], ['bucket', escapeBucketName(bucket)]])
    if (policy !== undefined) {
      await s3.clock?.check('tell whether the policy has expired')
      checkPostPolicy(policy, fields, s3.now())
    }
    const others = Object.entries(req.headers).filter(([name]) => !OBJECT_HEADER.test(name))
    req.headers = { ...Object.fromEntries(others), ...headersOf(fields) }
    const signed = {
      access,
      ...omitUndefined({ accessKeyId }),
      payload: UNSIGNED,
      chain: { next: noSignedChunks }
    }
    watchKey(res, s3.keys, signed)
    const request = await authorizeRequest({ ...received, key: await resolveKey(received, key), signed })
    await storeObject(
      request,
      openBody(req, res, signed, { part: policy ? withinSizes(form.file, policy) : form.file })
    )
    sendResult(request, fields)
  })
}

function required(fields: Fields, name: string): string {
  const value = fields.get(name)
  if (value) return value
  throw new S3Error('InvalidArgument', `The form needs a field named ${name}, before the file.`)
}

function keyOf({ fields, filename }: Form): string {
  const key = required(fields, 'key').replaceAll(FILENAME, () => filename)
  if (Buffer.byteLength(key) > KEY_BYTES_MAX)
    throw new S3Error('KeyTooLongError', `The key is longer than ${KEY_BYTES_MAX} bytes.`)
  if (key === '' || key.includes('\0') || !key.isWellFormed())
    throw new S3Error('InvalidArgument', 'The key must be text without U+0000, and cannot be empty.')
  return key
}

/** Verifies the policy's signature, of Version 4 or 2. A form with neither is anonymous. */
async function authenticateForm(fields: Fields, keys: Keys) {
  const policy = fields.get('policy')
  const isUnsigned = ![...fields.keys()].some((name) => SIGNING_FIELD.test(name) || V2_FIELD.test(name))
  if (policy === undefined && isUnsigned) return { access: ANONYMOUS, accessKeyId: undefined }
  if (policy === undefined) throw new S3Error('AccessDenied', 'The form has a signature, but no policy.')
  const verify = async (accessKeyId: string, signature: string, sign: (access: Access) => string) => {
    const access = await accessOf(keys, accessKeyId)
    if (constantTimeEqual(sign(access), signature)) return { access, accessKeyId }
    throw new S3Error('SignatureDoesNotMatch', "The signature does not match the form's policy.")
  }
  if (fields.has('awsaccesskeyid'))
    return await verify(required(fields, 'awsaccesskeyid'), required(fields, 'signature'), ({ secret }) =>
      createHmac('sha1', secret).update(policy).digest('base64')
    )
  if (required(fields, 'x-amz-algorithm') !== 'AWS4-HMAC-SHA256')
    throw new S3Error('InvalidArgument', 'x-amz-algorithm must be AWS4-HMAC-SHA256.')
  const signature = required(fields, 'x-amz-signature')
  const { accessKeyId, scope } = credentialOf(required(fields, 'x-amz-credential'), 'InvalidArgument')
  return await verify(accessKeyId, signature, (access) =>
    createHmac('sha256', signingKey(access, scope)).update(policy).digest('hex')
  )
}

/** The headers of the equivalent PutObject. @throws S3Error NotImplemented */
function headersOf(fields: Fields): IncomingHttpHeaders {
  const headers: Record<string, string> = {}
  for (const [name, value] of fields) {
    if (name === 'acl') headers[ACL_HEADER] = headerBytes(value)
    else if (name === 'tagging' && value !== '') {
      const tags = Object.entries(readTags(readXml(Buffer.from(value)), OBJECT_TAGS_MAX))
      headers['x-amz-tagging'] = tags.map((tag) => tag.map((text) => encode(text)).join('=')).join('&')
    } else if (HEADER_FIELDS.includes(name) || (name.startsWith('x-amz-') && !SIGNING_FIELD.test(name)))
      headers[name] = headerBytes(value)
  }
  refuseUnknown(headers)
  const isKnown = (name: string) =>
    ENCRYPTION_FIELD.test(name) || SIGNING_FIELD.test(name) || AMZ_HEADER_FIELD.test(name)
  const other = [...fields.keys()].find(
    (name) => name.startsWith('x-amz-') && !(isKnown(name) && HEADER_NAME.test(name))
  )
  if (other === undefined) return headers
  throw new S3Error('NotImplemented', `Cairn does not support the form field ${other}.`)
}

async function* withinSizes(
  file: Form['file'],
  { bytesMin, bytesMax }: PostPolicy
): AsyncGenerator<Uint8Array> {
  let length = 0
  for await (const piece of file) {
    length += piece.length
    if (length > bytesMax)
      throw new S3Error('EntityTooLarge', `The form's policy allows at most ${bytesMax} bytes.`)
    yield piece
  }
  if (length < bytesMin)
    throw new S3Error('EntityTooSmall', `The form's policy requires at least ${bytesMin} bytes.`)
}

/** As in S3, an invalid redirect or status is ignored. */
function sendResult(request: S3Request, fields: Fields): void {
  const { req, res, key, hostBucket } = request
  const bucket = escapeBucketName(request.bucket)
  const etag = String(res.getHeader('etag'))
  const redirect = URL.parse(fields.get('success_action_redirect') ?? fields.get('redirect') ?? '')
  if (redirect !== null && /^https?:$/.test(redirect.protocol)) {
    const query = `bucket=${encode(bucket)}&key=${encode(key)}&etag=${encode(etag)}`
    redirect.search += redirect.search === '' ? query : `&${query}`
    res.setHeader('location', redirect.href)
    sendEmpty(request, 303)
    return
  }
  const path = `${hostBucket === undefined ? `/${encode(bucket)}` : ''}/${encode(key, '/')}`
  const location = `${schemeOf(req)}://${req.headers.host ?? ''}${path}`
  res.setHeader('location', location)
  const status = fields.get('success_action_status')
  if (status !== '201') {
    sendEmpty(request, status === '200' ? 200 : 204)
    return
  }
  const responseFields = Object.entries({ Location: location, Bucket: bucket, Key: key, ETag: etag })
  const { xml } = element('PostResponse', ...responseFields.map(([name, value]) => element(name, value)))
  sendBody(res, 201, 'application/xml', XML_DECLARATION + xml)
}
