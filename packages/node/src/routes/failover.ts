/** Routes by which a client with one URL learns the other nodes, and authenticates them. */
import { toHex } from '@cairn/core'
import * as z from 'zod'
import { route } from './route.ts'
import { peer, text } from './schemas.ts'

export const FAILOVER_ROUTES = [
  route('failover-members', 'GET /v1/failover', {
    summary: 'Lists the online nodes to which the token of this request may fail over.',
    scopes: ['any'],
    response: z.object({
      id: peer.describe('of this node'),
      members: z.array(z.object({ id: peer, url: text }))
    }),
    run: async ({ node, principal }) => ({
      id: node.id,
      members: principal === undefined ? [] : await node.failover.members(principal)
    })
  }),
  route('failover-proof', 'GET /v1/failover/proof', {
    summary: 'Proves that this node answers at the URL that it has announced.',
    access: 'open',
    query: z.object({ challenge: z.string().regex(/^[0-9a-f]{32}$/, 'must be 16 bytes in hexadecimal') }),
    response: z.object({
      signature: text.describe('Ed25519, in hexadecimal, of the lines cairn/api-proof/1, URL and challenge')
    }),
    run: ({ node, query }) => ({ signature: toHex(node.failover.prove(query.challenge)) })
  })
]
