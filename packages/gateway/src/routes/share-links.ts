/** Routes of share links, so that they open at the HTTP API while no node runs a link server. */
import { QUERY_TEXT } from '@cairn/node/routes'
import * as z from 'zod'
import { streamRoute } from './route.ts'
import { thumbnailSender } from './thumbnails.ts'

export const SHARE_LINK_ROUTES = [
  streamRoute('open-link', 'GET /open/*path', {
    summary: 'Opens a share link.',
    access: 'open',
    response: { contentType: 'application/octet-stream' },
    run: ({ server, req, res }) =>
      server.shareLinks.open({ req, res, sendThumbnail: thumbnailSender(server.thumbnails, res) })
  }),
  streamRoute('link-block', 'GET /ipfs/:cid', {
    summary: 'Returns a block of a share link.',
    access: 'open',
    query: z.object({
      link: QUERY_TEXT.describe("the link's root, unless that is the block"),
      format: z.literal('raw').exactOptional()
    }),
    response: { contentType: 'application/vnd.ipld.raw' },
    run: ({ server, req, res, params, query }) =>
      server.shareLinks.sendBlock({ req, res }, params.cid, query.link)
  })
]
