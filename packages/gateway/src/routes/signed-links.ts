/**
 * Signed links, which open one file or folder at this node without a token, like the presigned URLs of S3.
 * The web UI plays and downloads through them. The root CID, the path and the expiry are encrypted and
 * authenticated (AES-GCM under a key derived from the node's token), so a link cannot be edited to open
 * anything else. It works only as long as the token that requested it.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { parseCid } from '@cairn/blocks'
import type { CairnNode } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { isTokenValid } from '../http/bearer-token.ts'
import { closeWhenRevoked } from '../http/revocation.ts'
import { disconnectSignal } from '../http/streams.ts'
import { legacyGrant } from '../migrations/signed-links.ts'
import { parseAddress } from '../web/address.ts'
import { createLimiter } from '../web/admission.ts'
import { sendDeadLink, sendLinked } from '../web/linked-content.ts'
import { type Thumbnails, thumbnailSender } from './thumbnails.ts'

const DEFAULT_LIFETIME_MS = 7 * 86_400_000
const PREFIX = 'v2.'
const ID_BYTES = 8
const IV_BYTES = 12
const TAG_BYTES = 16

interface Grant {
  cid: string
  path: string[]
  untilMs: number
  /** Present in a revocable link, which works only while the node lists this id. */
  id?: string
  /** The token that requested the link. An old link may lack it. */
  token?: string
  /** The heading of the page of a root, which has no name in `path`. */
  name?: string
  /** The link opens nothing but a root that is a single file. */
  isFileOnly?: boolean
}

interface LinkOptions {
  path?: string
  lifetimeMs?: number
  title?: string
  /** The token that requests the link. */
  issuer: { token: string; expiresMs: number | undefined }
}

export interface ContentLinks {
  /** @throws CairnError TOO_LARGE if the node lists too many links */
  add(cid: CID, options: LinkOptions): Promise<{ path: string; untilMs: number }>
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
  const isValid = async ({ untilMs, id, token }: Grant): Promise<boolean> =>
    untilMs >= epochMs() &&
    (id === undefined || node.links.has(id)) &&
    (token === undefined || (await isTokenValid(node, token)))
  return {
    async add(cid, { path = '', lifetimeMs = DEFAULT_LIFETIME_MS, title, issuer }) {
      await node.clock.check('create a link')
      const [id, createdMs] = [randomBytes(ID_BYTES).toString('hex'), epochMs()]
      const untilMs = Math.min(createdMs + lifetimeMs, issuer.expiresMs ?? Number.POSITIVE_INFINITY)
      const grant = {
        cid: `${cid}`,
        path: path === '' ? [] : path.split('/'),
        untilMs,
        token: issuer.token,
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
      const grant: Grant | undefined = token.startsWith(PREFIX)
        ? decrypt(token, key)
        : legacyGrant(token, label, node.token)
      if (grant === undefined || !isLabel(label, grant) || !(await isValid(grant)))
        return await sendDeadLink({ req, res })
      await node.clock.check('tell whether the link has expired')
      // The expiry of a link without an id only limits the start of a download, as that of a presigned URL.
      const endsMs = grant.id === undefined ? Number.POSITIVE_INFINITY : grant.untilMs
      closeWhenRevoked(res, () => isValid({ ...grant, untilMs: endsMs }))
      const { path, untilMs, name: title, isFileOnly } = grant
      const content = {
        root: parseCid(grant.cid),
        path,
        untilMs,
        hidesRoot: path.length > 0,
        title,
        isFileOnly
      }
      const request = {
        req,
        res,
        signal: disconnectSignal(res),
        sendThumbnail: thumbnailSender(thumbnails, res)
      }
      await limit(res, request.signal, () => sendLinked(node, content, rest, request))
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
