/** Ref updates that a node signs: the first node with its own key, or any node with the network's. */
import { CairnError, omitUndefined, type PeerId, toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { toOutcome } from '../nodes/json.ts'
import { askAny, type Call, jsonPost, type NodeAt } from '../nodes/nodes.ts'
import type { Outcome } from '../nodes/types.ts'
import { type Json, type RefContext, read, recordSeen, toReceipts, toRef } from './ref-read.ts'
import type { InlineTree, Ref, RefSetOptions, RefWithReceipts } from './ref-types.ts'

/** Updates a ref of the first node's key. Only that node can sign it. */
export async function setByNode(
  context: RefContext,
  { name, root, options }: RefUpdateRequest
): Promise<RefWithReceipts> {
  const call = callOf('self', { name, root, options })
  return await onSet(context, name, await context.nodes.json(context.nodes.all[0] as NodeAt, call))
}

/**
 * Creates a name of the network with its content inlined, in one request. An older node, or one that has the
 * name, refuses before storing anything. After a lost answer the name may exist, and setting it again does no
 * harm.
 */
export async function createInline(
  context: RefContext,
  owner: PeerId,
  { name, options, tree }: Omit<RefUpdateRequest, 'root'> & { tree: InlineTree }
): Promise<{ ref: RefWithReceipts; stored: Outcome } | undefined> {
  const [node] = context.nodes.ranked()
  // The first node's own names take precedence over the network's, and only that node knows them.
  if (node === undefined || node !== context.nodes.all[0] || context.olderNodes.has(node)) return undefined
  if (context.seen.has(`${owner} ${name}`)) return undefined // the name already exists
  const call = callOf(owner, { name, root: tree.root, options })
  const body = {
    ...JSON.parse(String(call.body)),
    car: toHex(tree.car),
    ...omitUndefined({ ack: tree.ack })
  }
  try {
    const json = await context.nodes.json(node, { ...call, body: JSON.stringify(body), repeatable: true })
    return { ref: await onSet(context, name, json), stored: toOutcome((json as Json).stored) }
  } catch (error) {
    options.signal?.throwIfAborted()
    if (!CairnError.is(error)) throw error
    if (error.code === 'BAD_REQUEST') context.olderNodes.add(node)
    return undefined
  }
}

/** Updates a ref of the shared key. Any node can sign it. */
export async function setByNetwork(
  context: RefContext,
  owner: PeerId,
  { name, root, options }: RefUpdateRequest
): Promise<RefWithReceipts> {
  const call = callOf(owner, { name, root, options })
  let isRepeated = false
  const json = await askAny(context.nodes, async (node) => {
    try {
      return await context.nodes.json(node, call)
    } catch (error) {
      // The failed node may have committed the update, which would then fail its own condition.
      if (isRepeated && CairnError.is(error, 'REF_STALE')) {
        const current = await read(context, { owner, name }, { latest: true, signal: options.signal })
        if (
          options.ifSequence !== undefined &&
          current.sequence === options.ifSequence + 1 &&
          pointsTo(current, root)
        )
          return { ...current, isRead: true }
      }
      isRepeated = true
      throw error
    }
  })
  return isRead(json) ? json : await onSet(context, name, json)
}

const isRead = (json: unknown): json is RefWithReceipts => (json as { isRead?: true }).isRead === true

const pointsTo = (ref: Ref, root: RefUpdateRequest['root']): boolean =>
  root === 'same' || String(ref.root) === String(root)

function callOf(owner: string, { name, root, options: { signal, ...options } }: RefUpdateRequest): Call {
  return jsonPost(`/v1/refs/${owner}/${encodeURIComponent(name)}`, requestOf(root, options), signal)
}

async function onSet(context: RefContext, name: string, json: unknown): Promise<RefWithReceipts> {
  const set = { ...toRef(json as Json), receipts: toReceipts((json as Json).receipts) }
  await recordSeen(context, { owner: set.owner, name }, set)
  return set
}

export function requestOf(
  root: CID | string | undefined,
  { ifMatch, ...options }: Omit<RefSetOptions, 'signal'>
): Json {
  const request: Json = { ...options, root: root === undefined ? null : String(root) }
  if (ifMatch !== undefined) request.ifRoot = String(ifMatch)
  return request
}

/** A requested update, with the name in its escaped record form. */
export interface RefUpdateRequest {
  name: string
  root: CID | string | undefined
  options: RefSetOptions
}
