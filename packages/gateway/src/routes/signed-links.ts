/**
 * Links that open one thing that is kept, and nothing else, for a while. A browser follows them by itself,
 * where it sends no token: for a photo, a film, a download, or somebody else. What is in them never runs.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { CairnError } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { disconnectSignal } from '../http/streams.ts'
import { parseAddress } from '../web/address.ts'
import { createTurns } from '../web/admission.ts'
import { negotiateFormat } from '../web/formats.ts'
import { HttpError } from '../web/http-error.ts'

/** For how long a link is good, ms: a week, so that it can be sent to a friend. */
const LINK_MS = 7 * 86_400_000
/** What pages and drawings among the files may do: look as they do, and nothing else. */
const RULES = "default-src 'none'; img-src 'self' data:; media-src 'self'; style-src 'unsafe-inline'; sandbox"

export interface ContentLinks {
  add(cid: CID): { path: string; untilMs: number }
  /** @throws CairnError NOT_FOUND */
  send(request: { req: IncomingMessage; res: ServerResponse }): Promise<void>
}

export function createContentLinks(
  node: CairnNode,
  { nowMs, epochMs }: { nowMs: () => number; epochMs: () => number }
): ContentLinks {
  const inTurn = createTurns(nowMs)
  const seal = (cid: string, until: string): string =>
    createHmac('sha256', node.token).update(`content ${cid} ${until}`).digest('base64url')
  return {
    add(cid) {
      const untilMs = epochMs() + LINK_MS
      const until = untilMs.toString(36)
      return { path: `/v1/content/${until}.${seal(`${cid}`, until)}/${cid}`, untilMs }
    },
    async send({ req, res }) {
      const [, key = '', rest = ''] = /^\/v1\/content\/([^/]+)\/(.*)$/.exec(req.url ?? '') ?? []
      const [until = '', given = ''] = key.split('.')
      const [cid = ''] = rest.split(/[/?]/, 1)
      const isOurs = isSame(given, seal(cid, until))
      if (!isOurs || Number.parseInt(until, 36) < epochMs()) throw badLink()
      res.setHeader('content-security-policy', RULES)
      const signal = disconnectSignal(res)
      await inTurn(res, signal, () => sendAt(node, `/ipfs/${rest}`, { req, res, signal })).catch((error) => {
        throw error instanceof HttpError ? error.error : error
      })
    }
  }
}

function isSame(given: string, right: string): boolean {
  return given.length === right.length && timingSafeEqual(Buffer.from(given), Buffer.from(right))
}

function badLink(): CairnError {
  return new CairnError('NOT_FOUND', 'this link is not of this node, or is too old', {
    hint: 'whoever gave it can make another on the page of the node'
  })
}

/** A folder comes as a zip. */
async function sendAt(
  node: CairnNode,
  url: string,
  { req, res, signal }: { req: IncomingMessage; res: ServerResponse; signal: AbortSignal }
): Promise<void> {
  const address = parseAddress(url)
  if (address === undefined || !('cid' in address.root)) throw new HttpError(404, 'the link names nothing')
  const getBlock = (cid: CID): Promise<Uint8Array> => node.get(cid, { signal })
  // a start need not wait for all formats
  const [{ find }, { respond: tell }] = await Promise.all([
    import('../web/resolve-path.ts'),
    import('../web/respond.ts')
  ])
  const found = await find(address.root.cid, address.path, getBlock)
  const { format } = negotiateFormat(address.query, {})
  const wanted = { format: found.type === 'directory' ? (format ?? 'zip') : format, parameters: new Map() }
  await tell({ site: node, address, wanted, req, res, getBlock, signal }, found)
}
