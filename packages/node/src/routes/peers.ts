/** Routes about membership: the other nodes, invites and expulsion. */
import { omitUndefined, type PeerId } from '@cairn/core'
import * as z from 'zod'
import type { PeerInfo } from '../api/index.ts'
import { inviteExpiryMs } from '../home/network.ts'
import { route } from './route.ts'
import { cid, faultKind, flag, memberState, number, peer, QUERY_TEXT, shapeOf, text } from './schemas.ts'

const FORCE = z.object({
  force: QUERY_TEXT.describe('if present, goes ahead although most nodes do not answer')
})

const INVITE = z.object({ invite: text, expiresMs: number.optional().describe('absent if it never expires') })

const withExpiry = (invite: string) => ({ invite, ...omitUndefined({ expiresMs: inviteExpiryMs(invite) }) })

const peerInfo = shapeOf<PeerInfo>()(
  z.object({
    id: peer,
    name: text.optional(),
    state: memberState,
    incarnation: number,
    addresses: z.array(text),
    capacity: number,
    zone: text.optional(),
    full: flag,
    http: text.optional(),
    version: text,
    rttMs: number.optional(),
    bytesPerSecond: number.optional(),
    relays: z.array(peer).optional(),
    via: peer.optional(),
    path: z.enum(['lan', 'direct', 'punched', 'relayed']).optional(),
    pathReason: text.optional(),
    connected: flag,
    self: flag,
    goneMs: number.optional(),
    maxOfflineMs: number.optional(),
    asleep: z.literal(true).optional(),
    audit: z
      .object({
        proven: number,
        absent: number,
        wrong: number,
        silent: number,
        secondsAgo: number.optional(),
        fault: z.object({ kind: faultKind, cid, by: peer }).optional()
      })
      .optional(),
    seat: z.object({ bytes: number, range: text, isElder: flag }).optional()
  }),
  'Peer'
)
const path = z.object({
  to: peer,
  via: peer.optional(),
  rttMs: number.optional(),
  bytesPerSecond: number.optional()
})
const repairSource = z.object({ peer, bytesPerSecond: number })
const remainingNodes = z.array(z.object({ id: text, name: text, confirmed: flag }))

export const PEER_ROUTES = [
  route('peers', 'GET /v1/peers', {
    summary: 'Lists the nodes.',
    access: 'read',
    response: z.object({ peers: z.array(peerInfo) }),
    run: ({ node }) => ({ peers: node.peers() })
  }),
  route('forget-peer', 'DELETE /v1/peers/:id', {
    summary: 'Removes a dead node from the list.',
    run: ({ node, params }) => node.forget(params.id as PeerId)
  }),
  route('node-usage', 'GET /v1/nodes/usage', {
    summary: 'Reports the disk usage of the online nodes.',
    access: 'read',
    response: z.object({
      nodes: z.array(z.object({ id: text, diskBytes: number, capacity: number, full: flag, readOnly: flag }))
    }),
    run: async ({ node }) => ({ nodes: await node.nodeUsages() })
  }),
  route('uptime', 'GET /v1/nodes/uptime', {
    summary: 'Reports when each node was on in the last two weeks, in networks whose nodes sleep.',
    access: 'read',
    response: z.object({
      startMs: number.describe('the start of the first hour'),
      nodes: z.array(
        z.object({
          id: peer,
          hours: text.describe('for each hour: 1 seen, 0 off or out of reach, ? unknown')
        })
      )
    }),
    run: ({ node }) => node.uptime()
  }),
  route('traffic', 'GET /v1/nodes/traffic', {
    summary: "Reports one node's connections, and the repair that each node is receiving.",
    access: 'read',
    query: z.object({
      from: QUERY_TEXT.describe('id of the node whose connections are listed; default: this one')
    }),
    response: z.object({
      paths: z.array(path).optional().describe('absent if that node does not report them'),
      repairs: z.array(z.object({ id: peer, bytesPerSecond: number, sources: z.array(repairSource) }))
    }),
    run: ({ node, query }) => node.traffic(query.from as PeerId | undefined)
  }),
  route('link-servers', 'GET /v1/link-servers', {
    summary: 'Lists the online nodes that serve share links.',
    scopes: ['put'],
    response: z.object({
      servers: z.array(
        z.object({
          name: text,
          url: text,
          isTrusted: flag.describe('it is yours, or in your private network'),
          isBlocked: flag.describe('this node could not connect to it')
        })
      ),
      candidate: text.optional().describe('a node with a public address, which could serve links')
    }),
    run: ({ node }) => node.linkServers.find()
  }),
  route('invite', 'GET /v1/invite', {
    summary: 'Returns an invite with which another node can join for seven days.',
    response: INVITE,
    run: ({ node }) => withExpiry(node.invite())
  }),
  route('limited-invite', 'POST /v1/invites', {
    summary: 'Returns an invite with another lifetime, or one that admits one node only.',
    body: z.strictObject({
      lifetimeMs: z
        .int()
        .positive()
        .nullable()
        .exactOptional()
        .describe('default: seven days; null: it never expires'),
      once: flag.exactOptional()
    }),
    response: INVITE,
    run: ({ node, body: { lifetimeMs, once } }) =>
      withExpiry(
        node.invite(omitUndefined({ lifetimeMs: lifetimeMs === null ? Infinity : lifetimeMs, once }))
      )
  }),
  route('revoke-invites', 'DELETE /v1/invites', {
    summary: 'Replaces the network secret, so that no earlier invite works.',
    query: FORCE,
    response: z.object({ nodes: remainingNodes }),
    run: ({ node, query }) => node.revokeInvites({ force: 'force' in query })
  }),
  route('expel', 'POST /v1/expulsions', {
    summary: 'Removes a node for good, and replaces the network secret.',
    query: FORCE,
    body: z.strictObject({ node: z.string().min(1).max(256) }),
    response: z.object({ id: text, name: text, earlierMs: number.optional(), nodes: remainingNodes }),
    run: ({ node, query, body }) => node.expel(body.node, { force: 'force' in query })
  })
]
