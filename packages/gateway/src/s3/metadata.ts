/** Object metadata, and its conversion from and to HTTP headers. */

import type { IncomingHttpHeaders } from 'node:http'
import type { ObjectAttributes, StoredObject } from '@cairn/node'
import { headerText } from '../http/header-text.ts'
import { headerBytes, isPrintableAscii, STORED_HEADERS } from '../http/stored-headers.ts'
import { ACL_ALTERNATIVE, aclHeaders } from './acl-header.ts'
import { ALGORITHMS, checksumHeader } from './checksums.ts'
import { NO_KMS } from './encryption.ts'
import { S3Error } from './errors.ts'

const META = 'x-amz-meta-'
/** Stored if the metadata arrived in Latin-1, so that it is returned in the same encoding. */
const LATIN = 'x-amz-meta-encoding'
/** Limit on user metadata, names and values together, bytes. S3's own limit. */
const METADATA_BYTES_MAX = 2_048
/** S3's default content type. */
const UNKNOWN_TYPE = 'binary/octet-stream'

export type ObjectMetadata = Pick<
  ObjectAttributes,
  'type' | 'headers' | 'metadata' | 'tags' | 'retention' | 'legalHold'
>

/** @throws S3Error MetadataTooLarge */
export function metadataOf(headers: IncomingHttpHeaders): ObjectMetadata {
  const stored = aclHeaders(headers)
  for (const name of STORED_HEADERS) {
    const value = textOf(headers, name)
    const cleaned = name === 'content-encoding' ? withoutChunks(value) : value
    if (cleaned) stored[name] = cleaned
  }
  const type = textOf(headers, 'content-type')
  const names = Object.keys(headers).filter((name) => name.startsWith(META))
  checkMetadata(headers, names)
  const latin = names.some((name) => !isUtf8(headerText(headers, name) ?? ''))
  if (latin) stored[LATIN] = 'latin1'
  const metadata = names.map((name): [string, string] => {
    const value = latin ? headerText(headers, name) : textOf(headers, name)
    return [name.slice(META.length), value ?? '']
  })
  return { headers: stored, metadata: Object.fromEntries(metadata), ...(type ? { type } : {}) }
}

/** @throws S3Error MetadataTooLarge */
function checkMetadata(headers: IncomingHttpHeaders, names: readonly string[]): void {
  const bytes = names.reduce((sum, name) => {
    return sum + name.length - META.length + (headerText(headers, name) ?? '').length
  }, 0)
  if (bytes <= METADATA_BYTES_MAX) return
  throw new S3Error(
    'MetadataTooLarge',
    `The x-amz-meta-* names and values exceed ${METADATA_BYTES_MAX} bytes.`,
    {
      Size: String(bytes),
      MaxSizeAllowed: String(METADATA_BYTES_MAX)
    }
  )
}

/** `aws-chunked` is a transfer encoding, and is not stored with the object. */
function withoutChunks(value: string | undefined): string | undefined {
  return value
    ?.split(',')
    .map((each) => each.trim())
    .filter((each) => each !== 'aws-chunked')
    .join(', ')
}

/** Node decodes headers as Latin-1, but most clients send UTF-8. */
function textOf(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headerText(headers, name)
  if (value === undefined || isPrintableAscii(value)) return value
  return isUtf8(value) ? Buffer.from(value, 'latin1').toString('utf8') : value
}

function isUtf8(value: string): boolean {
  if (isPrintableAscii(value)) return true
  const bytes = Buffer.from(value, 'latin1')
  return Buffer.from(bytes.toString('utf8')).equals(bytes)
}

/** The accepted values of these headers: those that describe what Cairn does anyway. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  // The reduced class only permits fewer copies, so STANDARD fulfils it.
  'x-amz-storage-class': ['STANDARD', 'REDUCED_REDUNDANCY'],
  'x-amz-object-ownership': []
}
const UNSUPPORTED = [
  'x-amz-grant-',
  'x-amz-server-side-encryption-bucket-key-enabled',
  'x-amz-server-side-encryption-context',
  'x-amz-website-redirect-location',
  'x-amz-write-offset-bytes'
]

/** @throws S3Error NotImplemented, InvalidStorageClass */
export function refuseUnknown(headers: IncomingHttpHeaders): void {
  for (const name of Object.keys(headers)) {
    if (!name.startsWith('x-amz-')) continue
    const value = headerText(headers, name) ?? ''
    const allowed = ALLOWED[name]
    if (allowed?.includes(value)) continue
    if (name === 'x-amz-storage-class')
      throw new S3Error('InvalidStorageClass', 'The only storage class is STANDARD.')
    if (allowed !== undefined || UNSUPPORTED.some((each) => name.startsWith(each)))
      throw new S3Error('NotImplemented', `Cairn does not support ${name}. ${alternativeTo(name)}`.trim(), {
        Header: name
      })
  }
}

function alternativeTo(header: string): string {
  if (header.includes('encryption')) return NO_KMS
  return /grant|ownership/.test(header) ? ACL_ALTERNATIVE : ''
}

/** The response headers of an object, except its length. */
export function headersOf(object: StoredObject, withChecksum: boolean): Record<string, string> {
  const headers: Record<string, string> = {
    etag: `"${headerBytes(object.etag)}"`,
    'last-modified': new Date(object.modifiedMs).toUTCString(),
    'content-type': headerBytes(object.type ?? UNKNOWN_TYPE),
    'accept-ranges': 'bytes'
  }
  for (const name of STORED_HEADERS) {
    const value = object.headers?.[name]
    if (value !== undefined) headers[name] = headerBytes(value)
  }
  const tags = Object.keys(object.tags ?? {}).length
  if (tags > 0) headers['x-amz-tagging-count'] = String(tags)
  const encoding = object.headers?.[LATIN] === undefined ? 'utf8' : 'latin1'
  for (const [name, value] of Object.entries(object.metadata ?? {})) {
    if (/^[!#$%&'*+.^_`|~0-9a-z-]+$/.test(name)) headers[META + name] = headerBytes(value, encoding)
  }
  return withChecksum ? { ...headers, ...checksumHeaders(object) } : headers
}

/** The object's checksum headers. Empty if it was stored without a checksum. */
export function checksumHeaders({ headers = {} }: Pick<ObjectAttributes, 'headers'>): Record<string, string> {
  const algorithm = ALGORITHMS.find((each) => headers[checksumHeader(each)] !== undefined)
  if (algorithm === undefined) return {}
  const name = checksumHeader(algorithm)
  return {
    [name]: headers[name] as string,
    'x-amz-checksum-type': headers['x-amz-checksum-type'] ?? 'FULL_OBJECT'
  }
}
