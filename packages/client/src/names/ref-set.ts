/** Ref updates that a node signs: the first node with its own key, or any node with the network's. */
import { CairnError, type PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { askAny, type Call, jsonPost, type NodeAt } from '../nodes/nodes.ts'
import { type Json, type RefContext, read, recordSeen, toReceipts, toRef } from './ref-read.ts'
import type { Ref, RefSetOptions, RefWithReceipts } from './ref-types.ts'

/** Updates a ref of the first node's key. Only that node can sign it. */
export async function setByNode(
  context: RefContext,
  { name, root, options }: RefUpdateRequest
): Promise<RefWithReceipts> {
  const call = callOf('self', { name, root, options })
  return await onSet(context, name, await context.nodes.json(context.nodes.all[0] as NodeAt, call))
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
