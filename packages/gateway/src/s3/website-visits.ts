/**
 * Visits: the requests that a website answers. A visitor's URL is whatever somebody has put into a link, so
 * it is parsed as a browser would parse it, and nothing in it is an error.
 */
import type { IncomingMessage } from 'node:http'
import querystring from 'node:querystring'
import type { WebsiteSetting } from '@cairn/blocks'
import { KEY_BYTES_MAX } from './address.ts'
import { isSigned } from './authentication.ts'
import { S3Error } from './errors.ts'
import { annotateRequest } from './request-records.ts'
import { hasS3Query, isWrite } from './routing.ts'
import { type UnsignedRequest, unsignedSettings } from './shared-snapshot.ts'
import type { Signable } from './signature-v4.ts'
import type { FindWebsite } from './website-domains.ts'

export interface Visit {
  request: Signable
  /** The host is a website's own. `BUCKET.DOMAIN` also serves the S3 API, and may have no website. */
  isDomain: boolean
}

/** Undefined if the request is for the S3 API, whatever the bucket's settings are. */
export async function visitOf(
  { method = 'GET', url = '/', headers }: IncomingMessage,
  hostBucket: string | undefined,
  findWebsite: FindWebsite
): Promise<Visit | undefined> {
  if (headers.authorization !== undefined || !url.startsWith('/')) return undefined
  const [rawPath = ''] = url.split('?', 1)
  // U+0000 begins the internal keys. A key above the limit is absent however long it is.
  const path = querystring.unescape(rawPath).replaceAll('\0', '\ufffd')
  const key = path.slice(1, KEY_BYTES_MAX + 2)
  const query = [...new URLSearchParams(url.slice(rawPath.length))]
  const request = { path, bucket: hostBucket ?? '', key, query, hostBucket, method, url, headers }
  if (isSigned(request)) return undefined
  const bucket = await findWebsite(headers.host, hostBucket !== undefined)
  if (bucket !== undefined) return { request: { ...request, bucket, hostBucket: bucket }, isDomain: true }
  const isVisit = hostBucket !== undefined && !isWrite(method) && !hasS3Query(request)
  return isVisit ? { request, isDomain: false } : undefined
}

/** @throws S3Error MethodNotAllowed, NoSuchWebsiteConfiguration */
export async function visitedWebsite(
  unsigned: UnsignedRequest,
  { request, isDomain }: Visit
): Promise<WebsiteSetting | undefined> {
  if (isWrite(request.method)) throw new S3Error('MethodNotAllowed', 'A website answers only GET and HEAD.')
  const website = (await unsignedSettings(unsigned))?.website
  if (website !== undefined) annotateRequest(unsigned.res, { operation: 'Website' })
  else if (isDomain) throw new S3Error('NoSuchWebsiteConfiguration', 'There is no website at this host.')
  return website
}
