/** CORS responses: the answer to a preflight request, and the headers of all others, including errors. */

import type { ServerResponse } from 'node:http'
import type { CorsRule } from '@cairn/blocks'
import { headerText } from '../http/header-text.ts'
import { type CorsRequest, corsRuleFor, HEADER_NAME } from './cors-rules.ts'
import { S3Error } from './errors.ts'
import { type UnsignedRequest, unsignedSettings } from './shared-snapshot.ts'

const METHOD = 'access-control-request-method'
const HEADERS = 'access-control-request-headers'
/** Limits that keep matching cheap: a host name has at most 253 characters. */
const ORIGIN_LENGTH_MAX = 300
const HEADERS_LENGTH_MAX = 2_048

/** @throws S3Error BadRequest, AccessForbidden */
export async function answerPreflight(request: UnsignedRequest): Promise<void> {
  const { req, res } = request
  const { origin } = req.headers
  const method = headerText(req.headers, METHOD)
  const list = headerText(req.headers, HEADERS) ?? ''
  const headers = list.split(',').flatMap((name) => name.trim() || [])
  if (origin === undefined || method === undefined)
    throw new S3Error('BadRequest', 'A preflight request needs Origin and Access-Control-Request-Method.')
  if (list.length > HEADERS_LENGTH_MAX || !headers.every((name) => HEADER_NAME.test(name)))
    throw new S3Error('BadRequest', 'Access-Control-Request-Headers is too long, or not a list of names.')
  res.setHeader('vary', `origin, ${METHOD}, ${HEADERS}`)
  const rule = await allow(request, { origin, method, headers })
  if (rule === undefined)
    throw new S3Error(
      'AccessForbidden',
      'No CORS rule of the bucket allows this origin, method and headers. Add one with PutBucketCors.'
    )
  if (headers.length > 0) res.setHeader('access-control-allow-headers', headers.join(', '))
  res.writeHead(200, { 'content-length': 0 }).end()
}

/** Sets the CORS headers of a response. Without an Origin header it reads no settings. */
export async function setCorsHeaders(request: UnsignedRequest): Promise<void> {
  const { headers, method = 'GET' } = request.req
  const { origin } = headers
  // Also without an Origin, or a cache would give the response to an <img> to a later script.
  if (origin !== undefined || headers.authorization === undefined) request.res.setHeader('vary', 'origin')
  if (origin !== undefined)
    await allow(request, { origin, method: headerText(headers, METHOD) ?? method, headers: [] })
}

async function allow(request: UnsignedRequest, options: CorsRequest): Promise<CorsRule | undefined> {
  if (options.origin.length > ORIGIN_LENGTH_MAX) return undefined
  const rule = corsRuleFor((await unsignedSettings(request))?.cors ?? [], options)
  if (rule !== undefined) setHeaders(request.res, rule, options.origin)
  return rule
}

function setHeaders(res: ServerResponse, rule: CorsRule, origin: string): void {
  const isAny = rule.origins.includes('*')
  res.setHeader('access-control-allow-origin', isAny ? '*' : origin)
  if (!isAny) res.setHeader('access-control-allow-credentials', 'true')
  res.setHeader('access-control-allow-methods', rule.methods.join(', '))
  if (rule.exposeHeaders?.length)
    res.setHeader('access-control-expose-headers', rule.exposeHeaders.join(', '))
  if (rule.maxAgeSeconds !== undefined) res.setHeader('access-control-max-age', rule.maxAgeSeconds)
}
