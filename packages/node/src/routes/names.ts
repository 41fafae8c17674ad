/** Routes of names, which the API calls refs. */
import { parseCid } from '@cairn/blocks'
import {
  CairnError,
  fieldKey,
  fromHex,
  HISTORY_MAX,
  LISTING_KEYS,
  METADATA_MAX,
  type PeerId,
  REF_BYTES_MAX
} from '@cairn/core'
import * as z from 'zod'
import type { RefDraft, RefOutcome, RefRecordView, RefRequest, RefUpdate, RefView } from '../api/index.ts'
import { parseOwner } from './owner.ts'
import { mayRead, mayReadAll } from './read-scope.ts'
import { type NodeContext, route } from './route.ts'
import {
  atMs,
  CID_TEXT,
  COUNT,
  cid,
  flag,
  hex,
  nextPage,
  number,
  PAGE_QUERY,
  peer,
  QUERY_TEXT,
  REPLICAS,
  shapeOf,
  text
} from './schemas.ts'

/** A state has a root and a digest record. */
const CHECKED_ROOTS_MAX = 2

const HEX = z.string().regex(/^([0-9a-f]{2})+$/)
const DELTAS = QUERY_TEXT.describe('1: the caller reads buckets with deltas; otherwise they are folded first')
const UPDATE = z.strictObject({
  root: z.union([CID_TEXT, z.null()]),
  replicas: REPLICAS,
  lifetimeMs: COUNT.exactOptional(),
  keep: z.int().min(0).max(HISTORY_MAX).exactOptional(),
  metadata: z
    .record(z.string().max(32), z.string().max(512))
    .refine((all) => Object.keys(all).length <= METADATA_MAX, `at most ${METADATA_MAX} entries`)
    .exactOptional(),
  ifSequence: COUNT.exactOptional(),
  ifRoot: CID_TEXT.exactOptional(),
  settle: z.boolean().exactOptional(),
  recover: z.boolean().exactOptional(),
  share: z.boolean().exactOptional()
})

export const past = z.array(z.object({ sequence: number, root: cid.optional() }))
const refRecord = shapeOf<RefRecordView>()(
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
export const ref = shapeOf<RefView>()(
  refUpdate.extend({
    rivals: z.array(refRecord),
    forks: z.array(refRecord),
    quorum: flag,
    expired: flag.optional()
  }),
  'Ref'
)
const signedRecord = z.object({ record: hex, receipts: z.array(hex) })
const draft = shapeOf<RefDraft>()(
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('draft'), body: hex, chain: z.array(signedRecord) }),
    z.object({ type: z.literal('finish'), record: hex }),
    z.object({ type: z.literal('split'), rivals: z.array(hex) }),
    z.object({ type: z.literal('moved'), best: signedRecord.optional() }),
    z.object({ type: z.literal('absent') }),
    z.object({ type: z.literal('unknown') })
  ])
)
const proposed = shapeOf<RefOutcome>()(
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('acknowledged'), receipts }),
    z.object({ type: z.literal('refused') }),
    z.object({ type: z.literal('too-few'), silent: z.array(text) }),
    z.object({ type: z.literal('failed'), reason: text })
  ])
)

/** The keys of the narrowest condition. */
function listingKeysOfQuery(query: { name?: string; metadataKey?: string; pins?: string }): string[] {
  const { name, metadataKey, pins } = query
  if (name !== undefined) return [LISTING_KEYS.named(name)]
  if (metadataKey === fieldKey('damage')) return [LISTING_KEYS.damaged]
  if (pins === 'none') return [LISTING_KEYS.names]
  return [LISTING_KEYS.names, pins === 'states' ? LISTING_KEYS.groupedPins : LISTING_KEYS.pins]
}

export const NAME_ROUTES = [
  route('refs', 'GET /v1/refs', {
    summary: 'Lists the names that the token may read.',
    access: 'read',
    scopes: ['read', 'read-name'],
    query: z.object({
      owner: QUERY_TEXT.describe('self, or the id of a key'),
      name: QUERY_TEXT,
      metadataKey: QUERY_TEXT.describe('only names with this metadata key'),
      pins: z
        .enum(['all', 'none', 'states'])
        .exactOptional()
        .describe('the records of pins that the caller needs; by default all'),
      deltas: DELTAS,
      ...PAGE_QUERY
    }),
    response: z.object({ self: peer, refs: z.array(refRecord), next: nextPage }),
    async run({ node, principal, query }) {
      const { owner, name, metadataKey, deltas, after, limit } = query
      // A cursor is the hash of a name, which a token for a few names may not learn of the others.
      const paging = mayReadAll(principal) ? { after, limit } : {}
      const page = await node.refs.page(owner === undefined ? undefined : parseOwner(owner, node.id), {
        keys: listingKeysOfQuery(query),
        ...paging
      })
      const refs = page.refs
        .filter((one) => mayRead(principal, one.name) && one.name === (name ?? one.name))
        .filter(({ metadata }) => metadataKey === undefined || metadataKey in metadata)
      return { self: node.id, refs: deltas === '1' ? refs : await foldedRefs(node, refs), next: page.next }
    }
  }),
  route('ref', 'GET /v1/refs/:owner/:name', {
    summary: 'Reads a name. The response is empty if it does not exist.',
    access: 'read',
    scopes: ['read-name', 'read', 'name'],
    query: z.object({ latest: QUERY_TEXT.describe('1: read from a quorum of the voters'), deltas: DELTAS }),
    response: z.object({ ref: ref.optional() }),
    async run({ node, params, query }) {
      const found = await node.refs.get(refIn(params, node), { latest: query.latest === '1' })
      return found && { ref: query.deltas === '1' ? found : await node.buckets.folded(found) }
    }
  }),
  route('set-ref', 'POST /v1/refs/:owner/:name', {
    summary: 'Points a name to a root; `same` leaves the root, null removes the name.',
    scopes: ['name'],
    body: UPDATE,
    response: refUpdate,
    async run({ node, params, body, principal, work }) {
      const { owner, name } = refIn(params, node)
      const restricted = principal?.may.includes('all') !== true
      return node.refs.set(name, toRefRequest(body), owner, { ...work, restricted })
    }
  }),
  route('draft-ref', 'POST /v1/refs/:owner/:name/draft', {
    summary: 'Drafts the next record of a name, for a client that signs with its own key.',
    scopes: ['name'],
    body: UPDATE,
    response: draft,
    run: ({ node, params, body }) => node.refs.draft({ ...toRefRequest(body), ...refIn(params, node) })
  }),
  route('propose-ref', 'POST /v1/refs/:owner/:name/propose', {
    summary: 'Proposes a signed record to the voters.',
    scopes: ['name'],
    body: z.strictObject({ record: HEX.max(2 * REF_BYTES_MAX) }),
    bodyBytesMax: 2 * REF_BYTES_MAX + 1_024,
    response: proposed,
    run: ({ node, params, body, work }) => node.refs.propose(fromHex(body.record), params.name, work)
  }),
  route('check-copies', 'POST /v1/refs/:owner/:name/copies', {
    summary: 'Counts the copies of trees that a name retains, and restores claims that were lost.',
    scopes: ['name'],
    query: z.object({
      base: CID_TEXT.exactOptional().describe('skip the blocks of this root, if it is retained')
    }),
    body: z.strictObject({
      roots: z.array(CID_TEXT).max(CHECKED_ROOTS_MAX),
      replicas: REPLICAS,
      backup: flag.exactOptional().describe('also claim the states of this backup again')
    }),
    response: z.object({
      replicas: number.describe('lowest number of copies of any block'),
      isMissing: flag.describe('a block is on no online or sleeping node')
    }),
    run({
      node,
      params,
      query,
      body: { roots, replicas = node.network.replicas, backup },
      work: { signal }
    }) {
      const base = query.base === undefined ? undefined : parseCid(query.base)
      const check = { roots: roots.map(parseCid), replicas, backup, base, signal }
      return node.refs.checkCopies(refIn(params, node), check)
    }
  }),
  route('loss-token', 'GET /v1/loss-token', {
    summary: 'A token that changes with every event that may have removed a copy of a block.',
    scopes: ['read', 'name'],
    response: z.object({ token: text.optional().describe('absent unless every online node answers') }),
    run: async ({ node }) => ({ token: await node.refs.lossToken() })
  })
]

/** @throws CairnError BAD_REQUEST */
export function refIn({ owner, name }: { owner: string; name: string }, node: { id: PeerId }) {
  return { owner: parseOwner(owner, node.id), name }
}

function toRefRequest({ root, ifRoot, ...request }: z.output<typeof UPDATE>): RefRequest {
  return {
    ...request,
    root: root === null ? undefined : root === 'same' ? 'same' : parseCid(root),
    ...(ifRoot === undefined ? {} : { ifRoot: parseCid(ifRoot) })
  }
}

/** A listing needs no quorum, so a bucket that cannot be folded now is listed with its delta. */
async function foldedRefs({ buckets }: NodeContext['node'], refs: readonly RefRecordView[]) {
  const folded: RefRecordView[] = []
  for (const record of refs) {
    try {
      folded.push(await buckets.folded(record))
    } catch (error) {
      if (!CairnError.is(error)) throw error
      folded.push(record)
    }
  }
  return folded
}
