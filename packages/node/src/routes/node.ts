/** Routes about this node: its identity, its disks, and what it provides to other nodes. */
import { parseCid } from '@cairn/blocks'
import * as z from 'zod'
import type { DiskStatus, LeaseRenewal, LendingStatus, Outlook } from '../api/index.ts'
import { MIN_COPIES } from '../home/network-settings.ts'
import { checkIssuedHere, route } from './route.ts'
import {
  CID_TEXT,
  CIDS,
  CIDS_BODY_BYTES_MAX,
  cid,
  clockProblem,
  flag,
  number,
  PATH_BYTES_MAX,
  peer,
  shapeOf,
  text,
  usage
} from './schemas.ts'

/** The API's version. A client reads directly only from holders that have its node's. */
export const API_VERSION = 1

const DISK_PATH = z.string().min(1).max(PATH_BYTES_MAX)

export const disk = shapeOf<DiskStatus>()(
  z.object({
    path: text,
    state: z.enum(['ok', 'full', 'read-only', 'draining', 'drained', 'missing', 'failed']),
    blocks: number,
    diskBytes: number,
    capacity: number,
    moving: flag,
    problem: text.optional()
  }),
  'DiskStatus'
)
const lending = shapeOf<LendingStatus>()(
  z.object({
    diskBytes: number,
    capacity: number,
    sentInHour: number,
    sentInDay: number,
    sentInMonth: number,
    hourBytes: number.optional(),
    dayBytes: number.optional(),
    monthBytes: number.optional(),
    bytesPerSecond: number.optional()
  }),
  'Lending'
)
const renewedOwners = z.array(z.object({ id: peer, name: text, names: number, pins: number }))
const leaseRenewal = shapeOf<LeaseRenewal>()(
  z.object({
    owners: renewedOwners,
    failed: z.array(z.object({ owner: peer, name: text, reason: text })),
    orphans: renewedOwners
  }),
  'LeaseRenewal'
)
const pathCheck = z.object({
  from: peer,
  to: peer,
  result: z.enum(['ok', 'no-path', 'stalled', 'untested']),
  via: peer.optional(),
  reason: text.optional()
})
const outlook = shapeOf<Outlook>()(
  z.object({
    ports: z.array(number),
    told: z.array(text),
    seen: z.array(
      z.object({ by: peer, name: text.optional(), host: text.optional(), reached: z.array(number) })
    ),
    isPublic: flag,
    clocks: z.array(z.object({ by: peer, name: text, aheadMs: z.number(), errorMs: number })).optional(),
    openFiles: z.object({ limit: number, used: number }).optional(),
    lacksMaxOffline: z.literal(true).optional(),
    unresolved: z.array(text).optional(),
    paths: z.array(pathCheck).optional()
  }),
  'Outlook'
)

export const NODE_ROUTES = [
  // Every client requests this first, whatever its scopes, so it must not contact other nodes.
  route('node', 'GET /v1/node', {
    summary: 'Identity, version and disk usage of this node.',
    access: 'by-cid',
    scopes: ['any'],
    response: z.object({
      id: peer,
      name: text,
      version: text,
      api: number,
      addresses: z.array(text),
      home: text,
      network: z.object({
        id: text,
        open: flag,
        replicas: number,
        owner: peer.optional(),
        personal: flag.optional(),
        compression: flag,
        minCopies: MIN_COPIES,
        rules: z.record(z.string(), number).optional(),
        siblings: z.array(peer).optional()
      }),
      cachesTrees: flag.optional().describe('whether it has a use for POST /v1/tree-cache'),
      usage
    }),
    run: ({ node }) => ({
      id: node.id,
      name: node.name,
      version: node.version,
      api: API_VERSION,
      network: node.network,
      addresses: node.addresses(),
      home: node.home,
      ...(node.treeCache.isEnabled() && { cachesTrees: true }),
      usage: node.stored()
    })
  }),
  route('compression', 'POST /v1/compression', {
    summary:
      'Turns the compression of new blocks on or off: in a private network on all nodes, else on this one.',
    body: z.strictObject({ on: z.boolean() }),
    run: ({ node, body }) => node.setCompression(body.on)
  }),
  route('min-copies', 'POST /v1/min-copies', {
    summary: 'Sets the copies that an S3 write needs: in a private network on all nodes, else on this one.',
    body: z.strictObject({ copies: MIN_COPIES }),
    run: ({ node, body }) => node.setMinCopies(body.copies)
  }),
  route('clock', 'GET /v1/clock', {
    summary: "Whether this node's clock is provably behind, as after a boot in 1970.",
    access: 'read',
    response: z.object({ problem: clockProblem.optional() }),
    run: async ({ node }) => ({ problem: await node.clock.problem() })
  }),
  route('confirmed-time', 'GET /v1/clock/confirmed', {
    summary: "A time that most of the nodes' clocks have reached.",
    access: 'read',
    response: z.object({ timeMs: number.optional().describe('absent if no second node answers') }),
    run: async ({ node }) => ({ timeMs: await node.clock.confirmedMs?.() })
  }),
  route('lending', 'GET /v1/lending', {
    summary: 'Disk space and bandwidth provided to other nodes.',
    access: 'read',
    response: lending,
    run: ({ node }) => node.lending()
  }),
  route('upload-rate', 'POST /v1/upload-rate', {
    summary: 'Limits the rate at which this node sends blocks to other nodes. 0 removes the limit.',
    body: z.strictObject({ bytesPerSecond: z.int().min(0) }),
    run: ({ node, body }) => node.setUploadRate(body.bytesPerSecond)
  }),
  route('outlook', 'GET /v1/outlook', {
    summary: 'Checks whether other nodes can reach this one, and each other.',
    response: outlook,
    run: ({ node }) => node.outlook()
  }),
  route('renew-leases', 'POST /v1/leases', {
    summary:
      "Renews the leases of the other nodes that have this node's encryption key, in a public network.",
    body: z.strictObject({
      keys: z.array(CID_TEXT).exactOptional(),
      offlineOnly: z.boolean().exactOptional(),
      adopt: CID_TEXT.exactOptional()
    }),
    response: leaseRenewal,
    run: ({ node, body }) => node.renewLeases(body)
  }),
  route('refused', 'GET /v1/refused', {
    summary: 'Lists the blocks that this node refuses to serve.',
    response: z.object({ cids: z.array(cid) }),
    run: ({ node }) => ({ cids: node.refused.list() })
  }),
  route('refuse', 'POST /v1/refused', {
    summary: 'Stops serving these blocks; with `undo`, serves them again.',
    body: CIDS.extend({ undo: z.boolean().exactOptional() }),
    bodyBytesMax: CIDS_BODY_BYTES_MAX,
    run: ({ node, body }) => node.refused[body.undo ? 'remove' : 'add'](body.cids.map(parseCid))
  }),
  route('disks', 'GET /v1/disks', {
    summary: "Lists this node's disks.",
    access: 'read',
    response: z.object({ disks: z.array(disk) }),
    run: ({ node }) => ({ disks: node.disks.list() })
  }),
  route('add-disk', 'POST /v1/disks', {
    summary: "Adds a folder of the node's machine as a disk, or replaces a missing or failed disk.",
    body: z.strictObject({ path: DISK_PATH, capacity: z.int().positive().exactOptional() }),
    bodyBytesMax: 2 * PATH_BYTES_MAX,
    response: disk,
    run({ node, body, principal }) {
      checkIssuedHere({ node, principal }, 'add a disk')
      return node.disks.add(body)
    }
  }),
  route('drain-disk', 'POST /v1/disks/drain', {
    summary: "Begins to move a disk's blocks to the others; with `force`, gives up a missing or failed disk.",
    body: z.strictObject({ path: DISK_PATH, force: z.boolean().exactOptional() }),
    bodyBytesMax: 2 * PATH_BYTES_MAX,
    response: disk,
    run: ({ node, body: { path, force } }) => node.disks.drain(path, { force })
  })
]
