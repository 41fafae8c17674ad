/** Routes that report on stored data: its replication, its size, and garbage. */
import { parseCid } from '@cairn/blocks'
import { SEAT_STATES } from '@cairn/core'
import * as z from 'zod'
import type { DagStatus, GcResult, NodeStatus, UsageReport } from '../api/index.ts'
import { disk } from './node.ts'
import { route } from './route.ts'
import {
  atMs,
  cid,
  clockProblem,
  flag,
  forecast,
  holder,
  memberState,
  number,
  peer,
  QUERY_REPLICAS,
  shapeOf,
  text,
  usage
} from './schemas.ts'

/** Limits on the assumed losses of a what-if query, and on the length of each: `node:` and an id. */
const LOSSES_MAX = 256
const LOSS_CHARS_MAX = 5 + 64
const WITHOUT = z
  .array(z.string().max(LOSS_CHARS_MAX))
  .max(LOSSES_MAX)
  .exactOptional()
  .describe('assume that node:NAME or zone:ZONE is lost (repeatable)')

const safety = {
  verdict: z.enum(['healthy', 'under-replicated', 'at-risk', 'lost']),
  reason: text,
  wanted: number,
  blocks: number,
  bytes: number,
  byCopies: z.array(number).describe('blocks with 0 copies, with 1, …'),
  bytesByCopies: z.array(number),
  singleCopyBlocks: number.optional().describe('blocks that were stored with one copy'),
  repairing: z.object({ blocks: number, bytes: number }),
  etaSeconds: number.optional(),
  areBlocksHealthy: z.literal(true).optional().describe('only nameProblems keep the verdict from healthy'),
  lostRoots: z.array(text).optional(),
  unavailable: z
    .object({ blocks: number, bytes: number })
    .optional()
    .describe('blocks whose copies are all on sleeping nodes'),
  absent: z
    .array(
      z.object({
        peer,
        name: text,
        state: z.enum(['asleep', 'gone']),
        lastSeenAgoMs: number.optional(),
        goneInMs: number
      })
    )
    .optional()
    .describe('offline nodes that have announced how long they may be off'),
  nameProblems: z
    .array(
      z.object({
        owner: peer,
        name: text,
        title: text,
        problem: z.enum(['no-quorum', 'fork', 'lost']),
        voters: number,
        offline: z.array(text),
        command: text,
        message: text
      })
    )
    .optional()
    .describe('names and buckets without a quorum or with an unresolved fork')
}
const people = z
  .array(
    z.object({
      nodes: z.array(z.object({ id: peer, name: text })),
      isSelf: flag,
      offeredBytes: number,
      usedBytes: number.optional()
    })
  )
  .optional()
const status = shapeOf<NodeStatus>()(
  z.object({
    ...safety,
    id: peer,
    name: text,
    alive: number,
    members: number,
    usage,
    disks: z.array(disk),
    scrub: z.object({
      bytesPerSecond: number,
      oldestMs: atMs,
      verified: number,
      total: number,
      lost: number
    }),
    walkedMs: atMs.optional().describe('the end of the last background walk of all names'),
    damage: z.object({
      found: number,
      healed: number,
      latest: z.array(z.object({ cid, foundMs: atMs, healedMs: atMs.optional(), besides: flag.optional() }))
    }),
    connection: z.object({
      type: z.enum(['direct', 'relayed', 'outbound', 'unknown']),
      relays: z.array(peer),
      message: text,
      warning: text.optional(),
      onlyRelay: peer.optional()
    }),
    forecast: z.object(forecast).optional(),
    leaseMs: number.optional(),
    clockProblem: clockProblem.optional(),
    isExcluded: z.literal(true).optional().describe('the other nodes refuse this one'),
    collectionPause: text.optional(),
    seat: z.object({ state: z.enum(SEAT_STATES), inMs: number.optional() }).optional(),
    quota: z.object({ bytes: number, usedBytes: number.optional(), eventualBytes: number }).optional(),
    people
  }),
  'NodeStatus'
)
const dagStatus = shapeOf<DagStatus>()(
  z.object({
    ...safety,
    root: cid,
    lost: z.array(cid),
    holders: z.array(z.object({ ...holder, state: memberState })),
    isPartial: z.literal(true).optional().describe('blocks below folders on sleeping nodes are not counted'),
    isLossCertain: z.literal(true).optional().describe('blocks are lost, and every node has answered')
  }),
  'DagStatus'
)
const garbage = shapeOf<GcResult>()(
  z.object({
    blocks: number,
    bytes: number,
    collected: number,
    inProgress: z.boolean().optional(),
    failedNodes: z.array(z.string()).optional(),
    uncompactedBytes: number.optional(),
    withheldBecause: text.optional(),
    collectionPause: text.optional()
  })
)
const report = shapeOf<UsageReport>()(
  z.object({
    names: z.array(
      z.object({
        owner: peer,
        name: text,
        kind: z.enum(['ref', 'pin']),
        trash: z.object({ id: text, name: text }).optional(),
        summed: number.optional().describe('the number of names or pins that this row sums'),
        sequence: number,
        replicas: number,
        root: cid.optional(),
        roots: number,
        blocks: number,
        bytes: number,
        own: z.object({ blocks: number, bytes: number }),
        unread: number
      })
    ),
    blocks: number,
    bytes: number,
    logicalBytes: number,
    skippedPins: number.optional().describe('an estimate of the pins that only `stored` includes'),
    stored: z.object({ nodes: number, bytes: number, savedBytes: number }),
    garbage: z.object({ blocks: number, bytes: number }),
    people
  })
)

export const STATUS_ROUTES = [
  route('status', 'GET /v1/status', {
    summary: 'Health of the network: replicas, quorums and forks.',
    access: 'read',
    query: z.object({ without: WITHOUT }),
    response: status,
    run: ({ node, query }) => node.status(query)
  }),
  route('status-of', 'GET /v1/status/:cid', {
    summary: 'Replication status of a file or directory.',
    access: 'read',
    query: z.object({
      without: WITHOUT,
      replicas: QUERY_REPLICAS,
      prefix: z
        .string()
        .max(2_048)
        .exactOptional()
        .describe('of a bucket, only the keys that begin with this')
    }),
    response: dagStatus,
    run: ({ node, params, query, work }) => node.statusOf(parseCid(params.cid), { ...query, ...work })
  }),
  route('usage', 'GET /v1/usage', {
    summary: 'Storage used by each name and pin.',
    access: 'read',
    query: z.object({
      rows: z.coerce
        .number()
        .int()
        .min(0)
        .exactOptional()
        .describe('names and pins beyond these are summed in one row for each owner and kind')
    }),
    response: report,
    run: ({ node, query: { rows }, work }) => node.usage({ ...work, rows })
  }),
  route('garbage', 'GET /v1/gc', {
    summary: 'Counts unreferenced blocks.',
    access: 'read',
    response: garbage,
    run: ({ node, work }) => node.gc(work)
  }),
  route('collect', 'POST /v1/gc', {
    summary: 'Runs garbage collection now.',
    response: garbage,
    run: ({ node, work }) => node.gc({ ...work, now: true })
  })
]
