/** Test harness: reconcilers with in-memory stores and synchronous message delivery. */

import { onListed, onLookupResult } from '../../src/anti-entropy/listing.ts'
import type {
  Claimed,
  ClaimSyncMessage,
  CompareAction,
  CompareMessage,
  Listed
} from '../../src/anti-entropy/messages.ts'
import {
  createReconciler,
  onCompareMessage,
  onSummaries,
  reconcileTick
} from '../../src/anti-entropy/reconciler.ts'
import type { Reconciler } from '../../src/anti-entropy/state.ts'
import type { BlockKey, PeerId } from '../../src/base/block.ts'
import { slotOf } from '../../src/base/block.ts'
import { fingerprintOf, type SlotSummary } from '../../src/claims/fingerprint.ts'
import type { Holders } from '../../src/placement/holders.ts'
import { fromPartition, partitionOf } from '../../src/placement/partition.ts'
import { encodeMessage, MESSAGE_BYTES_MAX } from '../../src/wire.ts'
import { CONFIG, holdersOf, peer, sha256 } from './data.ts'

/** A stored block: its replication factor and claims digest. */
export interface Kept {
  replicas: number
  claims: string
}

export interface Node {
  id: PeerId
  state: Reconciler
  holders: Holders
  store: Map<BlockKey, Kept>
  /** The keys of the store by their slot. */
  slots: Map<number, Set<BlockKey>>
}

export const CLAIMS = '00'.repeat(8)

export function node(n: number, holders: Holders): Node {
  const state = createReconciler(peer(n), CONFIG, sha256, 0)
  return { id: peer(n), state, holders, store: new Map(), slots: new Map() }
}

/** `count` nodes. With up to three, each holds every block at N = 3. */
export function group(count: number): Node[] {
  return Array.from({ length: count }, (_, n) => node(n, holdersOf(count)))
}

export const first = (nodes: readonly Node[]) => nodes[0] as Node

/** Stores a block without notifying the reconciler. */
export function store(to: Node, key: BlockKey, kept: Kept): void {
  to.store.set(key, kept)
  to.slots.set(slotOf(key), (to.slots.get(slotOf(key)) ?? new Set()).add(key))
}

/** Stores blocks and notifies the reconciler. */
export function retain(
  to: Node,
  blocks: readonly { key: BlockKey; replicas?: number; claims?: string }[],
  nowMs = Number.NEGATIVE_INFINITY
): void {
  const partitions = new Set<number>()
  for (const { key, replicas = 3, claims = CLAIMS } of blocks) {
    store(to, key, { replicas, claims })
    partitions.add(partitionOf({ slot: slotOf(key), replicas }))
  }
  report(to, partitions, nowMs)
}

export function drop(from: Node, key: BlockKey, nowMs?: number): void {
  const { replicas } = from.store.get(key) as Kept
  from.store.delete(key)
  from.slots.get(slotOf(key))?.delete(key)
  report(from, new Set([partitionOf({ slot: slotOf(key), replicas })]), nowMs)
}

function report(node: Node, partitions: ReadonlySet<number>, nowMs = Number.NEGATIVE_INFINITY): void {
  const summaries = [...partitions].map((partition) => {
    const { slot, replicas } = fromPartition(partition)
    const keys = keysIn(node, slot).filter((key) => node.store.get(key)?.replicas === replicas)
    return summaryOf(node, partition, keys)
  })
  onSummaries(node.state, node.holders, summaries, nowMs)
}

function keysIn({ slots }: Node, slot: number): BlockKey[] {
  return [...(slots.get(slot) ?? [])].sort()
}

function summaryOf({ store }: Node, partition: number, keys: readonly BlockKey[]): SlotSummary {
  const items = keys.map((key) => ({
    key,
    claims: [{ claimant: store.get(key)?.claims ?? '', sequence: 1, live: true }]
  }))
  const sizes = { blocks: keys.length, bytes: keys.length * 1_000 }
  return {
    slot: partition % 65_536,
    replicas: Math.floor(partition / 65_536),
    ...sizes,
    fingerprint: fingerprintOf(items, sha256)
  }
}

export interface Traffic {
  messages: CompareMessage[]
  /** The `more-claims` notices sent. */
  reported?: ClaimSyncMessage[]
  bytes: number
  /** The `missing` actions emitted. */
  missing: Extract<CompareAction, { type: 'missing' }>[]
  /** The `differing` actions emitted. The greater of two digests stands for the merged claims. */
  differing: Extract<CompareAction, { type: 'differing' }>[]
}

/** Performs one node's actions and all their consequences. */
export function settle(
  nodes: readonly Node[],
  from: Node,
  actions: readonly CompareAction[],
  options: { nowMs: number; traffic: Traffic; fetch?: boolean; lost?: (message: CompareMessage) => boolean }
): void {
  const { nowMs, traffic, fetch = true, lost = () => false } = options
  const queue = actions.map((action) => ({ node: from, action }))
  const push = (node: Node, more: readonly CompareAction[]) => {
    for (const action of more) queue.push({ node, action })
  }
  for (let steps = 0; queue.length > 0; steps++) {
    if (steps > 200_000) throw new Error('the exchange does not terminate')
    const { node, action } = queue.shift() as (typeof queue)[0]
    switch (action.type) {
      case 'send': {
        const bytes = encodeMessage(action.message).length
        if (bytes > MESSAGE_BYTES_MAX) throw new Error(`${action.message.type} of ${bytes} bytes`)
        traffic.bytes += bytes
        const to = nodes.find(({ id }) => id === action.to)
        const { message } = action
        if (to === undefined) break
        if (message.type === 'more-claims') {
          traffic.reported?.push(message)
          if (fetch) takeGreater(to, message.blocks)
          break
        }
        traffic.messages.push(message)
        if (lost(message)) break
        const statement = { from: node.id, canRepair: true }
        push(to, onCompareMessage(to.state, to.holders, statement, message, nowMs))
        break
      }
      case 'list-slots': {
        const lists = action.slots.map(({ slot, after }) => {
          const keys = keysIn(node, slot).filter((key) => after === undefined || key > after)
          const page = keys.slice(0, action.limit)
          return page.map((key) => ({ key, size: 1, ...(node.store.get(key) as Kept) }))
        })
        push(node, onListed(node.state, { token: action.token, lists }))
        break
      }
      case 'look-up': {
        const found = new Map<BlockKey, { claims: string }>()
        for (const key of action.keys) {
          const known = node.store.get(key)
          if (known !== undefined) found.set(key, known)
        }
        const { listings, peers } = node.state
        push(
          node,
          onLookupResult(listings, (id) => peers.get(id), { token: action.token, found }, nowMs)
        )
        break
      }
      case 'differing':
        traffic.differing.push(action)
        if (fetch) takeGreater(node, action.blocks)
        break
      case 'missing':
        traffic.missing.push(action)
        if (fetch)
          retain(
            node,
            action.entries.map((entry) => took(action.replicas, entry))
          )
    }
  }
}

function takeGreater(node: Node, blocks: readonly Claimed[]): void {
  for (const { key, claims } of blocks) {
    const own = node.store.get(key)
    if (own !== undefined && claims > own.claims) retain(node, [{ key, claims, replicas: own.replicas }])
  }
}

function took(replicas: number, { key, claims }: Listed) {
  return { key, claims, replicas }
}

/** Ticks all nodes for `forMs`. Returns the traffic and the final time. */
export function compareFor(
  nodes: readonly Node[],
  forMs: number,
  options: Partial<Parameters<typeof settle>[3]> & { fromMs?: number } = {}
): { traffic: Traffic; nowMs: number } {
  const traffic: Traffic = options.traffic ?? { messages: [], bytes: 0, missing: [], differing: [] }
  let nowMs = options.fromMs ?? 0
  for (const untilMs = nowMs + forMs; nowMs < untilMs; nowMs += 50) {
    for (const one of nodes) {
      const actions = reconcileTick(one.state, one.holders, () => true, nowMs)
      settle(nodes, one, actions, { ...options, nowMs, traffic })
    }
  }
  return { traffic, nowMs }
}
