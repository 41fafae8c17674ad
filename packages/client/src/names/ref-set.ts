/** Ref updates that a node signs: the first node with its own key, or any node with the network's. */
import { CairnError, compareRefs, type PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { askAny } from '../nodes/failover.ts'
import { type Call, jsonPost } from '../nodes/nodes.ts'
import { type Json, type RefContext, read, recordSeen, seenOf, toReceipts, toRef } from './ref-read.ts'
import type { Ref, RefSetOptions, RefWithReceipts } from './ref-types.ts'

/** Updates a ref of the first node's key. Only that node can sign it. */
export async function setByNode(
  context: RefContext,
  { name, root, options }: RefUpdateRequest
): Promise<RefWithReceipts> {
  const call = callOf('self', { name, root, options })
  return await onSet(context, name, await context.nodes.json(context.nodes.first, call))
}

/** Updates a ref of the shared key. Any node can sign it. */
export async function setByNetwork(
  context: RefContext,
  owner: PeerId,
  { name, root, options }: RefUpdateRequest
): Promise<RefWithReceipts> {
  const call = callOf(owner, { name, root, options })
  if (options.ifSequence === undefined) {
    const confirm = await confirmation(context, owner, { name, root, options })
    const json = await context.nodes.anyJson({ ...call, confirm })
    return isRead(json) ? json : await onSet(context, name, json)
  }
  // The condition lets at most one attempt succeed, so the update may be sent to another node.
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

/** Recognizes an update by its root and metadata, in a record that is newer than the request. */
async function confirmation(
  context: RefContext,
  owner: PeerId,
  { name, root, options: { metadata = {}, signal } }: RefUpdateRequest
): Promise<NonNullable<Call['confirm']>> {
  const before = await seenOf(context, { owner, name })
  return async (sinceMs) => {
    const current = await read(context, { owner, name }, { latest: true, signal })
    const isNew =
      (before === undefined || compareRefs(current, before) > 0) &&
      current.receipts.some(({ timeMs }) => timeMs >= sinceMs)
    const matches =
      root !== 'same' &&
      pointsTo(current, root) &&
      Object.entries(metadata).every(([key, value]) => current.metadata[key] === value)
    return isNew && matches ? { ...current, isRead: true } : undefined
  }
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
