/**
 * Share links. Any node can serve one, and stores nothing about it: the link's root names an owner and an
 * expiry, and the link works while that owner pins the root. So only who can remove the pin can revoke it.
 *
 * `/open/CID/NAME` is unencrypted content. `/open/CID#KEY/NAME` is a static page, which decrypts the blocks
 * that it reads from `/ipfs/BLOCK?link=CID`. Browsers never send the key.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { CODECS, encryptedRoot, parseCid, readLinkRoot } from '@cairn/blocks'
import { CairnError, createLru, isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { sendBytes } from '../http/download.ts'
import { closeWhenRevoked } from '../http/revocation.ts'
import { disconnectSignal } from '../http/streams.ts'
import { sendAsset, wantsPage } from '../http/web-ui-assets.ts'
import { createLimiter } from './admission.ts'
import { typeOf } from './formats.ts'
import { HttpError } from './http-error.ts'
import { createLinkBlocks } from './link-blocks.ts'
import { badLink, type LinkRequest, sendDeadLink, sendLinked } from './linked-content.ts'
import type { Site } from './request.ts'

const ASSETS = ['open.js', 'zstd.js', 'main.css', 'icon.svg']
/** How long a download in progress relies on one check of its link, ms, and how many checks are cached. */
const CHECKED_MS = 2_000
const CHECKED_MAX = 1_000

type Link = NonNullable<ReturnType<typeof readLinkRoot>> & { root: CID; isEncrypted: boolean }
type Exchange = { req: IncomingMessage; res: ServerResponse }

export interface ShareLinks {
  /** Answers `/open/…`. @throws CairnError NOT_FOUND, BAD_CID */
  open(request: Exchange & Pick<LinkRequest, 'sendThumbnail'>): Promise<void>
  /** Answers `/ipfs/BLOCK?link=CID`, also for a link's root. @throws CairnError NOT_FOUND, BAD_CID */
  sendBlock(request: Exchange, block: string, link: string | undefined): Promise<void>
}

/** @param servesAllBlocks as a file server does. Old links have no terms, and need that */
export function createShareLinks(site: Site, { servesAllBlocks = false } = {}): ShareLinks {
  const limit = createLimiter()
  const isInLink = createLinkBlocks((cid) => site.get(cid))
  const checked = createLru<string, Promise<Link | undefined>>({
    max: CHECKED_MAX,
    ttl: { ms: CHECKED_MS, nowMs: () => performance.now() }
  })
  /** The link, if it is valid now. */
  const check = (root: CID, read = readLink(site, root)): Promise<Link | undefined> => {
    const valid = read.then(async (link) => (link && (await isValid(site, link)) ? link : undefined))
    checked.set(`${root}`, valid)
    return valid
  }
  const recheck = (root: CID) => checked.peek(`${root}`) ?? check(root)

  const open = async (root: CID, rest: string, request: LinkRequest): Promise<void> => {
    const read = readLink(site, root)
    if (servesAllBlocks && (await read) === undefined && !/^\/[^?]/.test(rest))
      return await sendAsset(request, { name: 'open.html' })
    const link = await check(root, read)
    if (link?.isEncrypted) return await sendAsset(request, { name: 'open.html' })
    const name = link?.entries[0]?.name
    if (link === undefined || name === undefined) return await sendDeadLink(request)
    closeWhenRevoked(request.res, async () => (await recheck(root)) !== undefined)
    // The name in the URL is only for the recipient's file system, and messengers may have changed it.
    const inner = rest.replace(/^\/[^/?]*/, '')
    const { untilMs, headers } = link
    await sendLinked(site, { root, path: [name], untilMs, headers, hidesRoot: false }, inner, request)
  }
  return {
    async open(request) {
      const { req, res } = request
      checkMethod(req)
      const [, first = '', rest = ''] = /^\/open\/([^/?]*)(.*)$/.exec(req.url ?? '') ?? []
      if (ASSETS.includes(first)) return await sendAsset(request, { name: first })
      const signal = disconnectSignal(res)
      try {
        const root = parseCid(first)
        await limit(res, signal, () => open(root, rest, { ...request, signal }))
      } catch (error) {
        if (!wantsPage(req) || res.headersSent || !CairnError.is(error)) throw error
        const name = error.code === 'BAD_CID' ? 'dead-link.html' : 'unavailable.html'
        await sendAsset(request, { name, status: error.status })
      }
    },
    async sendBlock({ req, res }, blockText, linkText) {
      checkMethod(req)
      const [block, signal] = [parseCid(blockText), disconnectSignal(res)]
      const root = linkText === undefined ? undefined : parseCid(linkText)
      await limit(res, signal, async () => {
        const isBelow = root !== undefined && (await recheck(root)) && (await isInLink(root, block, signal))
        if (!isBelow && (await check(block)) === undefined) throw badLink()
        const bytes = await site.get(block, { signal })
        const headers = {
          'content-type': typeOf('raw'),
          'content-length': bytes.length,
          'cache-control': 'no-store'
        }
        await sendBytes(res, once(bytes), { status: 200, headers, signal })
      })
    }
  }
}

function checkMethod({ method }: IncomingMessage): void {
  if (method !== 'GET' && method !== 'HEAD')
    throw new HttpError(405, 'share links are read-only', { allow: 'GET, HEAD' })
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}

/** Undefined for any other block. So is a missing one, so that nobody can probe for content. */
async function readLink(site: Site, root: CID): Promise<Link | undefined> {
  if (root.code !== CODECS['dag-pb']) return undefined
  try {
    const bytes = await site.get(root)
    const terms = readLinkRoot(root, bytes)
    return terms && { ...terms, root, isEncrypted: encryptedRoot(root, bytes) !== undefined }
  } catch (error) {
    if (isUnreadable(error) || CairnError.is(error, 'BAD_DAG')) return undefined
    throw error
  }
}

/** Without a quorum the last known record decides, so that a link works while most homes are off. */
async function isValid({ refs, clock }: Site, { root, owner, untilMs }: Link): Promise<boolean> {
  if (untilMs < Date.now()) return false
  await clock?.check('tell whether the link has expired')
  const name = { owner, name: `${root.toV1()}` }
  const pin = await refs.get(name, { latest: true }).catch(async (error: unknown) => {
    const known = CairnError.is(error, 'TOO_FEW_REPLICAS') ? await refs.get(name) : undefined
    if (known === undefined) throw error
    return known
  })
  return pin?.root !== undefined && pin.expired !== true
}
