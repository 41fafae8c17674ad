/**
 * Tombstones go to the holders of a block, so a surplus replica stays claimed until the next broadcast. The
 * census would count it as a shortage. When another inventory names such a block as unclaimed, this node
 * therefore fetches the claims from its origin.
 */
import {
  type BlockKey,
  blockIdOf,
  isPeerOnline,
  isUnclaimed,
  type PeerId,
  ROW_BLOCKS_MAX,
  reachableHolders,
  tombstonedIdsOf
} from '@cairn/core'
import type { Entry } from '@cairn/store'
import { coalesce } from '../base/batcher.ts'
import { checkedClaims, type KnownClaimsDeps } from '../blocks/known-claims.ts'
import type { Shell } from '../shell/shell.ts'
import type { InventoryTable } from './inventory-table.ts'

type MissedTombstonesDeps = KnownClaimsDeps & Pick<Shell, 'changed'>

/** Slots per read of the store. */
const LISTED_SLOTS = 256

export interface MissedTombstones {
  /** Works through the table's disputed slots. @throws CairnError if a peer or the store fails */
  fetch(): Promise<void>
  /** Includes the slots that have failed, or whose tombstones were only on offline nodes. */
  retry(): Promise<void>
}

export function createMissedTombstones(shell: MissedTombstonesDeps, table: InventoryTable): MissedTombstones {
  const postponed = new Set<number>()
  const fetchAll = coalesce(async () => {
    const all = [...table.disputedSlots].sort((a, b) => a - b)
    table.disputedSlots.clear()
    for (const slot of all) postponed.add(slot)
    for (let at = 0; at < all.length; at += LISTED_SLOTS) {
      const slots = all.slice(at, at + LISTED_SLOTS)
      const { byPeer, waitingSlots } = await disputedBlocks(shell, table, slots)
      for (const [peer, blocks] of byPeer) await takeClaims(shell, peer, blocks)
      for (const slot of slots) if (!waitingSlots.has(slot)) postponed.delete(slot)
    }
  })
  return {
    fetch: () => fetchAll(''),
    retry() {
      for (const slot of postponed) table.disputedSlots.add(slot)
      return fetchAll('')
    }
  }
}

/** The claimed surplus replicas that others name as unclaimed, by the online node that has their claims. */
async function disputedBlocks(shell: MissedTombstonesDeps, table: InventoryTable, slots: readonly number[]) {
  const { holders } = shell.core
  const origins = new Map([...table.sources().values()].map(({ number, origin }) => [number, origin]))
  const lists = await shell.store.lists(slots, ROW_BLOCKS_MAX)
  const rows = await table.readSlots(slots)
  const disputed: { key: BlockKey; peer: PeerId }[] = []
  const waitingSlots = new Set<number>()
  for (const [i, slot] of slots.entries()) {
    for (const { key, claims, replicas } of lists.get(slot) ?? []) {
      if (isUnclaimed(claims) || reachableHolders(holders, slot, replicas).includes(shell.id)) continue
      const id = blockIdOf(key)
      const naming = (rows[i] ?? []).filter((row) => tombstonedIdsOf(row).includes(id))
      const peers = naming.flatMap(({ source }) => origins.get(source) ?? [])
      const peer = peers.find((one) => one !== shell.id && isPeerOnline(holders, one))
      if (peer !== undefined) disputed.push({ key, peer })
      else if (peers.length > 0) waitingSlots.add(slot)
    }
  }
  return { byPeer: Map.groupBy(disputed, ({ peer }) => peer), waitingSlots }
}

async function takeClaims(
  shell: MissedTombstonesDeps,
  peer: PeerId,
  blocks: readonly { key: BlockKey }[]
): Promise<void> {
  const keys = blocks.map(({ key }) => key)
  const entries: Entry[] = []
  await shell.transport.fetchBlocks(peer, keys, {
    claimsOnly: true,
    onBlock(fetched) {
      const claims = checkedClaims(shell, fetched, peer)
      if (claims.length > 0) entries.push({ key: fetched.key, claims })
    }
  })
  if (entries.length === 0) return
  const trimmedMeanwhile = new Set<BlockKey>()
  await shell.store.put(entries, trimmedMeanwhile)
  shell.changed()
}
