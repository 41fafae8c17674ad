/** Canned ACLs. All keys belong to one owner, so an ACL is either private or public. */

import type { IncomingHttpHeaders } from 'node:http'
import type { BucketSettings, ObjectAttributes } from '@cairn/blocks'
import { headerText } from '../http/header-text.ts'
import { S3Error } from './errors.ts'

/** The request header, which is also stored with a public object. */
export const ACL_HEADER = 'x-amz-acl'
export const PUBLIC_READ = 'public-read'
/** For an object it means no more than `public-read`. */
export const PUBLIC_READ_WRITE = 'public-read-write'
export type PublicAcl = NonNullable<BucketSettings['acl']>
/** Some clients send an empty header for "no ACL". */
const PRIVATE = ['', 'private', 'bucket-owner-full-control', 'bucket-owner-read']
export const ACL_ALTERNATIVE =
  'All objects have one owner, and the ACLs are private, public-read and public-read-write. ' +
  'For other access, use a bucket policy, presigned URLs or `cairn s3 keys add --help`.'

/** Undefined for any other value. */
export function publicAclOf(acl: unknown): PublicAcl | undefined {
  return acl === PUBLIC_READ || acl === PUBLIC_READ_WRITE ? acl : undefined
}

export function isPublicObject({ headers }: Pick<ObjectAttributes, 'headers'>): boolean {
  return publicAclOf(headers?.[ACL_HEADER]) !== undefined
}

/** The headers to store for the requested ACL. */
export function aclHeaders(headers: IncomingHttpHeaders): Record<string, string> {
  const acl = publicAclOf(headerText(headers, ACL_HEADER))
  return acl === undefined ? {} : { [ACL_HEADER]: acl }
}

/** @throws S3Error AccessDenied if the bucket blocks it, NotImplemented for an ACL that Cairn lacks */
export function checkAcl(acl: string, { publicAccessBlock }: BucketSettings): void {
  if (PRIVATE.includes(acl)) return
  if (publicAccessBlock?.blockPublicAcls)
    throw new S3Error('AccessDenied', "The bucket's public access block refuses public ACLs.")
  if (publicAclOf(acl) === undefined)
    throw new S3Error('NotImplemented', `Cairn does not support the ACL ${acl}. ${ACL_ALTERNATIVE}`, {
      Header: ACL_HEADER
    })
}
