/** JSON schemas of the API's responses. The compiler checks each against the node's type. */

import type { PeerId } from '@cairn/core'
import type {
  AccessToken,
  DagStatus,
  DiskStatus,
  GcResult,
  LeaseRenewal,
  LendingStatus,
  Mirror,
  NetworkScrub,
  NodeEvent,
  NodeStatus,
  Outcome,
  Outlook,
  PeerInfo,
  Pin,
  Promotion,
  ProofResult,
  RefDraft,
  RefOutcome,
  RefRecordView,
  RefUpdate,
  RefView,
  ScrubResult,
  Usage,
  UsageReport
} from '@cairn/node'
import type { CID } from 'multiformats/cid'
import * as z from 'zod'

/** A type as `toJson` serialises it, with all fields present. */
type Written<T> = T extends CID | Uint8Array | bigint | PeerId
  ? string
  : T extends readonly (infer Item)[]
    ? Written<Item>[]
    : T extends object
      ? { [K in keyof T]-?: Written<Exclude<T[K], undefined>> }
      : T
type Same<A, B> = [A] extends [B] ? ([B] extends [A] ? unknown : never) : never

/** A schema with exactly the fields of the type. Code generators turn a named one into a type. */
function shapeOf<T>() {
  return <S extends z.ZodType>(schema: S & Same<Written<T>, Written<z.output<S>>>, id?: string): S =>
    id === undefined ? schema : schema.meta({ id })
}

export const text = z.string()
export const number = z.number()
export const flag = z.boolean()
export const peer = text.describe('id of a node or key')
export const cid = text.describe('a CID')
const hex = text.describe('bytes, in hexadecimal digits')
const atMs = number.describe('ms since 1970')
const memberState = z.enum(['alive', 'suspect', 'dead', 'leaving', 'left'])
const faultKind = z.enum(['wrong-answer', 'asked-for-it'])

const holder = { peer, name: text, blocks: number }
export const outcome = shapeOf<Outcome>()(
  z.object({
    blocks: number,
    bytes: number,
    replicas: number.describe('lowest number of copies of any block'),
    wanted: number,
    needed: number,
    holders: z.array(z.object(holder)),
    short: z.array(z.object({ cid, replicas: number, reason: text })),
    absent: z.array(cid).describe('blocks that must be sent'),
    receipts: z.array(z.object({ receipt: hex, items: hex })).optional()
  }),
  'Outcome'
)
export const pin = shapeOf<Pin>()(
  z.object({
    root: cid,
    upload: text,
    name: text.optional(),
    replicas: number,
    blocks: number,
    bytes: number,
    digests: cid.optional(),
    createdMs: atMs,
    lifetimeMs: number.describe('0 means forever')
  }),
  'Pin'
)
export const usage = shapeOf<Usage>()(
  z.object({
    blocks: number,
    bytes: number,
    diskBytes: number,
    capacity: number,
    full: flag,
    diskFull: z.literal(true).optional(),
    readOnly: flag
  }),
  'DiskUsage'
)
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
const safety = {
  verdict: z.enum(['healthy', 'under-replicated', 'at-risk', 'lost']),
  reason: text,
  wanted: number,
  blocks: number,
  bytes: number,
  byCopies: z.array(number).describe('blocks with 0 copies, with 1, …'),
  bytesByCopies: z.array(number),
  repairing: z.object({ blocks: number, bytes: number }),
  etaSeconds: number.optional(),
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
const forecast = { saidSeconds: number, tookSeconds: number, blocks: number, bytes: number, atMs }
export const status = shapeOf<NodeStatus>()(
  z.object({
    ...safety,
    id: peer,
    name: text,
    alive: number,
    members: number,
    usage,
    disks: z.array(disk).optional(),
    scrub: z.object({
      bytesPerSecond: number,
      oldestMs: atMs,
      verified: number,
      total: number,
      lost: number
    }),
    damage: z.object({
      found: number,
      healed: number,
      latest: z.array(z.object({ cid, foundMs: atMs, healedMs: atMs.optional(), besides: flag.optional() }))
    }),
    forecast: z.object(forecast).optional(),
    leaseMs: number.optional()
  }),
  'NodeStatus'
)
export const remainingNodes = z.array(z.object({ id: text, name: text, confirmed: flag }))
export const dagStatus = shapeOf<DagStatus>()(
  z.object({
    ...safety,
    root: cid,
    lost: z.array(cid),
    holders: z.array(z.object({ ...holder, state: memberState }))
  }),
  'DagStatus'
)
export const lending = shapeOf<LendingStatus>()(
  z.object({
    ...{ diskBytes: number, capacity: number, sentInHour: number, sentInDay: number },
    ...{ hourBytes: number.optional(), dayBytes: number.optional() }
  }),
  'Lending'
)
const renewedOwners = z.array(z.object({ id: peer, name: text, names: number, pins: number }))
export const leaseRenewal = shapeOf<LeaseRenewal>()(
  z.object({
    owners: renewedOwners,
    failed: z.array(z.object({ owner: peer, name: text, reason: text })),
    orphans: renewedOwners
  }),
  'LeaseRenewal'
)
export const outlook = shapeOf<Outlook>()(
  z.object({
    ports: z.array(number),
    told: z.array(text),
    seen: z.array(
      z.object({ by: peer, name: text.optional(), host: text.optional(), reached: z.array(number) })
    ),
    isPublic: flag,
    clocks: z.array(z.object({ by: peer, name: text, aheadMs: z.number(), errorMs: number })).optional(),
    openFiles: z.object({ limit: number, used: number }).optional(),
    unresolved: z.array(text).optional()
  }),
  'Outlook'
)
export const peerInfo = shapeOf<PeerInfo>()(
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
    connected: flag,
    self: flag,
    goneMs: number.optional(),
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
export const garbage = shapeOf<GcResult>()(z.object({ blocks: number, bytes: number, collected: number }))
export const report = shapeOf<UsageReport>()(
  z.object({
    names: z.array(
      z.object({
        owner: peer,
        name: text,
        kind: z.enum(['ref', 'pin']),
        trash: z.object({ id: text, name: text }).optional(),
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
    bytes: number
  })
)
const past = z.array(z.object({ sequence: number, root: cid.optional() }))
export const refRecord = shapeOf<RefRecordView>()(
  z.object({
    owner: peer,
    name: text,
    epoch: number,
    sequence: number,
    hash: hex,
    predecessors: z.array(hex),
    replicas: number,
    lifetimeMs: number,
    keep: number,
    root: cid.optional(),
    electorate: z.array(z.object({ peer, name: text })),
    history: past,
    metadata: z.record(text, text),
    record: hex
  }),
  'RefRecord'
)
const receipts = z.array(z.object({ peer, name: text, timeMs: atMs, receipt: hex }))
const refUpdate = shapeOf<RefUpdate>()(refRecord.extend({ receipts }), 'RefUpdate')
export const refSet = refUpdate.extend({
  stored: outcome.optional().describe('result of storing the blocks sent with a new name')
})
export const ref = shapeOf<RefView>()(
  refUpdate.extend({ rivals: z.array(refRecord), forks: z.array(refRecord), quorum: flag }),
  'Ref'
)
const signedRecord = z.object({ record: hex, receipts: z.array(hex) })
export const draft = shapeOf<RefDraft>()(
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('draft'), body: hex, chain: z.array(signedRecord) }),
    z.object({ type: z.literal('finish'), record: hex }),
    z.object({ type: z.literal('split'), rivals: z.array(hex) }),
    z.object({ type: z.literal('moved'), best: signedRecord.optional() }),
    z.object({ type: z.literal('absent') }),
    z.object({ type: z.literal('unknown') })
  ])
)
export const proposed = shapeOf<RefOutcome>()(
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('acknowledged'), receipts }),
    z.object({ type: z.literal('refused') }),
    z.object({ type: z.literal('too-few'), silent: z.array(text) }),
    z.object({ type: z.literal('failed'), reason: text })
  ])
)
export const mirror = shapeOf<Mirror>()(
  z.object({
    owner: peer,
    name: text,
    whole: z
      .object({
        sequence: number,
        epoch: number,
        root: cid,
        blocks: number,
        bytes: number,
        digests: z.array(cid)
      })
      .optional(),
    primary: z.object({ sequence: number, epoch: number, root: cid.optional() }).optional(),
    lag: z.object({ wantedMs: number, ms: number, updates: number.optional(), heardMs: number.optional() }),
    phase: z.enum(['following', 'fetching', 'keeping', 'freeing', 'resting', 'waiting']),
    lease: z.object({ ms: number, leftMs: number }).optional(),
    reason: text.optional(),
    fetching: z.object({ sequence: number, blocks: number, bytes: number }).optional()
  }),
  'Mirror'
)
const from = z.object({
  owner: peer,
  name: text,
  epoch: number,
  sequence: number,
  root: cid,
  record: hex,
  behind: z.object({ updates: number, ms: number, heardMs: number.optional(), beyond: past, begun: number })
})
export const promotion = shapeOf<Promotion>()(
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('promoted'), ref, from }),
    z.object({ type: z.literal('draft'), body: hex, from })
  ])
)
export const token = shapeOf<AccessToken>()(
  z.object({
    id: text,
    may: z.array(z.union([z.enum(['read', 'put']), z.templateLiteral(['name:', z.string()])])),
    createdMs: atMs,
    expiresMs: atMs.optional()
  }),
  'Token'
)
const scrubbed = { blocks: number, bytes: number, damaged: number, refetched: number, besides: number }
export const scrub = shapeOf<ScrubResult>()(z.object(scrubbed))
export const networkScrub = shapeOf<NetworkScrub>()(
  z.object({
    ...scrubbed,
    members: z.array(
      z.object({ ...scrubbed, peer, name: text, state: z.enum(['done', 'refused', 'silent']) })
    )
  })
)
export const proof = shapeOf<ProofResult>()(
  z.object({
    root: cid,
    wanted: number,
    blocks: number,
    bytes: number,
    unread: number,
    byProofs: z.array(number),
    holders: z.array(
      z.object({
        ...{ peer, name: text, state: memberState, asked: number, proven: number },
        ...{ absent: number, wrong: number, silent: number }
      })
    )
  })
)
export const event = shapeOf<NodeEvent>()(
  z.discriminatedUnion('type', [
    z.object({
      ...{ type: z.literal('member'), peer, name: text, state: memberState },
      ...{ was: memberState.optional(), atMs }
    }),
    z.object({ type: z.literal('repair'), blocks: number, bytes: number, left: number, atMs }),
    z.object({ type: z.literal('safe'), ...forecast }),
    z.object({ type: z.literal('block-lost'), cid, reason: text, atMs }),
    z.object({ type: z.literal('fault'), peer, name: text, kind: faultKind, cid, by: peer, atMs }),
    z.object({ type: z.literal('pin'), root: cid, removed: flag, atMs }),
    z.object({
      ...{ type: z.literal('ref'), owner: peer, name: text, sequence: number },
      ...{ root: cid.optional(), forks: number, atMs }
    }),
    z.object({ type: z.literal('log'), level: z.enum(['info', 'warn', 'error']), text, atMs })
  ]),
  'Event'
)
