/**
 * Ref updates signed with the application's own key, through any node. A draft is signed only if it follows
 * the committed record and matches the request, and a commit is believed only with its receipts.
 */
import {
  CairnError,
  compareRefs,
  type Draft,
  decodeRefBody,
  draftProblem,
  fromHex,
  hasExpectedVoters,
  type KnownRef,
  mayCreateName,
  metadataEntries,
  newRefWriter,
  onRefWriter,
  type PeerId,
  type RefBody,
  type RefRecord,
  type RefStep,
  type RefWant,
  type RefWriter,
  readEntry,
  recreatedBody,
  refFailure,
  refSigned,
  sealRef,
  toHex,
  type UpdateOutcome,
  withRootTimes
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { allFailed, shouldFailOver } from '../nodes/failover.ts'
import { toNodeInfo, toPeers } from '../nodes/json.ts'
import { jsonPost, type NodeAt } from '../nodes/nodes.ts'
import { votersAmong } from '../nodes/placement.ts'
import { wait } from '../nodes/wait.ts'
import type { NetworkName, RefKey } from './keys.ts'
import {
  type Json,
  networkInfo,
  networkOf,
  parseSigned,
  type RefContext,
  read,
  receiptInfo,
  receiptsOf,
  recordOf,
  recordSeen,
  refOf,
  seenOf,
  sha256,
  staleNodeError,
  verifyReply
} from './ref-read.ts'
import { type RefUpdateRequest, requestOf } from './ref-set.ts'
import type { RefSetOptions, RefWithReceipts } from './ref-types.ts'

/** Failovers to another node per update. */
const FAILOVERS_MAX = 8
const FAILOVER_DELAY_MS = 250
/** Time for a restarted node to learn its peers, ms: a join, with a margin. */
const UNCONFIRMED_VOTERS_MS = 5_000

/**
 * Signs an update locally and proposes it through any node. After a failover another node proposes the same
 * record.
 */
export async function setByKey(
  context: RefContext,
  key: RefKey,
  { name, root, options }: RefUpdateRequest
): Promise<RefWithReceipts> {
  const { signal, ...changes } = options
  const network = await networkOf(context, signal)
  const want = wantOf(key.id, name, root, changes)
  const { writer, step } = newRefWriter(want, Math.random)
  const write: WriteContext = {
    context,
    key,
    network,
    writer,
    signal,
    voters: [],
    failures: new Map(),
    tries: 0
  }
  let next: RefStep = step
  while (next.type !== 'end') {
    signal?.throwIfAborted()
    next = await runStep(write, next, changes)
  }
  if (next.result.type !== 'acknowledged') {
    throw refFailure(name, next.result, (bytes) => `${CID.decode(bytes)}`)
  }
  const { record, receipts } = next.result
  const ref = { ...refOf(record), receipts: receipts.map((one) => receiptInfo(one, write.voters)) }
  await recordSeen(context, record, ref)
  return ref
}

interface WriteContext {
  context: RefContext
  key: RefKey
  network: string
  writer: RefWriter
  signal: AbortSignal | undefined
  /** The voters' names, as the node reports them. */
  voters: unknown
  failures: Map<NodeAt, CairnError>
  tries: number
  /** When a draft first named voters that another node did not confirm. */
  unconfirmedSinceMs?: number
}

async function runStep(
  write: WriteContext,
  step: Exclude<RefStep, { type: 'end' }>,
  changes: Omit<RefSetOptions, 'signal'>
): Promise<RefStep> {
  const { context, key, writer, signal, network } = write
  if (step.type === 'sign')
    return onRefWriter(writer, { type: 'signed', record: await signBody(key, step.body) })
  const node = context.nodes.ranked()[0] as NodeAt
  const { owner, name } = writer.want
  const ref = { network, owner, name }
  const path = `/v1/refs/${owner}/${encodeURIComponent(name)}`
  const post = (to: string, body: Json) => context.nodes.json(node, jsonPost(to, body, signal))
  try {
    if (step.type === 'draft') {
      if (step.afterMs > 0) await wait(step.afterMs, signal)
      const { root } = writer.want
      const text = root === 'same' ? root : root && `${CID.decode(root)}`
      const body = { ...requestOf(text, changes), settle: step.want.settle === true }
      const json = (await post(`${path}/draft`, body)) as Json
      const draft = await verifyReply(node, () => toDraft(json, ref))
      if (draft.type === 'draft') {
        await checkDraft(write, node, draft, step.want)
        const body = await bodyToSign(write, draft, step.want)
        draft.body = withRootTimes(draft.chain.at(-1)?.record, body, Date.now())
      }
      if (draft.type === 'finish') await checkPending(context, node, draft.record)
      return onRefWriter(writer, { type: 'drafted', draft })
    }
    const json = (await post(`${path}/propose`, { record: toHex(step.record.bytes) })) as Json
    const outcome = await verifyReply(node, () => toOutcome(json, step.record, network))
    write.voters = json.receipts
    // A refused draft may come from a dishonest or stale node, so another node makes the next.
    if (outcome.type === 'refused') context.nodes.avoid(node)
    return onRefWriter(writer, { type: 'updated', outcome })
  } catch (error) {
    signal?.throwIfAborted()
    if (!CairnError.is(error) || !shouldFailOver(error)) throw error
    write.failures.set(node, error)
    const awaitsConfirmation =
      write.unconfirmedSinceMs !== undefined &&
      performance.now() < write.unconfirmedSinceMs + UNCONFIRMED_VOTERS_MS
    if (++write.tries >= Math.min(FAILOVERS_MAX, 2 * context.nodes.ranked().length) && !awaitsConfirmation)
      throw allFailed([...write.failures].map(([node, error]) => ({ node, error })))
    context.nodes.avoid(node)
    // The first failover is immediate, because the previous node is probably down.
    if (write.tries > 1) await wait(FAILOVER_DELAY_MS, signal)
    // A failed draft proposed nothing, so nothing was committed and the same request is repeated.
    return step.type === 'draft' ? step : onRefWriter(writer, { type: 'lost' })
  }
}

/** The draft, without what it has inherited from a name that was removed or has expired. */
async function bodyToSign(
  write: WriteContext,
  { body, chain }: Draft & { type: 'draft' },
  want: RefWant
): Promise<RefBody> {
  const last = chain.at(-1)
  if (last === undefined || !mayCreateName(want) || !(await isRemovedOrExpired(write, last))) return body
  const { replicas } = await networkInfo(write.context, write.signal)
  return recreatedBody(body, { want, former: last.record, replicas })
}

/** An expiry releases the earlier states, so this client's clock must agree with the node. */
async function isRemovedOrExpired(
  { context, signal }: WriteContext,
  { record, receipts }: KnownRef
): Promise<boolean> {
  const { owner, name, root, lifetimeMs } = record
  if (root === undefined) return true
  const isOld =
    lifetimeMs > 0 && [...receipts.values()].some(({ timeMs }) => Date.now() >= timeMs + lifetimeMs)
  return isOld && (await read(context, { owner, name }, { signal })).expired === true
}

export async function signBody(key: RefKey, body: RefBody): Promise<RefRecord> {
  return sealRef(body, await key.sign(refSigned(body)), { sha256 })
}

function wantOf(
  owner: PeerId,
  name: string,
  root: CID | string | undefined,
  { ifMatch, metadata, ...rest }: Omit<RefSetOptions, 'signal'>
): RefWant {
  const bytes = (cid: CID | string) => (typeof cid === 'string' ? CID.parse(cid) : cid).bytes
  return {
    ...rest,
    owner,
    name,
    root: root === undefined || root === 'same' ? root : bytes(root),
    ...(ifMatch === undefined ? {} : { ifRoot: bytes(ifMatch) }),
    ...(metadata === undefined ? {} : { metadata: metadataEntries(metadata) })
  }
}

/**
 * Parses a node's answer to a draft request and verifies its signatures. @throws BAD_MESSAGE, WRONG_NETWORK
 */
async function toDraft(json: Json, ref: NetworkName): Promise<Draft | { type: 'unknown' }> {
  switch (json.type) {
    case 'draft': {
      const records = (json.chain as Json[]).map(knownOf)
      const chain = await parseSigned((crypto) => readEntry({ records }, ref.network, crypto))
      return { type: 'draft', body: decodeRefBody(fromHex(String(json.body))), chain }
    }
    case 'finish':
      return { type: 'finish', record: await recordOf(json.record, ref), chain: [] }
    case 'split': {
      const rivals = (json.rivals as unknown[]).map((one) => recordOf(one, ref))
      return { type: 'split', rivals: await Promise.all(rivals) }
    }
    case 'moved': {
      if (json.best === undefined) return { type: 'moved', best: undefined }
      const { record: hex, receipts } = json.best as { record: string; receipts: string[] }
      const record = await recordOf(hex, ref)
      const votes = await receiptsOf(receipts, record, ref.network)
      return { type: 'moved', best: { record, receipts: new Map(votes.map((vote) => [vote.voter, vote])) } }
    }
    case 'absent':
      return { type: 'absent' }
    default:
      return { type: 'unknown' }
  }
}

function knownOf({ record, receipts }: Json): { record: Uint8Array; receipts: Uint8Array[] } {
  const votes = (receipts as unknown[]).map((receipt) => fromHex(String(receipt)))
  return { record: fromHex(String(record)), receipts: votes }
}

/**
 * Checks that a draft matches the request, follows the committed record, and has the voters that it named.
 */
async function checkDraft(
  write: WriteContext,
  from: NodeAt,
  { body, chain }: Draft & { type: 'draft' },
  want: RefWant
): Promise<void> {
  const { context, network, signal } = write
  const refused = (why: string): CairnError =>
    new CairnError('BAD_MESSAGE', `refused to sign the draft from ${from.url}: ${why}`, {
      hint: 'the node is faulty or dishonest: use another node'
    })
  const why = draftProblem(body, { want, chain, network, sha256 })
  if (why !== undefined) throw refused(why)
  const seen = await seenOf(context, want)
  // The node may be honest, and have started while the nodes with later records were offline.
  if (seen !== undefined && compareRefs(body, seen) <= 0) throw staleNodeError(from, want.name)
  // Another node must confirm the next voters, and a first record's N.
  const others = context.nodes.ranked().filter((node) => node !== from && !context.nodes.isDown(node))
  const queryOthers = <T>(path: string, read: (json: unknown) => T) =>
    firstAnswer(others, async (node) => read(await context.nodes.json(node, { path, signal })))
  const voters = body.electorate.length
  const members = await queryOthers('/v1/peers', (json) => votersAmong(toPeers(json), voters))
  if (members !== undefined && !hasExpectedVoters(body, members, sha256)) {
    // Either a lie, or one of the two nodes has just started and will soon know the same peers.
    write.unconfirmedSinceMs ??= performance.now()
    throw new CairnError('TOO_FEW_REPLICAS', `${from.url} proposed voters that no other node confirms`, {
      hint: 'retry if a node has just started; if this persists, a node is faulty or dishonest: use others'
    })
  }
  if (body.predecessors.length > 0 || want.replicas !== undefined) return
  const replicas = await queryOthers('/v1/node', (json) => toNodeInfo(json).network.replicas)
  if (replicas !== undefined && body.replicas !== replicas)
    throw refused('a replication factor other than that of the network')
}

/**
 * Rejects a pending proposal older than the highest record seen, which shows a stale node. Equal rank is
 * valid.
 */
async function checkPending(context: RefContext, from: NodeAt, record: RefRecord): Promise<void> {
  const seen = await seenOf(context, record)
  if (seen !== undefined && compareRefs(record, seen) < 0) throw staleNodeError(from, record.name)
}

/** The first successful answer from these nodes, asked in order. */
async function firstAnswer<T>(
  nodes: readonly NodeAt[],
  queryOthers: (node: NodeAt) => Promise<T>
): Promise<T | undefined> {
  for (const node of nodes) {
    const reply = await queryOthers(node).catch(() => undefined)
    if (reply !== undefined) return reply
  }
  return undefined
}

async function toOutcome(
  json: Json,
  record: RefRecord,
  network: string
): Promise<UpdateOutcome | { type: 'failed'; reason: string }> {
  switch (json.type) {
    case 'acknowledged': {
      const receiptsJson = json.receipts as Json[]
      const hexes = receiptsJson.map((one) => one.receipt)
      return { type: 'acknowledged', record, receipts: await receiptsOf(hexes, record, network) }
    }
    case 'refused':
      return { type: 'refused', record, receipts: [], refusals: [] }
    case 'too-few':
      return { type: 'too-few', record, receipts: [], silent: json.silent as PeerId[] }
    default:
      return { type: 'failed', reason: String(json.reason) }
  }
}
