/** Authentication of S3 requests: selects the signature version, or the anonymous principal. */
import { queryValue } from './address.ts'
import { isVersion2, noSignedChunks, verifyV2 } from './signature-v2.ts'
import {
  ANONYMOUS,
  headerText,
  type Keys,
  type Signable,
  type Signed,
  UNSIGNED,
  verifyV4
} from './signature-v4.ts'

/** @throws S3Error if the request has a signature that is malformed, expired or wrong */
export async function authenticate(request: Signable, keys: Keys, nowMs: number): Promise<Signed> {
  if (isVersion2(request)) return await verifyV2(request, keys, nowMs)
  if (request.headers.authorization !== undefined || queryValue(request, 'X-Amz-Algorithm') !== undefined)
    return await verifyV4(request, keys, nowMs)
  const payload = headerText(request.headers, 'x-amz-content-sha256') ?? UNSIGNED
  return { access: ANONYMOUS, payload, chain: { next: noSignedChunks } }
}
