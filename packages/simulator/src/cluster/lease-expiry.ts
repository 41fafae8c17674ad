/** Simulated store operations for lease expiry: listing blocks by owner, and deleting them. */
import {
  type CoreAction,
  isMirrored,
  isUnchanged,
  type PeerId,
  sharedClaims,
  slotOf,
  toUtf8
} from '@cairn/core'
import { feed, nodeOf } from '../engine/simulation.ts'
import { erase, SYNC_MS } from './disk.ts'
import { type Cluster, diskOf, later, reportChanges } from './state.ts'

type Action = CoreAction & { type: 'list-owned' | 'drop-expired' }

/** Simulated claims are unsigned: the proof is just the owner's id. */
export function proofBy(owner: PeerId): Uint8Array {
  return toUtf8(owner)
}

const ownerOf = ({ proof }: { proof: Uint8Array }) => new TextDecoder().decode(proof) as PeerId

export function performExpiry(cluster: Cluster, node: number, action: Action): void {
  if (action.type === 'list-owned') later(cluster, node, SYNC_MS, () => listOwned(cluster, node, action))
  else later(cluster, node, SYNC_MS, () => drop(cluster, node, action))
}

function listOwned(cluster: Cluster, node: number, action: Action & { type: 'list-owned' }): void {
  const { token, fromSlot, slots, by, limit } = action
  const all = [...diskOf(cluster, node).blocks].flatMap(([key, { claims }]) => {
    const isRequested = slotOf(key) >= fromSlot && slotOf(key) < fromSlot + slots
    const live = sharedClaims(claims).filter((claim) => claim.live)
    if (!isRequested || live.length === 0) return []
    const replicas = Math.max(...live.map((claim) => claim.replicas))
    return [{ key, replicas, claims: sharedClaims(claims), owners: [...new Set(live.map(ownerOf))] }]
  })
  const copies = all.filter(({ owners }) => owners.every((owner) => by.includes(owner))).slice(0, limit)
  const owners = [...new Set(all.flatMap((copy) => copy.owners))]
  feed(cluster, node, { type: 'owned', token, owners, copies })
}

function drop(cluster: Cluster, node: number, { copies }: Action & { type: 'drop-expired' }): void {
  const disk = diskOf(cluster, node)
  for (const { key, claims, owners } of copies) {
    const block = disk.blocks.get(key)
    if (block === undefined || isMirrored(block.claims)) continue
    if (!isUnchanged(sharedClaims(block.claims), claims)) continue
    erase(disk, key)
    cluster.expired.push({ node, key, owners: owners.map(nodeOf), atMs: cluster.nowMs })
  }
  reportChanges(cluster, node)
  feed(cluster, node, { type: 'gone', keys: copies.map(({ key }) => key) })
}
