/** Summary, request schema and response schema of each route. A missing route is a compile error. */

import * as z from 'zod'
import { SCHEMAS } from '../http/schemas.ts'
import { ACCESS_SCHEMAS } from '../http/schemas-access.ts'
import { OBJECT_SCHEMAS } from '../http/schemas-buckets.ts'
import { QUERIES } from '../http/schemas-query.ts'
import { REF_SCHEMAS } from '../http/schemas-refs.ts'
import { SETTINGS_SCHEMAS } from './bucket-settings.ts'
import { MOVE_SCHEMA } from './console.ts'
import { SALVAGE_SCHEMAS } from './salvage.ts'
import * as shapes from './schemas.ts'
import { LINK_QUERY } from './signed-links.ts'
import type { Route } from './table.ts'
import { TRASH_DOCS } from './trash.ts'

export interface RouteDoc {
  description: string
  body?: z.ZodType
  query?: z.ZodObject
  /** The answer: JSON; lines of JSON, the last of which is this or an `error`; or bytes of a type. */
  answer: { json: z.ZodType } | { lines: z.ZodType } | { type: string } | 'nothing'
}

const { text, number, flag, cid, peer } = shapes
const json = (shape: z.ZodRawShape): RouteDoc['answer'] => ({ json: z.object(shape) })
const done = json({})

const S3_KEY = z.object({
  id: text,
  secret: text,
  createdMs: number,
  readOnly: flag,
  noDelete: flag.optional(),
  prefix: text.optional(),
  buckets: z.array(text).optional()
})

export const ROUTE_DOCS: Readonly<Record<Route['name'], RouteDoc>> = {
  hint: {
    description: 'Identifies this server.',
    answer: json({ cairn: text, name: text, api: text, docs: text, hint: text })
  },
  healthz: { description: 'Liveness check.', answer: json({ ok: flag }) },
  readyz: {
    description: 'Readiness check: 503 while this node cannot reach a quorum.',
    answer: json({ ok: flag })
  },
  openapi: { description: 'This description as OpenAPI.', answer: { json: z.looseObject({}) } },
  docs: { description: 'This description as HTML.', answer: { type: 'text/html' } },
  page: { description: 'Assets of the web UI, which is served at /.', answer: { type: 'text/html' } },
  metrics: { description: 'Prometheus metrics.', answer: { type: 'text/plain' } },
  node: {
    description: 'Identity, version and disk usage of this node.',
    answer: json({
      ...{ id: peer, name: text, version: text, api: number, addresses: z.array(text), home: text },
      network: z.object({
        ...{ id: text, open: flag, replicas: number, owner: peer.optional() },
        rules: z.record(z.string(), number).optional(),
        siblings: z.array(peer).optional()
      }),
      usage: shapes.usage
    })
  },
  token: {
    description: 'Permissions of the token in this request.',
    answer: json({
      may: z.array(text),
      ...{ id: text.optional(), createdMs: number.optional(), expiresMs: number.optional() }
    })
  },
  tokens: { description: 'Lists the restricted tokens.', answer: json({ tokens: z.array(shapes.token) }) },
  'add-token': {
    description: 'Creates a restricted token. Its secret is returned only once.',
    body: ACCESS_SCHEMAS.token,
    answer: { json: shapes.token.extend({ token: text }) }
  },
  'remove-token': { description: 'Revokes a token.', answer: done },
  'add-bucket': {
    description: 'Creates a bucket, optionally encrypted.',
    body: OBJECT_SCHEMAS.bucket,
    answer: json({ created: z.boolean().describe('false if it already existed') })
  },
  'change-object': {
    description: 'Stores an uploaded file under a key of a bucket, or deletes the key.',
    body: OBJECT_SCHEMAS.change,
    answer: done
  },
  'replace-bucket': {
    description: 'Replaces the root of an encrypted bucket with one that the client built.',
    body: OBJECT_SCHEMAS.changed,
    answer: done
  },
  'bucket-settings': {
    description: 'The settings of a bucket. An absent field means that the feature is off.',
    answer: json({ settings: SETTINGS_SCHEMAS.settings })
  },
  'change-encrypted-object': {
    description: 'Stores or deletes a key of an encrypted bucket that has versioning or a quota.',
    body: OBJECT_SCHEMAS.encrypted,
    answer: done
  },
  'bucket-usage': {
    description:
      'The objects and bytes of a bucket, and its quota. Noncurrent versions and uploads count towards it.',
    answer: { json: SETTINGS_SCHEMAS.usage }
  },
  'change-bucket-settings': {
    description: 'Replaces the given settings of a bucket, atomically. Null removes one.',
    body: SETTINGS_SCHEMAS.change,
    answer: json({ settings: SETTINGS_SCHEMAS.settings })
  },
  salvage: {
    description: 'Finds the lost blocks of a name or bucket, and makes the rest usable again.',
    body: SALVAGE_SCHEMAS.request,
    answer: { json: SALVAGE_SCHEMAS.damage }
  },
  buckets: {
    description: 'Lists the buckets.',
    answer: json({ buckets: z.array(z.object({ name: text, createdMs: number })) })
  },
  ...TRASH_DOCS,
  'move-object': {
    description: 'Gives an object of a plain bucket another key, which must not exist.',
    body: MOVE_SCHEMA,
    answer: json({})
  },
  links: {
    description: 'Lists the revocable links that have not expired.',
    answer: json({
      links: z.array(z.object({ id: text, title: text, path: text, createdMs: number, untilMs: number }))
    })
  },
  'remove-link': { description: 'Revokes a link.', answer: json({}) },
  'node-usage': {
    description: 'Reports the disk usage of the online nodes.',
    answer: json({
      nodes: z.array(
        z.object({ id: text, diskBytes: number, capacity: number, full: z.boolean(), readOnly: z.boolean() })
      )
    })
  },
  history: {
    description: "Reports this node's disk usage and requests for each minute of the last day.",
    answer: json({ samples: z.array(z.object({ agoMs: number, diskBytes: number, requests: number })) })
  },
  origins: { description: 'Lists the origins allowed by CORS.', answer: json({ origins: z.array(text) }) },
  'add-origin': {
    description: 'Allows an origin.',
    body: ACCESS_SCHEMAS.origin,
    answer: json({ origin: text })
  },
  'remove-origin': { description: 'Removes an allowed origin.', answer: json({ origin: text }) },
  'add-sign-in': {
    description: 'Creates a single-use sign-in link for the web UI, valid for an hour.',
    answer: json({ path: text })
  },
  'sign-in': {
    description: 'Exchanges a sign-in code for the token.',
    body: ACCESS_SCHEMAS.signIn,
    answer: json({ token: text })
  },
  'link-content': {
    description: 'Creates an expiring link that opens one file or folder without a token.',
    query: LINK_QUERY,
    answer: json({ path: text, untilMs: number })
  },
  content: {
    description: 'Opens a link: a file as it is, a folder as a zip.',
    query: z.object({
      filename: z.string().optional().describe('file name for the download'),
      download: z.enum(['true']).optional().describe('download instead of displaying')
    }),
    answer: { type: 'application/octet-stream' }
  },
  status: {
    description: 'Health of the network: replicas, quorums and forks.',
    query: SCHEMAS.without,
    answer: { json: shapes.status }
  },
  'status-of': {
    description: 'Replication status of a file or directory.',
    query: SCHEMAS.statusOf,
    answer: { json: shapes.dagStatus }
  },
  peers: { description: 'Lists the nodes.', answer: json({ peers: z.array(shapes.peerInfo) }) },
  'forget-peer': { description: 'Removes a dead node from the list.', answer: done },
  lending: {
    description: 'Disk space and bandwidth provided to other nodes.',
    answer: { json: shapes.lending }
  },
  outlook: {
    description: 'Checks whether other nodes can reach this one.',
    answer: { json: shapes.outlook }
  },
  'renew-leases': {
    description:
      "Renews the leases of the other nodes that have this node's encryption key, in a public network.",
    body: SCHEMAS.leases,
    answer: { json: shapes.leaseRenewal }
  },
  disks: { description: "Lists this node's disks.", answer: json({ disks: z.array(shapes.disk) }) },
  'add-disk': {
    description: "Adds a folder of the node's machine as a disk, or replaces a missing or failed disk.",
    body: SCHEMAS.addDisk,
    answer: { json: shapes.disk }
  },
  'drain-disk': {
    description:
      "Begins to move a disk's blocks to the others; with `force`, gives up a missing or failed disk.",
    body: SCHEMAS.drainDisk,
    answer: { json: shapes.disk }
  },
  refused: {
    description: 'Lists the blocks that this node refuses to serve.',
    answer: json({ cids: z.array(cid) })
  },
  refuse: {
    description: 'Stops serving these blocks; with `undo`, serves them again.',
    body: SCHEMAS.refuse,
    answer: done
  },
  invite: {
    description: 'Returns an invite with which another node can join.',
    answer: json({ invite: text })
  },
  'limited-invite': {
    description: 'Returns an invite that expires, or admits one node only.',
    body: SCHEMAS.invite,
    answer: json({ invite: text })
  },
  'revoke-invites': {
    description: 'Replaces the network secret, so that no earlier invite works.',
    query: QUERIES.revocation,
    answer: json({ nodes: shapes.remainingNodes })
  },
  expel: {
    description: 'Removes a node for good, and replaces the network secret.',
    query: QUERIES.revocation,
    body: SCHEMAS.expel,
    answer: json({ id: text, name: text, earlierMs: z.number().optional(), nodes: shapes.remainingNodes })
  },
  pins: {
    description: 'Lists pins. `all` is true if no other node has more.',
    answer: json({ pins: z.array(shapes.pin), all: flag })
  },
  pin: {
    description: 'Pins stored content, or changes its pin.',
    body: REF_SCHEMAS.pin,
    answer: { json: shapes.pin }
  },
  unpin: { description: 'Removes a pin.', query: QUERIES.unpin, answer: done },
  usage: { description: 'Storage used by each name and pin.', answer: { json: shapes.report } },
  garbage: { description: 'Counts unreferenced blocks.', answer: { json: shapes.garbage } },
  collect: { description: 'Runs garbage collection now.', answer: { json: shapes.garbage } },
  refs: {
    description: 'Lists all names.',
    query: QUERIES.refs,
    answer: json({ self: peer, refs: z.array(shapes.refRecord) })
  },
  ref: {
    description: 'Reads a name. The response is empty if it does not exist.',
    query: QUERIES.ref,
    answer: json({ ref: shapes.ref.optional() })
  },
  'set-ref': {
    description: 'Points a name to a root; `same` leaves the root, null removes the name.',
    body: REF_SCHEMAS.set,
    answer: { json: shapes.refSet }
  },
  'draft-ref': {
    description: 'Drafts the next record of a name, for a client that signs with its own key.',
    body: REF_SCHEMAS.update,
    answer: { json: shapes.draft }
  },
  'propose-ref': {
    description: 'Proposes a signed record to the voters.',
    body: REF_SCHEMAS.proposed,
    answer: { json: shapes.proposed }
  },
  mirrors: {
    description: 'Names that this node mirrors.',
    answer: json({ mirrors: z.array(shapes.mirror) })
  },
  'add-mirror': {
    description: 'Mirrors a name here.',
    body: REF_SCHEMAS.mirror,
    answer: { json: shapes.mirror }
  },
  'promote-mirror': {
    description: 'Promotes a mirror to an independent name.',
    body: REF_SCHEMAS.promotion,
    answer: { json: shapes.promotion }
  },
  'remove-mirror': { description: 'Removes a mirror.', answer: done },
  's3-keys': { description: 'Lists the S3 access keys.', answer: json({ keys: z.array(S3_KEY) }) },
  'add-s3-key': {
    description: 'Creates or imports an S3 access key.',
    body: SCHEMAS.s3Key,
    answer: { json: S3_KEY }
  },
  'remove-s3-key': { description: 'Revokes an S3 access key.', answer: done },
  events: {
    description: 'Streams the events of this node.',
    query: SCHEMAS.events,
    answer: { lines: shapes.event }
  },
  blocks: {
    description: 'Returns blocks as a CAR, in the order requested.',
    body: SCHEMAS.blocks,
    query: SCHEMAS.blocksQuery,
    answer: { type: 'application/vnd.ipld.car' }
  },
  'put-files': {
    description:
      'Stores and pins the body, or each file of a form. If one fails, the error says how many were ' +
      'stored. Sending the form again creates no duplicates.',
    query: SCHEMAS.putFiles,
    answer: json({ files: z.array(z.object({ name: text.optional(), cid, size: number })) })
  },
  'put-file': {
    description: 'Puts a file under a name.',
    answer: json({ name: text, key: text, cid, size: number, etag: text })
  },
  'remove-file': { description: 'Removes a file from under a name.', answer: 'nothing' },
  send: {
    description: 'Uploads blocks. The client chooses the upload id: 32 hexadecimal digits.',
    query: SCHEMAS.put,
    answer: { json: shapes.outcome }
  },
  keep: {
    description: 'Claims blocks that are already stored, and returns those that must be sent.',
    body: SCHEMAS.keep,
    query: SCHEMAS.put,
    answer: { json: shapes.outcome }
  },
  finish: {
    description: 'Completes an upload and pins it.',
    body: SCHEMAS.finish,
    query: SCHEMAS.finishQuery,
    answer: { json: shapes.pin }
  },
  end: { description: 'Ends an upload without pinning it.', answer: done },
  prove: {
    description: 'Challenges every holder of every block to prove that it stores it.',
    answer: { lines: shapes.proof.extend({ done: flag }) }
  },
  scrub: {
    description: 'Scrubs the disk and repairs corrupt replicas.',
    query: QUERIES.scrub,
    answer: { lines: z.union([shapes.scrub, shapes.networkScrub]).and(z.object({ done: flag })) }
  },
  leave: {
    description: 'Hands over the data of this node and leaves the network.',
    query: QUERIES.leave,
    answer: { lines: z.object({ left: flag, done: flag }) }
  },
  stop: { description: 'Stops the node.', answer: done }
}
