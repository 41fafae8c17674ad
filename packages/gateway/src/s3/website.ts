/**
 * Websites: a request without a key to a host name that belongs to one bucket. Each document is authorized
 * and sent like a GetObject, so a site shows only what is public. It never lists, and has its own origin.
 */
import type { WebsiteSetting } from '@cairn/blocks'
import { encode } from './address.ts'
import { authorizeRequest } from './authorization.ts'
import { S3Error } from './errors.ts'
import { resolveKey } from './leading-slashes.ts'
import { getObject } from './objects.ts'
import { type S3Request, sendEmpty } from './request.ts'
import { annotateRequest } from './request-records.ts'

export const WEBSITE_OPERATION: S3Request['operation'] = { name: 'GetObject', permission: 's3:GetObject' }

/** They refer to the document that was requested, and not to the error document. */
const SELECTING_HEADER = /^(range|if-.*)$/

/** @param request has no query, and the key as it was written */
export async function serveWebsite(request: S3Request, website: WebsiteSetting): Promise<void> {
  const { key, req, res } = request
  const { indexDocument, errorDocument } = website
  const isFolder = key === '' || key.endsWith('/')
  const refusal = await sendDocument(request, isFolder ? key + indexDocument : key)
  if (refusal === undefined) return
  if (!isFolder && (await isReadable(request, `${key}/${indexDocument}`))) return redirectToFolder(request)
  if (errorDocument === undefined) throw refusal
  annotateRequest(res, { error: refusal.code })
  for (const name of Object.keys(req.headers)) if (SELECTING_HEADER.test(name)) delete req.headers[name]
  if ((await sendDocument(request, errorDocument, refusal.status)) !== undefined) throw refusal
}

async function requestFor(request: S3Request, key: string): Promise<S3Request> {
  return await authorizeRequest({ ...request, key: await resolveKey(request, key) })
}

/** Returns the refusal instead, if the document is missing or not public. */
async function sendDocument(request: S3Request, key: string, status = 200): Promise<S3Error | undefined> {
  try {
    await getObject(await requestFor(request, key), status)
    return undefined
  } catch (error) {
    return refusalIn(error)
  }
}

async function isReadable(request: S3Request, key: string): Promise<boolean> {
  try {
    const authorized = await requestFor(request, key)
    return (await (await request.snapshot()).get(authorized.key)) !== undefined
  } catch (error) {
    refusalIn(error)
    return false
  }
}

/** @throws any other error */
function refusalIn(error: unknown): S3Error {
  if (error instanceof S3Error && (error.code === 'NoSuchKey' || error.code === 'AccessDenied')) return error
  throw error
}

/** The location is relative, because a browser would take the path `//name/` for another host. */
function redirectToFolder(request: S3Request): void {
  const { key, req, res } = request
  const query = /\?.*/.exec(req.url ?? '')?.[0] ?? ''
  res.setHeader('location', `./${encode(key.slice(key.lastIndexOf('/') + 1))}/${query}`)
  sendEmpty(request, 302)
}
