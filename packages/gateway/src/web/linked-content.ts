/**
 * Responses for the unencrypted file or folder behind a link. Content is served in a sandbox, and never runs.
 * A browser gets a folder as a page, which reads it through the same link with `?view=entries` and
 * `?view=thumbnail`. Programs get it as a zip file.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { CairnError } from '@cairn/core'
import { LISTED_MAX, listPath, PAGE_ENTRIES } from '@cairn/page'
import type { CID } from 'multiformats/cid'
import { sendJson } from '../http/streams.ts'
import { sendAsset, wantsPage } from '../http/web-ui-assets.ts'
import { parseAddress } from './address.ts'
import { negotiateFormat } from './formats.ts'
import { HttpError } from './http-error.ts'
import type { Site } from './request.ts'

/** Content security policy: HTML and SVG files render, but cannot run scripts or make requests. */
const POLICY =
  "default-src 'none'; img-src 'self' data:; media-src 'self'; style-src 'unsafe-inline'; sandbox"
/** CIDv1 in base32, CIDv0, and a block key in hex. */
const CID_PATTERN = /\b(b[a-z2-7]{50,}|Qm\w{44}|[0-9a-f]{64,})\b/g
/** Parameters that make a browser's request a download. */
const DOWNLOAD_PARAMETERS = ['download', 'filename', 'format']

export interface LinkedContent {
  root: CID
  path: readonly string[]
  untilMs: number
  /** The root holds more than the link may open, so neither its CID nor its blocks may leave. */
  hidesRoot: boolean
  /** The heading of the page of a root, which has no name in `path`. */
  title?: string | undefined
  isFileOnly?: boolean | undefined
  /** The headers that a shared object had in its bucket. */
  headers?: Readonly<Record<string, string>> | undefined
}

export interface LinkRequest {
  req: IncomingMessage
  res: ServerResponse
  signal: AbortSignal
  /** Without it, the recipient's browser makes the thumbnails. */
  sendThumbnail?: ((file: { cid: CID; size: number }) => Promise<void>) | undefined
}

export function badLink(): CairnError {
  return new CairnError('NOT_FOUND', 'this link has expired, was revoked or is not valid', {
    hint: 'ask the sender for a new link'
  })
}

/** @throws CairnError NOT_FOUND, unless a browser asks */
export async function sendDeadLink(request: Pick<LinkRequest, 'req' | 'res'>): Promise<void> {
  if (!wantsPage(request.req)) throw badLink()
  await sendAsset(request, { name: 'dead-link.html', status: 404 })
}

/** @param rest the part of the URL after the link: a path inside a linked folder, and the query */
export async function sendLinked(
  site: Site,
  link: LinkedContent,
  rest: string,
  request: LinkRequest
): Promise<void> {
  request.res.setHeader('content-security-policy', POLICY)
  request.res.setHeader('cache-control', 'no-store')
  try {
    await serve(site, link, rest, request)
  } catch (error) {
    const cause = error instanceof HttpError ? error.error : error
    if (!CairnError.is(cause)) throw cause
    if (wantsPage(request.req) && !request.res.headersSent)
      return await sendAsset(request, { name: 'unavailable.html', status: cause.status })
    throw link.hidesRoot
      ? new CairnError(cause.code, cause.message.replace(CID_PATTERN, 'the shared content'))
      : cause
  }
}

async function serve(site: Site, link: LinkedContent, rest: string, request: LinkRequest): Promise<void> {
  const { req, res, signal, sendThumbnail } = request
  const { root, title, untilMs } = link
  const inner = parseAddress(`/ipfs/${root}${rest}`)
  if (inner === undefined) throw badLink()
  const getBlock = (cid: CID): Promise<Uint8Array> => site.get(cid, { signal })
  // Loaded on demand, so that the node starts without the archive libraries.
  const [{ find }, { respond }] = await Promise.all([import('./resolve-path.ts'), import('./respond.ts')])
  const target = await find(root, link.path, getBlock)
  if (link.isFileOnly && target.type !== 'file') throw badLink()
  // In a bucket the object `a/b` can exist beside the file `a`.
  if (inner.path.length > 0 && target.type === 'file') throw badLink()
  const address = { ...inner, path: [...link.path, ...inner.path] }
  const found = inner.path.length === 0 ? target : await find(root, address.path, getBlock)
  const { query } = address
  if (query.get('view') === 'entries') {
    const limit = Math.min(LISTED_MAX, Math.max(1, Math.floor(Number(query.get('limit'))) || PAGE_ENTRIES))
    const listing = await listPath(root, address.path, getBlock, { prefix: query.get('prefix') ?? '', limit })
    // A CID would outlive the link.
    const entries = listing.entries.map((entry) => ({ ...entry, cid: undefined }))
    return sendJson(res, { ...listing, cid: undefined, entries, title, untilMs })
  }
  if (query.get('view') === 'thumbnail' && found.type === 'file') {
    if (sendThumbnail === undefined) throw new HttpError(400, 'this server makes no thumbnails')
    return await sendThumbnail(found)
  }
  if (found.type === 'directory') {
    res.appendHeader('vary', 'accept')
    const isDownload = DOWNLOAD_PARAMETERS.some((name) => query.has(name))
    if (wantsPage(req) && !isDownload) return sendAsset(request, { name: 'open.html' })
  }
  const { format = found.type === 'directory' ? 'zip' : undefined } = negotiateFormat(query, {})
  // The block formats include the parent directories, or the whole bucket.
  if (link.hidesRoot && format !== undefined && format !== 'zip')
    throw new HttpError(400, `this link cannot be downloaded as ${format}`)
  const wanted = { format, parameters: new Map() }
  const linkHeaders = inner.path.length === 0 ? link.headers : undefined
  await respond({ site, address, wanted, req, res, getBlock, signal, isLink: true, linkHeaders }, found)
}
