/**
 * Verified, monotonic reads of refs from untrusted nodes. A result is built from the owner's signed record
 * and a majority of receipts, and is never older than one that this client has seen.
 */
import { cidOf } from '@cairn/blocks'
import {
  CairnError,
  type Crypto,
  compareRefs,
  evictOldest,
  fromHex,
  fromRefName,
  hasOneOwner,
  isAcknowledged,
  isError,
  metadataByKey,
  type PeerId,
  type RefReceipt,
  type RefRecord,
  readRef,
  readVote,
  termsOf,
  toRefName
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { askAny } from '../nodes/failover.ts'
import { toNodeInfo } from '../nodes/json.ts'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import { pagesOf } from '../nodes/pages.ts'
import type { Signalled } from '../nodes/types.ts'
import { type NetworkName, type RefKey, type RefRank, verifies } from './keys.ts'
import type { Ref, RefReceiptInfo, RefState } from './ref-types.ts'

/** Maximum refs whose highest seen record is remembered. */
const SEEN_MAX = 10_000

/** Without this parameter a node folds a busy bucket before it returns its ref. */
const READS_DELTAS = 'deltas=1'

export type Json = Record<string, unknown>

export interface RefContext {
  nodes: Nodes
  key: RefKey | undefined
  /** The highest record of each ref that was given to the caller. */
  seen: Map<string, RefRank>
  /** The id that the first node reports. */
  firstId: Promise<PeerId> | undefined
  /** The siblings that the first node reports, whose names it can update. Set with `firstId`. */
  siblings?: readonly PeerId[] | undefined
  /** Network metadata from the first node that answered. */
  network: NetworkInfo | undefined
  networkRequest?: { signal: AbortSignal | undefined; reply: Promise<unknown> } | undefined
}

export interface NetworkInfo {
  id: string
  open: boolean
  /** The default replication factor. */
  replicas: number
  personal?: boolean
  /** The shared key, whose names every node can update. Only a private network has one. */
  owner?: PeerId
}

/** The first node's id. It is the default owner if there is neither a client key nor a shared key. */
export async function firstId(context: RefContext, signal: AbortSignal | undefined): Promise<PeerId> {
  context.firstId ??= askFirstId(context, signal)
  try {
    return await context.firstId
  } catch (error) {
    context.firstId = undefined
    throw error
  }
}

/** Where the network has a shared key, a client can do without its first node, and does not wait for it. */
async function askFirstId(context: RefContext, signal: AbortSignal | undefined): Promise<PeerId> {
  const { nodes } = context
  const node = context.network?.owner === undefined ? nodes.first : (nodes.all[0] as NodeAt)
  if (node !== nodes.first && nodes.isDown(node) && nodes.ranked()[0] !== node) {
    if (node.id !== undefined) return node.id
    throw new CairnError('UNREACHABLE', `${node.url} is down`, { hint: 'retry when it is back' })
  }
  const { id, network } = toNodeInfo(await nodes.json(node, { path: '/v1/node', signal }))
  context.siblings = network.siblings
  return id
}

export async function networkOf(context: RefContext, signal: AbortSignal | undefined): Promise<string> {
  return (await networkInfo(context, signal)).id
}

export async function networkInfo(
  context: RefContext,
  signal: AbortSignal | undefined
): Promise<NetworkInfo> {
  if (context.network !== undefined) return context.network
  // Concurrent lookups share a request, unless they can be aborted separately.
  const request =
    context.networkRequest !== undefined && context.networkRequest.signal === signal
      ? context.networkRequest
      : { signal, reply: context.nodes.anyJson({ path: '/v1/node', signal }) }
  context.networkRequest = request
  try {
    context.network = toNodeInfo(await request.reply).network
    return context.network
  } finally {
    context.networkRequest = undefined
  }
}

export async function read(
  context: RefContext,
  { owner, name }: { owner: PeerId; name: string },
  { latest = false, signal }: { latest?: boolean } & Signalled
): Promise<RefState> {
  const path = `/v1/refs/${owner}/${encodeURIComponent(name)}?${READS_DELTAS}`
  const network = await networkOf(context, signal)
  const ref = { network, owner, name }
  const seen = await seenOf(context, ref)
  const isBehind = (found: Ref | undefined): boolean =>
    seen !== undefined && (found === undefined || compareRefs(found, seen) < 0)
  const readFromAny = (strict: boolean) =>
    askAny(context.nodes, async (node) => {
      const request = { path: strict ? `${path}&latest=1` : path, signal }
      const json = (await context.nodes.json(node, request)) as Json
      const known = json.ref as Json | undefined
      const found = known && (await verifyReply(node, () => stateOf(known, ref)))
      if (strict && isBehind(found)) throw staleNodeError(node, name)
      return found
    })
  const found = await readFromAny(latest)
  // A node that is behind this client is asked for a quorum read; after that, other nodes are tried.
  const current = isBehind(found) ? await readFromAny(true) : found
  if (current === undefined) throw await noRef(context, { owner, name }, signal)
  await recordSeen(context, { owner, name }, current)
  return current
}

type RefName = Pick<NetworkName, 'owner' | 'name'>

/**
 * The highest record of a ref returned to this caller. For the caller's own key, this includes earlier
 * clients.
 */
export async function seenOf(context: RefContext, { owner, name }: RefName): Promise<RefRank | undefined> {
  const { seen, key } = context
  const id = `${owner} ${name}`
  if (!seen.has(id) && owner === key?.id && key.memory !== undefined) {
    const before = await key.memory.recall({ network: await networkOf(context, undefined), owner, name })
    if (before !== undefined) seen.set(id, before)
  }
  return seen.get(id)
}

export async function recordSeen(
  context: RefContext,
  { owner, name }: RefName,
  { epoch, sequence }: RefRank
): Promise<void> {
  const { seen, key } = context
  const id = `${owner} ${name}`
  const before = seen.get(id)
  seen.delete(id)
  seen.set(id, { epoch, sequence })
  evictOldest(seen, SEEN_MAX)
  if (before?.epoch === epoch && before.sequence === sequence) return
  if (owner === key?.id) {
    const network = await networkOf(context, undefined)
    await key.memory?.note({ network, owner, name }, { epoch, sequence })
  }
}

export const sha256 = (bytes: Uint8Array): Uint8Array => cidOf(bytes).multihash.digest

/** Parses and verifies a node's answer. @throws BAD_MESSAGE */
export async function verifyReply<T>(node: NodeAt, read: () => Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (cause) {
    const why = isError(cause) ? cause.message : String(cause)
    throw new CairnError('BAD_MESSAGE', `could not verify the name that ${node.url} returned: ${why}`, {
      cause,
      hint: 'the node is faulty or dishonest: use another node'
    })
  }
}

/**
 * Runs a synchronous parser, then verifies all its signatures, which Web Crypto does asynchronously. @throws
 * BAD_MESSAGE
 */
export async function parseSigned<T>(read: (crypto: Pick<Crypto, 'sha256' | 'verify'>) => T): Promise<T> {
  const checks: Promise<boolean>[] = []
  const verify = (...check: Parameters<typeof verifies>): boolean => checks.push(verifies(...check)) > 0
  const value = read({ sha256, verify })
  if ((await Promise.all(checks)).every((isValid) => isValid)) return value
  throw new CairnError('BAD_MESSAGE', 'invalid signature')
}

/**
 * Decodes a record, and verifies its signature and that it belongs to this ref. @throws BAD_MESSAGE,
 * WRONG_NETWORK
 */
export async function recordOf(hex: unknown, { network, owner, name }: NetworkName): Promise<RefRecord> {
  const record = await parseSigned((crypto) => readRef(fromHex(String(hex)), network, crypto))
  if (record.owner === owner && record.name === name) return record
  throw new CairnError('BAD_MESSAGE', `the record does not belong to ${name}`)
}

/** Verifies that the receipts commit the record. @throws BAD_MESSAGE */
export async function receiptsOf(
  hexes: readonly unknown[],
  record: RefRecord,
  network: string
): Promise<RefReceipt[]> {
  const votes = await parseSigned((crypto) =>
    hexes
      .map((hex) => readVote(fromHex(String(hex)), network, crypto))
      .filter((vote) => vote.hash === record.hash)
  )
  if (isAcknowledged(record, new Set(votes.map(({ voter }) => voter)))) return votes
  throw new CairnError('BAD_MESSAGE', 'too few receipts for a quorum')
}

async function stateOf(json: Json, ref: NetworkName): Promise<RefState> {
  const record = await recordOf(json.record, ref)
  const receiptsJson = (json.receipts ?? []) as Json[]
  const receipts = await receiptsOf(
    receiptsJson.map((one) => one.receipt),
    record,
    ref.network
  )
  const others = (value: unknown) =>
    Promise.all(((value ?? []) as Json[]).map(async (one) => refOf(await recordOf(one.record, ref), one)))
  return {
    ...refOf(record, json),
    receipts: receipts.map((vote) => receiptInfo(vote, receiptsJson)),
    rivals: await others(json.rivals),
    forks: await others(json.forks),
    ...(json.expired === true && record.lifetimeMs > 0 && { expired: true })
  }
}

interface RefFilter {
  owner?: PeerId | undefined
  name?: string
  metadataKey?: string | undefined
  pins: boolean | 'states'
}

const byName = (a: Ref, b: Ref): number => (a.name === b.name ? 0 : a.name < b.name ? -1 : 1)

/** Lists and verifies the refs that the nodes carry, optionally of one owner or name. */
export async function list(
  context: RefContext,
  filter: RefFilter,
  signal: AbortSignal | undefined
): Promise<Ref[]> {
  const pagesFrom = await pageReader(context, filter, signal)
  const pages = await askAny(context.nodes, (node) => Array.fromAsync(pagesFrom(node)))
  return pages.flat().sort(byName)
}

/** Like `list`, but holds one page at a time. So it fails if the node of the first page does. */
export async function* stream(
  context: RefContext,
  filter: RefFilter,
  signal: AbortSignal | undefined
): AsyncGenerator<Ref, void> {
  const pagesFrom = await pageReader(context, filter, signal)
  const { first = [], rest } = await askAny(context.nodes, async (node) => {
    const pages = pagesFrom(node)
    return { first: (await pages.next()).value, rest: pages }
  })
  yield* first.sort(byName)
  for await (const page of rest) yield* page.sort(byName)
}

/** Returns the function that yields a node's verified pages. */
async function pageReader(context: RefContext, filter: RefFilter, signal: AbortSignal | undefined) {
  const network = await networkOf(context, signal)
  const { owner, name, metadataKey, pins } = filter
  const query = new URLSearchParams(READS_DELTAS)
  if (owner !== undefined) query.set('owner', owner)
  if (name !== undefined) query.set('name', name)
  if (metadataKey !== undefined) query.set('metadataKey', metadataKey)
  if (pins !== true) query.set('pins', pins || 'none')
  const matches = (ref: Ref): boolean =>
    (owner === undefined || ref.owner === owner) &&
    (name === undefined || toRefName(ref.name) === name) &&
    (metadataKey === undefined || metadataKey in ref.metadata)
  const refOfOne = async (one: Json): Promise<Ref> => {
    return refOf(await parseSigned((crypto) => readRef(fromHex(String(one.record)), network, crypto)), one)
  }
  return async function* (node: NodeAt): AsyncGenerator<Ref[], undefined> {
    for await (const page of pagesOf('refs', query, (path) => context.nodes.json(node, { path, signal }))) {
      const refs = await verifyReply(node, () => Promise.all((page as { refs: Json[] }).refs.map(refOfOne)))
      yield refs.filter(matches)
    }
  }
}

export function staleNodeError(node: NodeAt, name: string): CairnError {
  return new CairnError(
    'TOO_FEW_REPLICAS',
    `${node.url} has an older state of ${name} than this client has seen`,
    {
      hint: 'the nodes with the later state are offline: retry when they are back'
    }
  )
}

/** The NOT_FOUND error. For a client with its own key, the hint shows how to address the node's name. */
async function noRef(
  context: RefContext,
  { owner, name }: { owner: PeerId; name: string },
  signal: AbortSignal | undefined
): Promise<CairnError> {
  const isOwn = context.key?.id === owner
  const node = isOwn ? await firstId(context, signal).catch(() => undefined) : undefined
  const ofOthers =
    context.network && !hasOneOwner(context.network) ? "; another owner's name is written OWNER/NAME" : ''
  const reply =
    node === undefined || node === owner
      ? ofOthers
      : `; under the key of the node it would be ${node}/${name}`
  const typed = fromRefName(name)
  const why = isOwn ? `there is no name ${typed} of this key` : `nothing is called ${typed}`
  return new CairnError('NOT_FOUND', why, {
    hint: `cairn ls lists the stored content and its names${reply}`
  })
}

/** Builds a ref from its record. Node names come from the node's answer, unverified. */
export function refOf(record: RefRecord, reply: Json = {}): Ref {
  const { root, electorate, history, metadata, bytes } = record
  const cid = (at: Uint8Array | undefined) => (at === undefined ? undefined : CID.decode(at))
  const names = namesIn(reply.electorate)
  const terms = termsOf(record)
  return {
    ...terms,
    name: fromRefName(terms.name),
    root: cid(root),
    electorate: electorate.map((peer) => ({ peer, name: names.get(peer) ?? peer })),
    history: history.map((past) => ({ sequence: past.sequence, root: cid(past.root) })),
    metadata: metadataByKey(metadata),
    record: bytes
  }
}

export function receiptInfo({ voter, timeMs, bytes }: RefReceipt, reply: unknown): RefReceiptInfo {
  return { peer: voter, name: namesIn(reply).get(voter) ?? voter, timeMs, receipt: bytes }
}

function namesIn(reply: unknown): Map<unknown, string> {
  return new Map(((reply ?? []) as Json[]).map(({ peer, name }) => [peer, String(name)]))
}

/** Converts a node's answer about its own ref. It is not verified, because the node holds the key. */
export function toRef(json: Json): Ref {
  const cid = (text: unknown) => (text === undefined ? undefined : CID.parse(String(text)))
  const history = (json.history ?? []) as Json[]
  return {
    ...(json as unknown as Ref),
    name: fromRefName(String(json.name)),
    root: cid(json.root),
    history: history.map((past) => ({ sequence: Number(past.sequence), root: cid(past.root) })),
    record: fromHex(String(json.record))
  }
}

export function toReceipts(value: unknown): RefReceiptInfo[] {
  return ((value ?? []) as Json[]).map((one) => {
    return { ...(one as unknown as RefReceiptInfo), receipt: fromHex(String(one.receipt)) }
  })
}
