/** Sandbox of the objects that the S3 endpoint serves without a key. */
import { SANDBOX } from '../http/sandbox.ts'
import { queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import type { S3Request } from './request.ts'

/** Types that run no script in the page's origin, and that browsers do not show in a sandbox. */
const MEDIA = /^((audio|video)\/[\w.-]+|application\/pdf)$/i

/**
 * Gives public pages an opaque origin, so they cannot act on whatever shares the endpoint's origin, such as
 * the web UI behind one reverse proxy. @throws S3Error InvalidRequest if the URL chooses response headers
 */
export async function sandboxResponse(request: S3Request): Promise<void> {
  const { key, query, res } = request
  if (key === '') return
  if (query.some(([name]) => name.startsWith('response-')))
    throw new S3Error('InvalidRequest', 'The response-* parameters need a signed request.')
  const isCurrent = queryValue(request, 'versionId') === undefined
  const object = isCurrent ? await (await request.snapshot()).get(key) : undefined
  if (MEDIA.test(object?.type ?? '')) res.setHeader('x-content-type-options', 'nosniff')
  else res.setHeader('content-security-policy', SANDBOX)
}
