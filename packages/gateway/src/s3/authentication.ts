/** Authentication of S3 requests: selects the signature version, or the anonymous principal. */

import type { IncomingHttpHeaders, ServerResponse } from 'node:http'
import { headerText } from '../http/header-text.ts'
import { closeWhenRevoked } from '../http/revocation.ts'
import { queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import { isVersion2, noSignedChunks, verifyV2 } from './signature-v2.ts'
import { ANONYMOUS, type Keys, type Signable, type Signed, UNSIGNED, verifyV4 } from './signature-v4.ts'

/** @throws S3Error if the request has a signature that is malformed, expired or wrong */
export async function authenticate(request: Signable, keys: Keys, nowMs: number): Promise<Signed> {
  if (isVersion2(request)) return await verifyV2(request, keys, nowMs)
  if (isSigned(request)) return await verifyV4(request, keys, nowMs)
  const payload = headerText(request.headers, 'x-amz-content-sha256') ?? UNSIGNED
  return { access: ANONYMOUS, payload, chain: { next: noSignedChunks } }
}

/** A reverse proxy that asks for a password passes it on. Only S3's own schemes are meant for this server. */
export function dropForeignAuthorization(headers: IncomingHttpHeaders): void {
  if (headers.authorization?.toUpperCase().startsWith('AWS') === false) delete headers.authorization
}

export function isSigned(request: Signable): boolean {
  return request.headers.authorization !== undefined || isPresigned(request)
}

/** Whether the signature is in the URL, and so is valid until a time. */
export function isPresigned(request: Signable): boolean {
  if (queryValue(request, 'X-Amz-Algorithm') !== undefined) return true
  return request.headers.authorization === undefined && isVersion2(request)
}

/** Ends the request once its key is removed, has expired, or has been replaced under the same id. */
export function watchKey(res: ServerResponse, keys: Keys, { accessKeyId, access }: Signed): void {
  if (accessKeyId === undefined) return
  closeWhenRevoked(res, async () => {
    try {
      return (await keys.find(accessKeyId))?.secret === access.secret
    } catch (error) {
      if (error instanceof S3Error && error.code === 'InvalidAccessKeyId') return false
      throw error
    }
  })
}
