/** Test harness: a fetch scheduler whose requests are answered by hand. */
import * as assert from 'uvu/assert'
import type { BlockKey } from '../../src/base/block.ts'
import { actingHolders, type Holders } from '../../src/placement/holders.ts'
import {
  createFetches,
  type FetchAction,
  type Fetches,
  fetchTick,
  onFetchEnd,
  onFetched,
  want
} from '../../src/transfer/fetch.ts'
import type { FetchOutcome } from '../../src/transfer/want-list.ts'
import { CONFIG, holdersOf, keyIn, peer } from './data.ts'

type Sent = FetchAction & { type: 'fetch-blocks' }

export function script(count = 6, config = CONFIG) {
  const holders = holdersOf(count)
  const self = peer(0)
  const fetches = createFetches(self, config)
  const sent: Sent[] = []
  const others: FetchAction[] = []
  const take = (actions: readonly FetchAction[]) => {
    for (const action of actions) action.type === 'fetch-blocks' ? sent.push(action) : others.push(action)
  }
  return {
    holders,
    fetches,
    sent,
    others,
    take,
    read: (key: BlockKey, nowMs = 0) =>
      want(fetches, { key, purpose: 'read', replicas: 3, notBeforeMs: nowMs }, nowMs),
    repair(key: BlockKey, source: number, nowMs = 0, size?: number) {
      const request = { key, purpose: 'repair', replicas: 3, source: peer(source) } as const
      want(fetches, { ...request, ...(size === undefined ? {} : { size }), notBeforeMs: nowMs }, nowMs)
    },
    tick: (nowMs = 0) => take(fetchTick(fetches, holders, nowMs)),
    answer(to: number, outcome: FetchOutcome, nowMs = 0, which = 0) {
      const { transfer, keys } = sent[to] as Sent
      take(onFetched(fetches, { transfer, key: keys[which] as BlockKey, outcome }, nowMs))
    },
    end: (to: number, nowMs = 0) =>
      onFetchEnd(fetches, { transfer: (sent[to] as Sent).transfer, reason: 'closed' }, nowMs)
  }
}

/** Keys of slots that member 0 holds, or does not. */
export function keysHeldBy0(holders: Holders, count: number, held = true): BlockKey[] {
  const keys: BlockKey[] = []
  for (let slot = 0; keys.length < count; slot++) {
    if (actingHolders(holders, slot, 3).includes(peer(0)) === held) keys.push(keyIn(slot))
  }
  return keys
}

/** Asserts that all counters and indexes match the transfers and wants. */
export function adds(fetches: Fetches): void {
  const byPeer = new Map<string, number>()
  const reading = new Map<string, number>()
  let repairing = 0
  let repairingBytes = 0
  for (const { from, keys, purpose, late } of fetches.transfers.values()) {
    byPeer.set(from, (byPeer.get(from) ?? 0) + keys.size)
    if (purpose === 'read') reading.set(from, (reading.get(from) ?? 0) + keys.size)
    const counts = purpose === 'repair' && !late
    if (counts) repairing += keys.size
    for (const bytes of counts ? keys.values() : []) repairingBytes += bytes
    assert.ok(keys.size > 0, 'a transfer with nothing left is over')
  }
  assert.is(fetches.repairing, repairing)
  assert.is(fetches.repairingBytes, repairingBytes)
  assert.is(
    [...fetches.loads.values()].reduce((sum, load) => sum + load.repairingBytes, 0),
    repairingBytes
  )
  for (const [id, load] of fetches.loads) {
    const { pending, reported } = load
    assert.is(load.reading, reading.get(id) ?? 0, `blocks read from ${id}`)
    assert.is(pending, byPeer.get(id) ?? 0, `blocks pending from ${id}`)
    assert.is(
      reported,
      [...fetches.wants.byKey.values()].filter(({ reportedBy }) => reportedBy === id).length
    )
  }
  for (const known of fetches.wants.byKey.values()) {
    for (const transfer of known.pending.values()) assert.ok(fetches.transfers.has(transfer.id))
    const { rank, dueMs, pending } = known
    if (rank !== undefined) assert.ok(fetches.wants.ready[rank]?.has(known))
    assert.is(fetches.wants.reads.has(known), known.read)
    assert.ok(known.read || pending.size > 0 || rank !== undefined || dueMs !== undefined, 'none is lost')
  }
}
