/**
 * Simulated mirror I/O: walks a root, stores its blocks under the mirror's claim, persists mirror state and
 * ends claims. A root's blocks are a flat list of keys here.
 */

import {
  type BlockKey,
  type CoreAction,
  claimantOf,
  type HeldClaim,
  type KeptMirror,
  type MirrorAction
} from '@cairn/core'
import { hash256 } from '../engine/hash.ts'
import { feed, peerOf } from '../engine/simulation.ts'
import { addClaims, erase, type SimulatedDisk, store } from './disk.ts'
import { type Cluster, diskOf, later, type MirrorWorld, reportChanges } from './state.ts'

/** Time to write and sync a small file, ms. */
const PERSIST_MS = 3

export function createMirrorWorld(nodes: number): MirrorWorld {
  const stored = Array.from({ length: nodes }, () => new Map<string, KeptMirror>())
  return { kept: stored, roots: new Map(), waiting: new Map() }
}

/** Restores the persisted mirrors after a restart. */
export function reopenMirrors(cluster: Cluster, node: number): void {
  const stored = cluster.mirrors.kept[node] as Map<string, KeptMirror>
  for (const [id, one] of stored) feed(cluster, node, { type: 'mirror', id, kept: one })
}

export function mirrorClaimAt(node: number, id: string, sequence: number, live = true): HeldClaim {
  const claimant = claimantOf({ kind: 'mirror', owner: peerOf(node), id }, hash256)
  return { claimant, sequence, live, replicas: 1, proof: new Uint8Array() }
}

export function isMirroredAt(cluster: Cluster, node: number, id: string, key: BlockKey): boolean {
  const { claimant } = mirrorClaimAt(node, id, 0)
  const claims = diskOf(cluster, node).blocks.get(key)?.claims ?? []
  return claims.some((claim) => claim.live && claim.claimant === claimant)
}

type Performed = Extract<CoreAction, MirrorAction>

export function performMirror(cluster: Cluster, node: number, action: Performed): void {
  const { id } = action
  const disk = diskOf(cluster, node)
  const stored = cluster.mirrors.kept[node] as Map<string, KeptMirror>
  switch (action.type) {
    case 'mirror-fetch':
      fetchAndClaim(cluster, node, action, [...(cluster.mirrors.roots.get(`${action.record.root}`) ?? [])])
      return
    case 'mirror-persist':
      later(cluster, node, PERSIST_MS, () => {
        stored.set(id, action.kept)
        feed(cluster, node, { type: 'mirror-persisted', id, generation: action.kept.generation })
      })
      return
    case 'mirror-free': {
      const { generation } = action
      const remaining = action.all ? undefined : stored.get(id)?.complete?.record.root
      const needed = new Set(cluster.mirrors.roots.get(`${remaining}`))
      later(cluster, node, disk.syncMs, () => {
        endClaims(disk, mirrorClaimAt(node, id, generation, false), (key) => !needed.has(key))
        reportChanges(cluster, node)
        feed(cluster, node, { type: 'mirror-freed', id, generation })
      })
      return
    }
    case 'mirror-drop':
      stored.delete(id)
      later(cluster, node, disk.syncMs, () => {
        endClaims(disk, mirrorClaimAt(node, id, Number.MAX_SAFE_INTEGER, false), () => true)
        reportChanges(cluster, node)
      })
  }
}

function endClaims(disk: SimulatedDisk, claim: HeldClaim, isReleased: (key: BlockKey) => boolean): void {
  for (const [key, block] of [...disk.blocks]) {
    if (!isReleased(key) || !block.claims.some((one) => one.live && one.claimant === claim.claimant)) continue
    disk.version++
    block.claims = block.claims.filter((one) => one.claimant !== claim.claimant)
    if (block.claims.length === 0) erase(disk, key)
  }
}

/** Fetches and claims the blocks one at a time. */
function fetchAndClaim(
  cluster: Cluster,
  node: number,
  action: Performed & { type: 'mirror-fetch' },
  remaining: BlockKey[]
): void {
  const { id, generation, record } = action
  const disk = diskOf(cluster, node)
  const key = remaining.shift()
  if (key === undefined) {
    const all = cluster.mirrors.roots.get(`${record.root}`) ?? []
    const bytes = all.reduce((sum, one) => sum + (disk.blocks.get(one)?.size ?? 0), 0)
    const outcome = { type: 'complete', blocks: all.length, bytes } as const
    feed(cluster, node, { type: 'mirror-fetched', id, generation, outcome })
    return
  }
  const next = (): void => fetchAndClaim(cluster, node, action, remaining)
  const claim = mirrorClaimAt(node, id, generation)
  const persist = (size: number): void =>
    later(cluster, node, disk.syncMs, () => {
      if (disk.blocks.has(key)) addClaims(disk, key, [claim])
      else store(disk, key, size, [claim])
      reportChanges(cluster, node)
      next()
    })
  const known = disk.blocks.get(key)
  if (isMirroredAt(cluster, node, id, key)) {
    next()
    return
  }
  if (known !== undefined) {
    persist(known.size)
    return
  }
  const boot = cluster.nodes[node]?.boot
  cluster.mirrors.waiting.set(`${node} ${boot} ${key}`, (found) => {
    if (found) return persist(sizeOf(cluster, key))
    const outcome = { type: 'lost', reason: `nobody has ${key}` } as const
    feed(cluster, node, { type: 'mirror-fetched', id, generation, outcome })
  })
  feed(cluster, node, { type: 'want', keys: [key], replicas: 3 })
}

function sizeOf({ disks }: Cluster, key: BlockKey): number {
  return disks.find(({ blocks }) => blocks.has(key))?.blocks.get(key)?.size ?? 0
}
