/**
 * Expiring links that open one file or folder without a token. The root CID, the path and the expiry are
 * encrypted and authenticated (AES-GCM under a key derived from the node's token), so a link cannot be edited
 * to open anything else. Content is served in a sandbox, and never runs. A browser gets a folder as a page,
 * which reads it through the same link with `?view=entries` and `?view=thumbnail`.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { parseCid } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import { LISTED_MAX, listPath, PAGE_ENTRIES } from '@cairn/page'
import type { CID } from 'multiformats/cid'
import { closeWhenRevoked } from '../http/revocation.ts'
import { disconnectSignal, sendJson } from '../http/streams.ts'
import { sendAsset } from '../http/web-ui-assets.ts'
import { parseAddress } from '../web/address.ts'
import { createLimiter } from '../web/admission.ts'
import { negotiateFormat } from '../web/formats.ts'
import { HttpError } from '../web/http-error.ts'
import { sendThumbnail, type Thumbnails } from './thumbnails.ts'
import { wantsPage } from './web-ui.ts'

const DEFAULT_LIFETIME_MS = 7 * 86_400_000
/** Content security policy: HTML and SVG files render, but cannot run scripts or make requests. */
const POLICY =
  "default-src 'none'; img-src 'self' data:; media-src 'self'; style-src 'unsafe-inline'; sandbox"
const PREFIX = 'v2.'
const ID_BYTES = 8
const IV_BYTES = 12
const TAG_BYTES = 16
/** CIDv1 in base32, CIDv0, and a block key in hex. */
const CID_PATTERN = /\b(b[a-z2-7]{50,}|Qm\w{44}|[0-9a-f]{64,})\b/g

interface Grant {
  cid: string
  path: string[]
  untilMs: number
  /** Present in a revocable link, which works only while the node lists this id. */
  id?: string
  /** The heading of the page of a root, which has no name in `path`. */
  name?: string
  /** Version 0.1.0 signed only the root, so its links open nothing but a root that is a single file. */
  isLegacy?: boolean
}

export interface ContentLinks {
  /** @throws CairnError TOO_LARGE if the node lists too many links */
  add(
    cid: CID,
    options?: { path?: string; lifetimeMs?: number; title?: string }
  ): Promise<{ path: string; untilMs: number }>
  /** @throws CairnError NOT_FOUND */
  send(request: { req: IncomingMessage; res: ServerResponse }): Promise<void>
}

export function createContentLinks(
  node: CairnNode,
  thumbnails: Thumbnails,
  epochMs: () => number
): ContentLinks {
  const limit = createLimiter()
  const key = createHmac('sha256', node.token).update('content-link/2').digest()
  return {
    async add(cid, { path = '', lifetimeMs = DEFAULT_LIFETIME_MS, title } = {}) {
      await node.clock.check('create a link')
      const [id, createdMs] = [randomBytes(ID_BYTES).toString('hex'), epochMs()]
      const untilMs = createdMs + lifetimeMs
      const grant = {
        cid: `${cid}`,
        path: path === '' ? [] : path.split('/'),
        untilMs,
        ...(title === undefined ? {} : { id }),
        ...(title === undefined || path !== '' ? {} : { name: title })
      }
      const link = {
        path: `/v1/content/${encrypt(grant, key)}/${encodeURIComponent(labelOf(grant))}`,
        untilMs
      }
      if (title !== undefined) await node.links.add({ ...link, id, title, createdMs })
      return link
    },
    async send({ req, res }) {
      const [, token = '', label = '', rest = ''] =
        /^\/v1\/content\/([^/]+)\/([^/?]*)(.*)$/.exec(req.url ?? '') ?? []
      const grant = token.startsWith(PREFIX) ? decrypt(token, key) : legacyGrant(token, label, node.token)
      const isRevoked = grant?.id !== undefined && !node.links.has(grant.id)
      if (grant === undefined || isRevoked || !(grant.untilMs >= epochMs()) || !isLabel(label, grant)) {
        if (!wantsPage(req)) throw badLink()
        return await sendAsset({ req, res }, { name: 'dead-link.html', status: 404 })
      }
      await node.clock.check('tell whether the link has expired')
      // A link without an id only starts a download of the web UI, like a presigned URL.
      const { id, untilMs } = grant
      if (id !== undefined) closeWhenRevoked(res, async () => node.links.has(id) && untilMs >= epochMs())
      res.setHeader('content-security-policy', POLICY)
      const signal = disconnectSignal(res)
      const request = { rest, req, res, signal, thumbnails }
      await limit(res, signal, () => serve(node, grant, request)).catch((error) => {
        const cause = error instanceof HttpError ? error.error : error
        if (wantsPage(req) && !res.headersSent && CairnError.is(cause))
          return sendAsset(request, { name: 'unavailable.html', status: cause.status })
        throw grant.path.length > 0 && CairnError.is(cause) ? withoutCids(cause) : cause
      })
    }
  }
}

/** The last segment of the URL, which browsers use as the file name. */
function labelOf({ cid, path }: Grant): string {
  const name = path.at(-1) ?? cid
  return /^\.{0,2}$/.test(name) ? 'file' : name
}

function isLabel(label: string, grant: Grant): boolean {
  return parseAddress(`/name/x/${label}`)?.path[0] === labelOf(grant)
}

function encrypt(grant: Grant, key: Buffer): string {
  const iv = randomBytes(IV_BYTES)
  const cipher = createCipheriv('aes-256-gcm', key, iv)
  const body = Buffer.concat([cipher.update(JSON.stringify(grant)), cipher.final()])
  return PREFIX + Buffer.concat([iv, cipher.getAuthTag(), body]).toString('base64url')
}

function decrypt(token: string, key: Buffer): Grant | undefined {
  const bytes = Buffer.from(token.slice(PREFIX.length), 'base64url')
  try {
    const iv = bytes.subarray(0, IV_BYTES)
    const decipher = createDecipheriv('aes-256-gcm', key, iv, { authTagLength: TAG_BYTES })
    decipher.setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES))
    const body = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES)), decipher.final()])
    return JSON.parse(body.toString()) as Grant
  } catch {
    return undefined // truncated, edited, or issued by another node
  }
}

function legacyGrant(token: string, cid: string, secret: string): Grant | undefined {
  const [until = '', signature = ''] = token.split('.')
  const presented = Buffer.from(signature)
  const expected = Buffer.from(
    createHmac('sha256', secret).update(`content ${cid} ${until}`).digest('base64url')
  )
  if (presented.length !== expected.length || !timingSafeEqual(presented, expected)) return undefined
  return { cid, path: [], untilMs: Number.parseInt(until, 36), isLegacy: true }
}

function badLink(): CairnError {
  return new CairnError('NOT_FOUND', 'this link has expired or is not valid', {
    hint: 'ask the sender for a new link'
  })
}

/** An error may name a parent of the linked path, whose CID would open more than the link does. */
function withoutCids({ code, message }: CairnError): CairnError {
  return new CairnError(code, message.replace(CID_PATTERN, 'the shared content'))
}

interface LinkRequest {
  /** The part of the URL after the label: a path inside a linked folder, and the query. */
  rest: string
  req: IncomingMessage
  res: ServerResponse
  signal: AbortSignal
  thumbnails: Thumbnails
}

/** Parameters that make a browser's request a download. */
const DOWNLOAD_PARAMETERS = ['download', 'filename', 'format']

/** Programs get a folder as a zip file. */
async function serve(node: CairnNode, grant: Grant, request: LinkRequest): Promise<void> {
  const { rest, req, res, signal, thumbnails } = request
  const inner = parseAddress(`/ipfs/${grant.cid}${rest}`)
  if (inner === undefined) throw badLink()
  const root = parseCid(grant.cid)
  const getBlock = (cid: CID): Promise<Uint8Array> => node.get(cid, { signal })
  // Loaded on demand, so that the node starts without the archive libraries.
  const [{ find }, { respond }] = await Promise.all([
    import('../web/resolve-path.ts'),
    import('../web/respond.ts')
  ])
  const target = await find(root, grant.path, getBlock)
  if (grant.isLegacy && target.type !== 'file') throw badLink()
  // In a bucket the object `a/b` can exist beside the file `a`.
  if (inner.path.length > 0 && target.type === 'file') throw badLink()
  const address = { ...inner, path: [...grant.path, ...inner.path] }
  const found = inner.path.length === 0 ? target : await find(root, address.path, getBlock)
  const { query } = address
  if (query.get('view') === 'entries') {
    const limit = Math.min(LISTED_MAX, Math.max(1, Math.floor(Number(query.get('limit'))) || PAGE_ENTRIES))
    const listing = await listPath(root, address.path, getBlock, { prefix: query.get('prefix') ?? '', limit })
    // A CID would outlive the link.
    const entries = listing.entries.map((entry) => ({ ...entry, cid: undefined }))
    return sendJson(res, { ...listing, cid: undefined, entries, title: grant.name, untilMs: grant.untilMs })
  }
  if (query.get('view') === 'thumbnail' && found.type === 'file')
    return sendThumbnail(res, await thumbnails.of(found.cid, found.size, signal))
  if (found.type === 'directory') {
    res.appendHeader('vary', 'accept')
    const isDownload = DOWNLOAD_PARAMETERS.some((name) => query.has(name))
    if (wantsPage(req) && !isDownload) return sendAsset(request, { name: 'link.html' })
  }
  const { format = found.type === 'directory' ? 'zip' : undefined } = negotiateFormat(address.query, {})
  // The block formats include the parent directories, or the whole bucket.
  if (grant.path.length > 0 && format !== undefined && format !== 'zip')
    throw new HttpError(400, `this link cannot be downloaded as ${format}`)
  const wanted = { format, parameters: new Map() }
  await respond({ site: node, address, wanted, req, res, getBlock, signal }, found)
}
