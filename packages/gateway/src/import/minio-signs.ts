/** Signs that a source is MinIO. A reverse proxy replaces the Server header, so that one is not enough. */
import type { IncomingHttpHeaders } from 'node:http'

/** MinIO's host id is a SHA-256 in hexadecimal, and its request id a time. AWS's host id is in base64. */
export function hasMinioHeaders(headers: IncomingHttpHeaders): boolean {
  const hasIds =
    /^[\da-f]{64}$/.test(`${headers['x-amz-id-2']}`) && /^[\dA-F]{16}$/.test(`${headers['x-amz-request-id']}`)
  return hasIds || headers.server === 'MinIO'
}

/**
 * MinIO makes up an ACL whose owner has an empty id, and whose grantee has a Type element. No proxy changes
 * that, and MinIO shows it to every key that may read the bucket's policy.
 */
export function isMinioAcl(acl: string): boolean {
  return /<Owner><ID><\/ID>/.test(acl) && acl.includes('<Type>CanonicalUser</Type>')
}
