/**
 * Link server: it serves share links and nothing else, so it can face the internet. Each URL is a capability,
 * so it needs no check of the host or the origin.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Listening } from '../http/listen.ts'
import { HttpError } from './http-error.ts'
import { type PublicOptions, servePublic } from './public-server.ts'
import type { Site } from './request.ts'
import { createShareLinks, type ShareLinks } from './share-links.ts'

const LINKS_PORT = 7_491

/**
 * Serves share links until closed, and announces that to the network. By default it listens on port 7491 of
 * all addresses. @throws PORT_IN_USE, BAD_CONFIG
 */
export function serveLinks(site: Site, options: PublicOptions = {}): Promise<Listening> {
  const { host = '0.0.0.0', port = LINKS_PORT } = options
  const links = createShareLinks(site)
  return servePublic(site, { ...options, host, port, flag: '--links' }, (req, res) =>
    dispatch(links, req, res)
  )
}

async function dispatch(links: ShareLinks, req: IncomingMessage, res: ServerResponse): Promise<void> {
  res.setHeader('access-control-allow-origin', '*')
  const { url = '' } = req
  if (url.startsWith('/open/')) return await links.open({ req, res })
  const [, block, query] = /^\/ipfs\/(\w+)(\?.*)?$/.exec(url) ?? []
  if (block === undefined) throw new HttpError(404, 'this server opens only share links')
  await links.sendBlock({ req, res }, block, new URLSearchParams(query).get('link') ?? undefined)
}
